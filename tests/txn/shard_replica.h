// ShardReplica: a ShardState with a simulated store, and a plain list in place of the Paxos log.
// Tests apply commands in batches of any size, with restarts in between.
#ifndef TESTS_TXN_SHARD_REPLICA_H_
#define TESTS_TXN_SHARD_REPLICA_H_

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "tests/storage/store_rig.h"
#include "txn/shard/commands.h"
#include "txn/shard/shard_state.h"

namespace txn {

inline TransactionId IdOf(int64_t begun, uint64_t sequence = 0) {
  return {Timestamp(begun), NodeId(1), sequence};
}

class ShardReplica {
 public:
  static constexpr GroupId kGroup = storage::StoreRig::kGroup;

  ShardReplica(uint64_t seed, ShardDescriptor founding, size_t recent_outcomes_max = 1000);

  // Adds a command to the log, without applying it.
  void Choose(const ShardCommand& command, Timestamp t);
  // ApplyNext() applies the next `count` commands as one batch and returns their results. kLater
  // leaves the checkpoint to a later batch.
  enum class Checkpoint { kNow, kLater };
  std::vector<CommandResult> ApplyNext(size_t count, Checkpoint checkpoint = Checkpoint::kNow);
  // Logs a command, applies the log up to it, and returns its result.
  CommandResult Do(const ShardCommand& command, int64_t t);
  // The changes made by the last batch.
  const std::vector<ShardChange>& changes() const { return changes_; }

  // Whether checkpoints may write pages of outcomes, as they do from level 3.
  void SetPaging(bool pages) { pages_ = pages; }
  // The size of the last batch.
  size_t batch_bytes() const { return batch_bytes_; }

  // Reloads the state from the store's last checkpoint.
  void Restore();
  // Discards unsynced data and restarts from the store.
  void Crash();

  size_t applied() const { return applied_; }
  size_t chosen() const { return log_.size(); }
  ShardState& state() { return *state_; }
  storage::View NewView() { return rig_.NewView(); }
  std::optional<Outcome> OutcomeOf(const TransactionId& id);
  // Returns the key's value at a timestamp, or "-" if there is no row.
  std::string Read(const Key& key, int64_t at);
  // Returns all row versions and the group state as text, for comparing replicas. It shows the
  // outcomes of a page as single records.
  std::string Contents();

 private:
  struct Chosen {
    std::string command;
    Timestamp t;
  };

  const ShardDescriptor founding_;
  const size_t recent_outcomes_max_;
  storage::StoreRig rig_;
  std::vector<Chosen> log_;
  size_t applied_ = 0;
  bool pages_ = true;
  size_t batch_bytes_ = 0;
  std::unique_ptr<ShardState> state_;
  std::vector<ShardChange> changes_;
};

}  // namespace txn

#endif  // TESTS_TXN_SHARD_REPLICA_H_
