// Random walks that compare a lock table with its model (lock_walk.h). Set
// ISOCHRON_WALK_SEEDS=FROM-TO to run more seeds.
#include <gtest/gtest.h>

#include <csignal>
#include <cstdio>
#include <cstdlib>

#include "tests/trials.h"
#include "tests/txn/kernel/lock_walk.h"
#include "tests/walk_seeds.h"

namespace txn {
namespace {

constexpr uint64_t kSeeds = tests::Trials(400);
constexpr int kSteps = 1000;

uint64_t current_seed = 0;

// Prints the current seed when a failed CHECK aborts the process.
void SayTheSeed(int) { std::fprintf(stderr, "in the walk of seed %lu\n", current_seed); }

TEST(LockWalk, MatchesTheModel) {
  std::signal(SIGABRT, SayTheSeed);
  uint64_t from = tests::SeedOffset() + 1;
  uint64_t to = tests::SeedOffset() + kSeeds;
  if (const char* const seeds = std::getenv("ISOCHRON_WALK_SEEDS")) {
    ASSERT_EQ(std::sscanf(seeds, "%lu-%lu", &from, &to), 2) << seeds;
  }
  LockCounts counts;
  for (current_seed = from; current_seed <= to; ++current_seed) {
    LockWalk walk(current_seed);
    const std::string wrong = walk.Run(kSteps);
    ASSERT_EQ(wrong, "") << "seed " << current_seed;
    counts.granted += walk.counts().granted;
    counts.waited += walk.counts().waited;
    counts.wounded += walk.counts().wounded;
    counts.cancelled += walk.counts().cancelled;
  }
  std::printf("%lu granted, %lu waited, %lu wounded, %lu cancelled\n", counts.granted,
              counts.waited, counts.wounded, counts.cancelled);
}

}  // namespace
}  // namespace txn
