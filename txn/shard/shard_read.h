// ShardRead: the rows of a shard at one timestamp, to be read away from the loop.
//
//   ASSIGN_OR_RETURN(ShardRead read, machine->NewRead({range}, at, group->PaxosSafeTime()));
//   auto cells = co_await RunBlocking(&world.blocking(), [&read] { return read.Get(keys); });
//
// Guarantee:   the timestamp is safe for these ranges (TX-SAFE-TIME) and its versions are still
//              kept. All reads at that timestamp therefore agree, on any replica. A read of the
//              newest state also needs the leader's lease, which the caller checks just before it
//              replies (Group::CheckLease()).
// Concurrency: like storage::View: synchronous, may block on the disk, one thread at a time. Keep
//              it only briefly.
#ifndef TXN_SHARD_SHARD_READ_H_
#define TXN_SHARD_SHARD_READ_H_

#include <cstddef>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "storage/store/scans/version_scan.h"
#include "storage/store/view.h"
#include "txn/kernel/lock.h"
#include "txn/shard/journal_reader.h"

namespace txn {

using runtime::Timestamp;

class ShardRead {
 public:
  struct ScanOptions {
    storage::ScanOrder order = storage::ScanOrder::kForward;
    // Limits on the result, as in storage::ScanRequest.
    size_t rows_max = 1000;
    size_t bytes_max = 1 << 20;
  };

  // Called by ShardMachine, which first checks that the read is safe.
  ShardRead(storage::View view, std::vector<KeyRange> ranges, Timestamp at)
      : view_(std::move(view)), ranges_(std::move(ranges)), at_(at) {}

  Timestamp at() const { return at_; }
  // For checks that read no values, and for View::set_brief().
  storage::View& view() { return view_; }

  // Returns each key's row, or nullopt if absent. CHECKs that all keys are in the read's ranges.
  absl::StatusOr<std::vector<std::optional<storage::Cell>>> Get(const std::vector<Key>& keys);
  // Reads one key, which is usually in the read's range at `position`.
  absl::StatusOr<std::optional<storage::Cell>> GetAt(size_t position, const Key& key);
  // Returns the rows of `range`, up to the limits. CHECKs that one of the read's ranges covers it.
  absl::StatusOr<storage::ScanResult> Scan(const KeyRange& range, const ScanOptions& options);
  // Returns a page of the versions in the read's ranges. A journal spares it the unchanged keys.
  absl::StatusOr<storage::VersionPage> ScanVersions(const storage::VersionQuery& query) {
    return journal_.Scan(&view_, query, at_);
  }
  void UseJournal(JournalReader journal) { journal_ = std::move(journal); }

 private:
  bool Covers(const KeyRange& range) const;

  storage::View view_;
  std::vector<KeyRange> ranges_;
  Timestamp at_;
  JournalReader journal_;
};

}  // namespace txn

#endif  // TXN_SHARD_SHARD_READ_H_
