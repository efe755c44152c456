// Random walks that compare a shard's replicas with its model (shard_walk.h). Set
// ISOCHRON_WALK_SEEDS=FROM-TO to run more seeds.
#include "tests/txn/shard_walk.h"

#include <gtest/gtest.h>

#include <cstdio>

#include "tests/trials.h"
#include "tests/walk_seeds.h"

namespace txn {
namespace {

constexpr uint64_t kSeeds = tests::Trials(200);
constexpr int kSteps = 400;

TEST(ShardWalk, ReplicasMatchTheModel) {
  int committed = 0;
  int aborted = 0;
  int prepared = 0;
  int forgotten = 0;
  tests::WalkSeeds(kSeeds, [&](uint64_t seed) {
    ShardWalk walk(seed);
    const std::string wrong = walk.Run(kSteps);
    committed += walk.committed;
    aborted += walk.aborted;
    prepared += walk.prepared;
    forgotten += walk.forgotten;
    return wrong;
  });
  std::printf("%d committed, %d aborted, %d prepared, %d forgotten\n", committed, aborted, prepared,
              forgotten);
}

}  // namespace
}  // namespace txn
