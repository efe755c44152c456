// ApplyBatch: the changes that result from applying log entries. It is written atomically.
//
//   ApplyBatch batch(epoch);
//   batch.Put(key, commit_timestamp, row);
//   batch.SetApplied(group, EncodeApplied(slot, ...));
//   CO_RETURN_IF_ERROR(co_await store->Write(std::move(batch)));
//
// Versions may be added in any order, above the group's horizon (see Store::CollectGarbage). If a
// (key, timestamp) pair is repeated, the later Put() or Delete() counts. A pair in an adopted file
// may be repeated only by log replay, with the same value.
//
// The epoch is the one in which the group last read its applied state. A store that was reopened
// since may have lost writes, and refuses the batch.
//
// Move-only, and unusable after a move. It may be used on any thread.
#ifndef STORAGE_STORE_APPLY_BATCH_H_
#define STORAGE_STORE_APPLY_BATCH_H_

#include <leveldb/write_batch.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "runtime/base/strong_id.h"
#include "runtime/base/time.h"
#include "storage/ids.h"
#include "storage/key_set.h"
#include "storage/store/extents/file_edit.h"
#include "storage/store/key_list.h"
#include "storage/store/stored_key.h"

namespace storage {

// Identifies one opening of a store. It increases with each reopening.
using StoreEpoch = runtime::StrongId<struct StoreEpochTag, uint64_t>;

// A range of stored keys that is mostly deleted.
struct DeadRange {
  KeyRange stored;
  size_t tombstones = 0;  // The number of entries that were deleted, if it is known.
};

// What a batch does to the deleted ranges of a group (deleted_ranges.h).
struct RangeEdit {
  enum class Kind : uint8_t {
    kDelete,   // The keys are deleted at `at`.
    kInherit,  // The group gets the deletions that the group `from` has of the keys.
    kForget,   // The deletions of the keys up to `at` hide no version any more.
    kReread,   // The batch replaces the group's state, which has the records.
  };

  Kind kind;
  GroupId group;
  KeyRange keys = {};
  runtime::Timestamp at = {};
  GroupId from = {};
};

class ApplyBatch {
 public:
  explicit ApplyBatch(StoreEpoch epoch) : epoch_(epoch) {}

  // Makes the batch ignore the versions, pieces and files that are added from now on.
  void LeaveOutRows() { has_rows_ = false; }

  // Writes a version of the row `key` at `timestamp`.
  void Put(absl::string_view key, runtime::Timestamp timestamp, absl::string_view value);
  // Write a large row over several batches: first all pieces, numbered from 0, then the version.
  void PutPiece(absl::string_view key, runtime::Timestamp timestamp, uint32_t index,
                absl::string_view bytes);
  void PutRowInPieces(absl::string_view key, runtime::Timestamp timestamp, uint32_t pieces);
  // Writes a tombstone for `key` at `timestamp`.
  void Delete(absl::string_view key, runtime::Timestamp timestamp);
  // Deletes all keys of a range, with one record. Reads see what they would after a Delete() of
  // each key that has a row. Only log replay may add a version at or below `timestamp` afterwards.
  void DeleteRange(GroupId group, KeyRange keys, runtime::Timestamp timestamp);
  // Writes a version of each row of a row file (files/row_file.h), at `committed` unless the row
  // has its own timestamp. Reads see what they would after a Put() of each. It reads only the
  // index, and fails if that is malformed. The caller vouches for the rest (RowFile::Verify()).
  absl::Status AdoptFile(std::string bytes, runtime::Timestamp committed);

  // Changes the group's unversioned state, such as the locks of prepared transactions. Snapshots
  // include this state.
  void PutState(GroupId group, absl::string_view key, absl::string_view value);
  void DeleteState(GroupId group, absl::string_view key);

  // Records how far the group has applied its log. The store does not interpret the bytes.
  void SetApplied(GroupId group, absl::string_view applied);
  // Sets the horizon of a group that inherits rows, whose older versions may have been collected.
  void SetHorizon(GroupId group, runtime::Timestamp horizon);
  // Gives such a group the deleted ranges that `from` has among those rows, also by this batch.
  void InheritDeletedRanges(GroupId group, GroupId from, const KeySet& keys);

  // Tells the store that a range of stored keys is mostly deleted after this batch, so that it can
  // free the disk space, and drop LevelDB's tombstones.
  void MarkDead(KeyRange stored, size_t tombstones = 0) {
    dead_.push_back({std::move(stored), tombstones});
  }
  std::vector<DeadRange> TakeDead() { return std::exchange(dead_, {}); }

  // Appends the changes of `other`, which must have the same epoch, and cut no file.
  void Append(const ApplyBatch& other);

  StoreEpoch epoch() const { return epoch_; }
  // The number of row versions, including tombstones, deleted ranges and the rows of adopted files.
  size_t versions() const { return versions_; }
  // The highest timestamp of those versions.
  runtime::Timestamp newest() const { return newest_; }
  // Their keys, as a KeyList. It lacks those of adopted files.
  const std::string& versioned_keys() const { return versioned_keys_.bytes(); }
  // For each adopted file, the range from its first key through its last.
  const std::vector<KeyRange>& adopted_ranges() const { return adopted_ranges_; }
  const std::vector<RangeEdit>& range_edits() const { return range_edits_; }
  // The batch's size in memory.
  size_t bytes() const { return changes_->ApproximateSize() + unplaced_bytes_; }
  // Internal to storage/: the underlying LevelDB batch, and a raw write that adds the checksum.
  leveldb::WriteBatch& changes() { return *changes_; }
  void PutStored(absl::string_view stored_key, absl::string_view value);
  // Internal to storage/: adopted files wait here until PlaceFiles() puts them into the edit.
  bool has_unplaced() const { return !unplaced_.empty(); }
  std::vector<UnplacedFile> TakeUnplaced();
  FileEdit& file_edit() { return file_edit_; }
  void EditRanges(RangeEdit edit) { range_edits_.push_back(std::move(edit)); }

 private:
  void PutVersion(absl::string_view key, runtime::Timestamp timestamp, VersionKind kind,
                  absl::string_view row);

  StoreEpoch epoch_;
  // Held by pointer, because moving a WriteBatch copies it, and a snapshot's batch has a megabyte.
  std::unique_ptr<leveldb::WriteBatch> changes_ = std::make_unique<leveldb::WriteBatch>();
  bool has_rows_ = true;
  size_t versions_ = 0;
  runtime::Timestamp newest_ = runtime::Timestamp::Min();
  KeyList versioned_keys_;
  std::vector<DeadRange> dead_;
  std::vector<KeyRange> adopted_ranges_;
  std::vector<UnplacedFile> unplaced_;
  size_t unplaced_bytes_ = 0;
  FileEdit file_edit_;
  std::vector<RangeEdit> range_edits_;
  // Scratch buffers, reused to avoid allocations.
  std::string stored_key_;
  std::string sealed_;
};

}  // namespace storage

#endif  // STORAGE_STORE_APPLY_BATCH_H_
