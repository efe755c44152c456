// StagingArea: the parts that large transactions have staged in a shard (TX-STAGE).
//
// Place:       part of ShardState. The parts are in the group's stored state, so snapshots carry
//              them. Memory holds one summary per transaction, and the changes since the
//              checkpoint.
// Crash:       parts are added and removed only with a checkpoint, so replay finds what it needs.
// Concurrency: one loop. Methods that take a view read the disk.

#ifndef TXN_SHARD_STAGING_AREA_H_
#define TXN_SHARD_STAGING_AREA_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "storage/store/apply_batch.h"
#include "storage/store/view.h"
#include "txn/kernel/prepared_table.h"

namespace txn {

class StagingArea {
 public:
  struct Summary {
    uint64_t parts = 0;                   // The number of parts ever added.
    uint64_t next = 0;                    // The parts below this number were taken.
    Key last_key;                         // The highest key in any part.
    std::set<uint64_t> overwritten = {};  // The files that later parts overwrite (TX-FILE).
  };

  absl::Status Restore(storage::View* view);

  // Adds a part, unless the transaction already has one with this number.
  absl::Status Add(const TransactionId& id, uint64_t number, std::string part, Key last_key,
                   storage::View* view);
  // Notes that a part which was just added may have keys of the files with these numbers.
  void NoteOverwrites(const TransactionId& id, const std::vector<uint64_t>& numbers);
  // Removes and returns the part with the lowest number. If none is left, forgets the transaction.
  absl::StatusOr<std::optional<std::string>> Take(const TransactionId& id, storage::View* view);

  // Whether a later part overwrites the one that Take() has just returned.
  bool IsLastTakenOverwritten(const TransactionId& id) const;

  // Whether there are changes that the store lacks.
  bool changed() const { return !changed_.empty(); }
  void Checkpoint(GroupId group, storage::ApplyBatch* batch) const;
  // Call when the checkpoint is in the store.
  void Written();

  const std::map<TransactionId, Summary>& summaries() const { return summaries_; }
  uint64_t PartsOf(const TransactionId& id) const;
  // For offline recovery: the writes of a commit that were not installed by the last checkpoint.
  absl::StatusOr<std::vector<Write>> ReadWrites(const TransactionId& id, Timestamp committed,
                                                storage::View* view) const;

 private:
  // Returns the part with the lowest number at or above `number`, even if it was taken since the
  // checkpoint.
  absl::StatusOr<std::optional<storage::StateEntry>> FindFrom(const TransactionId& id,
                                                              uint64_t number,
                                                              storage::View* view) const;

  std::map<TransactionId, Summary> summaries_;
  // The changes since the checkpoint. Parts are listed by their state keys.
  std::set<TransactionId> changed_;
  std::map<Key, std::string> added_;
  std::vector<KeyRange> emptied_;  // The keys of taken_, and the gaps before them.
  std::vector<Key> taken_;
};

}  // namespace txn

#endif  // TXN_SHARD_STAGING_AREA_H_
