// JournalReader: reads the versions above a timestamp, and visits only the keys that a shard's
// journal lists for that time (TX-JOURNAL). key_journal.h writes the journal.
//
// Guarantee:   it trusts only an unbroken chain of entries. If the chain does not reach back far
//              enough, it visits all keys.
// Concurrency: like storage::View. It shares only constant entries with the journal.
// Format:      docs/formats.md, "A shard".
#ifndef TXN_SHARD_JOURNAL_READER_H_
#define TXN_SHARD_JOURNAL_READER_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/base/time.h"
#include "storage/ids.h"
#include "storage/key_range.h"
#include "storage/store/scans/version_scan.h"
#include "storage/store/view.h"

namespace txn {

// The keys that got versions in some consecutive batches.
struct JournalEntry {
  runtime::Timestamp previous;  // No version of an earlier batch is above it.
  runtime::Timestamp bound;     // Nor is one of these batches above this, which is higher.
  std::string keys = {};        // A storage::KeyList.
  // A storage::KeyList with the start and the end of each range whose keys all count as listed.
  std::string ranges = {};
  // In the entry of a merge, the shard that had the keys of `ranges`. It is not stored.
  std::optional<storage::GroupId> merged = {};
};

// Returns the list for JournalEntry::ranges that has one range. Lists may be concatenated.
std::string ListOfRange(const storage::KeyRange& range);
// Calls `visit` with each range of such a list. Returns DATA_LOSS if it is malformed.
absl::Status ForEachRange(absl::string_view list,
                          const std::function<void(const storage::KeyRange&)>& visit);

// An entry's key and value in the group's state. The keys sort by `bound`.
std::string JournalKey(runtime::Timestamp bound);
std::string EncodeJournalEntry(const JournalEntry& entry);
absl::StatusOr<JournalEntry> DecodeJournalEntry(const storage::StateEntry& stored);

class JournalReader {
 public:
  using Entries = std::vector<std::shared_ptr<const JournalEntry>>;

  // This reader knows of no entry, so it visits all keys.
  JournalReader() = default;
  // `entries` are all that lie above `start`. The store has none at or below `stored_start`.
  JournalReader(Entries entries, runtime::Timestamp start, runtime::Timestamp stored_start)
      : entries_(std::move(entries)), start_(start), stored_start_(stored_start) {}

  // Like storage::ScanVersions().
  absl::StatusOr<storage::VersionPage> Scan(storage::View* view, const storage::VersionQuery& query,
                                            runtime::Timestamp through);

  // Adds the stored entries above `after`, as far back as their chain is unbroken.
  absl::Status Load(storage::View* view, runtime::Timestamp after);
  // The entries, oldest first. They list the key of every version above start().
  const Entries& entries() const { return entries_; }
  runtime::Timestamp start() const { return start_; }

 private:
  Entries entries_;
  runtime::Timestamp start_ = runtime::Timestamp::Max();
  runtime::Timestamp stored_start_ = runtime::Timestamp::Max();
};

}  // namespace txn

#endif  // TXN_SHARD_JOURNAL_READER_H_
