// DeletedRanges: the ranges of a group's keys that were deleted as a whole, and when (TX-DROP).
//
// The deletion of a range at T stands for a tombstone at T for each key that had a row then. Reads
// see those tombstones, but the store has only a record for the range. Once the horizon has passed
// T, the older versions are erased, and then the record (upkeep/range_work.h).
//
// Place:       internal to storage/. The records are a part of the group's state, so snapshots and
//              salvages copy them with the rows.
// Cost:        a lookup is a binary search. A change copies a pointer for each range of the group.
// Concurrency: a set that views use is immutable. DeletedRangeBook is thread-safe.
// Format:      docs/formats.md, "Store".
#ifndef STORAGE_STORE_DELETED_RANGES_H_
#define STORAGE_STORE_DELETED_RANGES_H_

#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "runtime/base/time.h"
#include "storage/ids.h"
#include "storage/key_range.h"

namespace leveldb {
class DB;
}

namespace storage {

class ApplyBatch;

// The state keys of the records start with this prefix. No state machine may use it.
inline constexpr absl::string_view kDeletedRangePrefix = "\xferange";

// Keys that were all deleted at the same timestamps.
struct DeletedRange {
  DeletedRange(KeyRange its_keys, std::vector<runtime::Timestamp> its_times);

  // The first deletion above `after`, if there is one up to `through`.
  std::optional<runtime::Timestamp> FirstBetween(runtime::Timestamp after,
                                                 runtime::Timestamp through) const;

  KeyRange keys;
  KeyRange stored;                        // StoredData(keys).
  std::vector<runtime::Timestamp> times;  // They ascend, and there is at least one.
};

class DeletedRanges {
 public:
  using Entry = std::shared_ptr<const DeletedRange>;

  // The ranges ascend, and do not overlap.
  const std::vector<Entry>& all() const { return all_; }
  absl::Span<const Entry> Overlapping(const KeyRange& range) const;
  // Returns null if no range has the key.
  const DeletedRange* Find(absl::string_view key) const;
  // The timestamp of the oldest deletion, or Max() if there is none.
  runtime::Timestamp oldest() const { return oldest_; }

 private:
  friend class DeletedRangeBook;

  // Drops the deletions of `keys` up to `forgotten`, and adds those at `added`. It adds the changed
  // records to `batch`.
  void Change(GroupId group, const KeyRange& keys, runtime::Timestamp forgotten,
              const std::vector<runtime::Timestamp>& added, ApplyBatch* batch);
  void FindOldest();

  std::vector<Entry> all_;
  runtime::Timestamp oldest_ = runtime::Timestamp::Max();
};

// Keeps the deleted ranges of a database's groups in memory. It reads those of a group when they
// are first needed.
class DeletedRangeBook {
 public:
  // Returns null if the group has none. Call it before taking the snapshot that it is used with, so
  // that the result has each range whose rows are still in the snapshot.
  absl::StatusOr<std::shared_ptr<const DeletedRanges>> Of(leveldb::DB* leveldb, GroupId group);

  // The new ranges of some groups. Null makes the book read them again.
  using Edited = std::map<GroupId, std::shared_ptr<DeletedRanges>>;
  // Turns the batch's RangeEdits into records. Pass the result to Publish() after the write, and
  // before the next call.
  absl::StatusOr<Edited> Edit(leveldb::DB* leveldb, ApplyBatch* batch);
  void Publish(const Edited& edited);

 private:
  std::mutex mutex_;
  std::map<GroupId, std::shared_ptr<const DeletedRanges>> groups_;  // Null for none.
};

}  // namespace storage

#endif  // STORAGE_STORE_DELETED_RANGES_H_
