// View: a consistent, read-only snapshot of one group's data in the store.
//
//   ASSIGN_OR_RETURN(View view, store->NewView(group));
//   ASSIGN_OR_RETURN(std::optional<Cell> cell, view.Get(key, timestamp));
//
// Guarantees:  later writes are invisible. Every value is verified against a checksum that covers
//              its key and timestamp (PX-CHECKSUM). A mismatch fails the read, and the store
//              learns of it. Rows that were known to be damaged when the view began are refused.
// Row files:   a view keeps the files that belong to its snapshot. No read shows where a row lies.
// Deletions:   a deleted range shows as a tombstone for each of its rows (deleted_ranges.h).
// Horizon:     reads at a timestamp below the group's horizon are refused as OUT_OF_RANGE: versions
//              that they need may have been collected. The newest version can always be read.
// Cost:        cheap to create, and movable. It pins disk space, so do not keep it long. After the
//              store closes, reads return UNAVAILABLE; drop the view then, because it blocks
//              reopening.
// Concurrency: synchronous, and may wait for the disk: long reads are called through
//              runtime::RunBlocking. One thread at a time; any number of views side by side.
#ifndef STORAGE_STORE_VIEW_H_
#define STORAGE_STORE_VIEW_H_

#include <cstddef>
#include <cstdint>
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

namespace leveldb {
class Iterator;
class Snapshot;
}  // namespace leveldb

namespace storage {

class Database;
class DeletedRanges;
class ExtentSet;
class MergedIterator;
class TombstoneIterator;
struct KnownDamage;

// A row's value and the timestamp at which it was written.
struct Cell {
  runtime::Timestamp timestamp;
  std::string value;

  friend bool operator==(const Cell&, const Cell&) = default;
};

// One version of a key; without a value it is a deletion.
struct Version {
  runtime::Timestamp timestamp;
  std::optional<std::string> value;

  friend bool operator==(const Version&, const Version&) = default;
};

struct Row {
  Key key;
  runtime::Timestamp timestamp;
  std::string value;

  friend bool operator==(const Row&, const Row&) = default;
};

enum class ScanOrder { kForward, kReverse };

struct ScanRequest {
  KeyRange range;
  runtime::Timestamp at;
  ScanOrder order = ScanOrder::kForward;
  // Limits on the result. The row that reaches `bytes_max` is still returned.
  size_t rows_max = 1000;
  size_t bytes_max = 1 << 20;
};

struct ScanResult {
  std::vector<Row> rows;
  // The range that remains to be scanned; nullopt if the scan is complete.
  std::optional<KeyRange> rest;
};

// The result of View::FindChange().
struct ChangeSearch {
  std::optional<Key> changed;
  std::optional<Key> resume;  // Where to continue if the search ran out of steps.
};

struct StateEntry {
  Key key;
  std::string value;

  friend bool operator==(const StateEntry&, const StateEntry&) = default;
};

class View {
 public:
  View(View&&) noexcept;
  View& operator=(View&&) noexcept;
  ~View();

  GroupId group() const { return group_; }
  // The oldest timestamp that can be read.
  runtime::Timestamp horizon() const { return horizon_; }

  // Returns the row of `key` as of `at`, or nullopt if it did not exist then.
  absl::StatusOr<std::optional<Cell>> Get(absl::string_view key, runtime::Timestamp at);
  // Returns the newest version of a key, which may be a tombstone.
  absl::StatusOr<std::optional<Version>> Newest(absl::string_view key);
  // Returns up to `count_max` versions at or below `from`, newest first. After a full result,
  // continue below its last timestamp. Versions below the horizon may be missing.
  absl::StatusOr<std::vector<Version>> Versions(absl::string_view key, runtime::Timestamp from,
                                                size_t count_max);
  absl::StatusOr<ScanResult> Scan(const ScanRequest& request);
  // Searches for a version, or only for a deletion, above `since`. Each key takes one of `*steps`,
  // unless it is skipped as known to be dead.
  absl::StatusOr<ChangeSearch> FindChange(const KeyRange& range, runtime::Timestamp since,
                                          bool only_deletions, size_t* steps);

  // Appends one piece of a large row to `row`.
  absl::Status AppendPiece(absl::string_view key, runtime::Timestamp timestamp, uint32_t index,
                           std::string* row);
  // While set, a read of a row in pieces fails with DEADLINE_EXCEEDED, because it would take long.
  void set_brief(bool brief) { brief_ = brief; }

