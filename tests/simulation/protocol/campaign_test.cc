// Tests that a campaign stops at the first failing seed and detects nondeterminism.
#include "simulation/protocol/scenarios/campaign.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <vector>

#include "runtime/simulated/universe.h"
#include "runtime/tasks/sleep.h"
#include "simulation/protocol/rules.h"
#include "simulation/protocol/story/narrator.h"
#include "simulation/protocol/story/plays.h"

namespace simulation {
namespace {

using ::testing::HasSubstr;
using namespace std::chrono_literals;

void FailAtSeedThree(simulated::Universe* universe) {
  universe->RunFor(1s);
  if (universe->seed() == 3) universe->Fail("it is the third");
}

TEST(CampaignTest, EndsWithTheFirstSeedThatFails) {
  const Scenario scenario{"third", "", FailAtSeedThree};
  CampaignOptions options;
  options.last_seed = 10;
  const CampaignResult result = RunCampaign(scenario, options);
  EXPECT_EQ(result.seeds, 3u);
  ASSERT_TRUE(result.failure.has_value());
  EXPECT_EQ(result.failure->seed, 3u);
  EXPECT_THAT(std::string(result.failure->violation.message()), HasSubstr("it is the third"));
}

// A deliberately nondeterministic scenario that depends on heap addresses. It keeps its
// allocations, so a second run in the same process gets different ones.
void GoByAddress(simulated::Universe* universe) {
  static std::vector<std::unique_ptr<char[]>> kept;
  std::map<const char*, int> by_address;
  for (int i = 0; i < 8; ++i) {
    // Mixed sizes make the address order differ from the allocation order.
    kept.push_back(std::make_unique<char[]>(i % 2 == 0 ? 16 : 4096 << (kept.size() % 3)));
    by_address[kept.back().get()] = i;
  }
  for (const auto& [address, number] : by_address) {
    universe->Note(static_cast<uint64_t>(number) * reinterpret_cast<uintptr_t>(address));
  }
}

TEST(CampaignTest, DetectsADependenceOnMemoryAddresses) {
  const Scenario canary{"canary", "", GoByAddress};
  CampaignOptions options;
  options.last_seed = 20;
  options.twice = true;
  const CampaignResult result = RunCampaign(canary, options);
  ASSERT_TRUE(result.failure.has_value());
  EXPECT_THAT(std::string(result.failure->violation.message()), HasSubstr("determinism"));
}

// seeds_test.py does this for all scenarios.
TEST(CampaignTest, RunsASeedTwiceAndComparesTheHashes) {
  CampaignOptions options;
  options.last_seed = 5;
  options.twice = true;
  const CampaignResult result = RunCampaign(*FindScenario("runtime"), options);
  EXPECT_FALSE(result.failure.has_value()) << result.failure->violation;
}

TEST(CampaignTest, FilmingDoesNotChangeARun) {
  for (const char* name : {"election", "truetime", "paxos"}) {
    const Scenario& scenario = *FindScenarioOrPlay(name);
    const Story story = TellStory(scenario, 1, {});
    EXPECT_FALSE(story.film.clocks.empty()) << name;
    EXPECT_EQ(story.hash, RunSeed(scenario, 1, {}, nullptr).hash) << name;
  }
}

TEST(RuleSwitchesTest, UnknownRulesAreRefused) {
  EXPECT_TRUE(CheckRuleHasSwitch("TT-BOUND").ok());
  EXPECT_EQ(CheckRuleHasSwitch("TT-NOSUCH").code(), absl::StatusCode::kInvalidArgument);
}

}  // namespace
}  // namespace simulation
