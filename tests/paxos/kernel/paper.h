// Shared code for the tests that quote papers.
#ifndef TESTS_PAXOS_KERNEL_PAPER_H_
#define TESTS_PAXOS_KERNEL_PAPER_H_

#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <vector>

#include "paxos/kernel/ballot.h"
#include "tests/paxos/kernel/story.h"

namespace paxos {

constexpr Ballot Of(uint64_t round, uint32_t replica) { return {round, ReplicaId(replica)}; }

// Runs `commands` and returns the output of the last one.
inline std::string Play(Story* story, const std::vector<std::string>& commands) {
  std::string last;
  for (const std::string& command : commands) last = story->Do(command);
  EXPECT_FALSE(story->failed());
  return last;
}

inline bool Says(const std::string& told, const std::string& part) {
  return told.find(part) != std::string::npos;
}

}  // namespace paxos

#endif  // TESTS_PAXOS_KERNEL_PAPER_H_
