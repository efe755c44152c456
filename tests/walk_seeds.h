// Runs a randomised test for many seeds. ISOCHRON_WALK_SEEDS=FROM-TO overrides the range.
// Otherwise, ISOCHRON_SEED_OFFSET is added to the seeds.
#ifndef TESTS_WALK_SEEDS_H_
#define TESTS_WALK_SEEDS_H_

#include <gtest/gtest.h>

#include <csignal>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <string>

namespace tests {

inline uint64_t current_seed = 0;

inline uint64_t SeedOffset() {
  const char* const offset = std::getenv("ISOCHRON_SEED_OFFSET");
  return offset != nullptr ? std::strtoull(offset, nullptr, 10) : 0;
}

// Calls `walk` for the seeds 1 to `seeds`. It returns a failure message, or "" on success. The
// failing seed is printed even if a CHECK aborts the process.
inline void WalkSeeds(uint64_t seeds, const std::function<std::string(uint64_t)>& walk) {
  std::signal(SIGABRT,
              [](int) { std::fprintf(stderr, "in the walk of seed %lu\n", current_seed); });
  uint64_t from = SeedOffset() + 1;
  uint64_t to = SeedOffset() + seeds;
  if (const char* const chosen = std::getenv("ISOCHRON_WALK_SEEDS")) {
    ASSERT_EQ(std::sscanf(chosen, "%lu-%lu", &from, &to), 2) << chosen;
  }
  for (current_seed = from; current_seed <= to; ++current_seed) {
    const std::string wrong = walk(current_seed);
    ASSERT_EQ(wrong, "") << "seed " << current_seed;
  }
}

}  // namespace tests

#endif  // TESTS_WALK_SEEDS_H_