  // Reads an entry of the group's unversioned state.
  absl::StatusOr<std::optional<std::string>> State(absl::string_view key);
  // Returns up to `count_max` state entries in `range`. After a full result, continue at KeyAfter()
  // of its last key.
  absl::StatusOr<std::vector<StateEntry>> ScanState(const KeyRange& range, size_t count_max);
  // Returns the bytes of ApplyBatch::SetApplied(), or nullopt if the group has applied nothing.
  absl::StatusOr<std::optional<std::string>> Applied();

  // OK, or OUT_OF_RANGE below the horizon.
  absl::Status CheckHorizon(runtime::Timestamp at) const;

  // OK unless some of the rows are damaged. The error names the file. It is UNAVAILABLE while
  // another replica may supply them (PX-MEND), and otherwise that of OnlyCopyDamaged().
  absl::Status CheckIntact(const KeyRange& rows) const;
  // Null if the store has no known damage.
  const KnownDamage* damage() const { return damage_.get(); }

  // Internal to storage/. The iterator lives as long as the view and is shared with the reads
  // above. Scans of whole ranges use Caching::kLeave, so as not to evict cached blocks.
  Database& database() { return *database_; }
  const leveldb::Snapshot* snapshot() const { return snapshot_; }
  // Bounds on the number of the database's writes that the view includes.
  struct Writes {
    uint64_t min = 0;
    uint64_t max = 0;
  };
  Writes writes() const { return writes_; }
  enum class Caching { kFill, kLeave };
  // From its next seek on, it may leave out versions that have a newer one at or below `at`.
  absl::StatusOr<leveldb::Iterator*> iterator(Caching caching,
                                              runtime::Timestamp at = runtime::Timestamp::Min());
  // The same without the tombstones of deleted ranges, and also without the rows of files. Moving
  // one of the three iterators moves the others.
  absl::StatusOr<leveldb::Iterator*> stored_iterator(
      Caching caching, runtime::Timestamp at = runtime::Timestamp::Min());
  absl::StatusOr<leveldb::Iterator*> leveldb_iterator(Caching caching);
  const ExtentSet& extents() const;
  const DeletedRanges& deleted_ranges() const;
  // Whether some keys of `range` were deleted with their range, at or below `at`.
  bool HasDeletedRange(const KeyRange& range, runtime::Timestamp at) const;
  // Returns the iterator's error, if any. Check it before using any result: LevelDB's iterators
  // silently skip a corrupt block.
  absl::Status IteratorStatus();

 private:
  friend class Database;
  View(std::shared_ptr<Database> database, const leveldb::Snapshot* snapshot, GroupId group);
  // Seeks to the newest version of `key` at or below `at`, and returns it if there is one.
  absl::StatusOr<std::optional<Version>> VersionAt(absl::string_view key, runtime::Timestamp at);
  // Replaces `*newest` if a file has a later version at or below `at`.
  absl::Status FindInFiles(absl::string_view key, runtime::Timestamp at,
                           std::optional<Version>* newest);
  // Decodes the version of `key` at an iterator's position.
  absl::StatusOr<Version> CurrentVersion(const leveldb::Iterator& it, absl::string_view key);
  // Replaces `row`, the encoded number of pieces, with their contents.
  absl::Status JoinPieces(absl::string_view key, runtime::Timestamp timestamp, std::string* row);
  void Release();

  std::shared_ptr<Database> database_;
  const leveldb::Snapshot* snapshot_ = nullptr;
  std::unique_ptr<leveldb::Iterator> iterator_;    // Made by the first read that needs it.
  std::shared_ptr<const ExtentSet> extents_;       // Null if the store has no files.
  std::unique_ptr<MergedIterator> merged_;         // It uses the two above.
  std::shared_ptr<const DeletedRanges> deleted_;   // Null if the group has none.
  std::unique_ptr<TombstoneIterator> tombstones_;  // It uses all four above.
  std::shared_ptr<const KnownDamage> damage_;
  GroupId group_;
  runtime::Timestamp horizon_;
  Writes writes_;
  bool brief_ = false;
};

}  // namespace storage

#endif  // STORAGE_STORE_VIEW_H_
