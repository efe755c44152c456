// KeyJournal: lists the keys that a replica has written, in the order of its batches. So a read of
// the versions above a timestamp costs what was written since (TX-JOURNAL).
//
// Place:       part of ShardMachine. Each checkpoint adds one entry to the group's state, so the
//              journal outlasts a restart and travels with a snapshot. Replicas cut their entries
//              at different slots, and no command's result depends on them.
// Invariant:   each version of the shard is at or below the `previous` of the oldest entry, or an
//              entry lists its key and has a `bound` at or above it.
// Size:        two megabytes, above the horizon. The newest one lists keys exactly, and older
//              entries are joined and list ranges (coarse_keys.h). Memory has the entries of the
//              last two checkpoints. While nothing may be stored, it has those of a minute.
// Concurrency: one loop. The methods that take a store read the disk.
#ifndef TXN_SHARD_KEY_JOURNAL_H_
#define TXN_SHARD_KEY_JOURNAL_H_

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <utility>

#include "absl/status/status.h"
#include "paxos/state_machine.h"
#include "runtime/base/time.h"
#include "storage/ids.h"
#include "storage/store/apply_batch.h"
#include "storage/store/store.h"
#include "txn/shard/journal_reader.h"

namespace txn {

class KeyJournal {
 public:
  explicit KeyJournal(storage::GroupId group) : group_(group) {}

  // The journal is stored from the first checkpoint at which `may_store` returns true.
  void StoreIf(std::function<bool()> may_store) { may_store_ = std::move(may_store); }
  // Continues the stored journal. Without one, it begins at `applied`, the checkpoint's timestamp.
  absl::Status Restore(storage::Store* store, runtime::Timestamp applied);

  // Lists the keys of the versions in `batch`, and the range of each file that it adopts.
  void Add(const storage::ApplyBatch& batch);
  // A merge has brought `keys` from the shard `other`, with versions up to `newest`. The next call
  // must be Checkpoint(), while the store has a checkpoint of `other` that covers all its writes.
  void AddMerged(storage::GroupId other, const storage::KeySet& keys, runtime::Timestamp newest);
  // Gives the child of a split the entries for its keys.
  void HandOn(storage::Store* store, paxos::Birth* child) const;
  // Stores the new entries, and joins or deletes the old ones.
  void Checkpoint(storage::Store* store, runtime::Timestamp horizon, storage::ApplyBatch* batch);

  // No version of the shard is above this.
  runtime::Timestamp bound() const { return bound_; }
  // Returns a reader for the versions above `after`. It needs a view that is no older.
  JournalReader ReaderAfter(runtime::Timestamp after) const;
  // Whether that reader would look for entries in the store.
  bool NeedsStore(runtime::Timestamp after) const { return stored_ && after < MemoryStart(); }

 private:
  runtime::Timestamp MemoryStart() const {
    return entries_.empty() ? bound_ : entries_.front()->previous;
  }
  void Append(JournalEntry entry);
  // Joins the entries since the last checkpoint into one.
  void Seal();
  // Replaces the last entry, which is that of a merge, by the other shard's stored entries.
  absl::Status TakeOverMerged(storage::Store* store);
  // Drops the entries of memory that are too old or too many.
  void ForgetOld();
  // Deletes the stored entries at or below `horizon`.
  absl::Status TrimStored(storage::Store* store, runtime::Timestamp horizon,
                          storage::ApplyBatch* batch);
  // Joins old stored entries until all fit into the journal's size.
  absl::Status ShrinkStored(storage::Store* store, storage::ApplyBatch* batch);

  // What the store has, as of the last checkpoint.
  struct Stored {
    runtime::Timestamp bound = runtime::Timestamp::Min();  // The newest entry has it.
    runtime::Timestamp start = runtime::Timestamp::Min();  // No entry is at or below it.
    size_t bytes = 0;

    void Put(storage::GroupId group, const JournalEntry& entry, storage::ApplyBatch* batch);
    void PutHead(storage::GroupId group, storage::ApplyBatch* batch) const;
    friend bool operator==(const Stored&, const Stored&) = default;
  };

  const storage::GroupId group_;
  std::function<bool()> may_store_;
  std::deque<std::shared_ptr<const JournalEntry>> entries_;  // Oldest first.
  size_t unsealed_ = 0;  // This number of the last entries are single batches.
  runtime::Timestamp bound_ = runtime::Timestamp::Max();
  bool stored_ = false;
  Stored head_;
  // No stored entry expires before the horizon has reached this.
  runtime::Timestamp expires_ = runtime::Timestamp::Min();
};

}  // namespace txn

#endif  // TXN_SHARD_KEY_JOURNAL_H_
