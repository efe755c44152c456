// ShardWalk: a seeded random test that gives two replicas and ShardModel the same commands: late,
// repeated, and in any order that the rules allow. The replicas batch differently and sometimes
// reload from their stores. One of them also crashes.
#ifndef TESTS_TXN_SHARD_WALK_H_
#define TESTS_TXN_SHARD_WALK_H_

#include <cstdint>
#include <string>
#include <vector>

#include "runtime/base/random.h"
#include "tests/txn/shard_model.h"
#include "tests/txn/shard_replica.h"

namespace txn {

class ShardWalk {
 public:
  explicit ShardWalk(uint64_t seed);

  // Returns the first failure and its step, or "" on success.
  std::string Run(int steps);

  // Counts of the commands that changed a transaction's state, by result.
  int committed = 0;
  int aborted = 0;
  int prepared = 0;
  int forgotten = 0;

 private:
  struct Replica {
    ShardReplica shard;
    // The model's results for the commands in this replica's log.
    std::vector<CommandResult> expected;
  };

  ShardCommand SomeCommand();
  ShardCommand SomeOutcome();
  OutcomeBatch SomeOutcomeBatch();
  TransactionId SomeId();
  // Returns writes to unprepared keys, mostly within the shard's range.
  std::vector<Write> SomeWrites();
  std::vector<GroupId> SomeGroups();
  // Returns a time near the next entry's timestamp.
  Timestamp SomeTime();

  // Applies the replica's next `count` commands and checks their results.
  std::string Apply(Replica* replica, size_t count);
  // Compares a caught-up replica with the model. Returns the difference, or "".
  std::string Compare(Replica* replica);
  std::string CompareRows(Replica* replica);

  runtime::Random random_;
  const ShardDescriptor descriptor_;
  ShardModel model_;
  Replica first_;
  Replica second_;
  std::vector<TransactionId> ids_;
  Timestamp now_{1000};
};

}  // namespace txn

#endif  // TESTS_TXN_SHARD_WALK_H_
