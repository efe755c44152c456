// Tests that each rule with a switch is needed, in a program that has the plays of all floors.
#include <gtest/gtest.h>

#include <cstdio>
#include <string>

#include "absl/strings/str_replace.h"
#include "simulation/nodes/node_scenarios.h"
#include "simulation/protocol/rules.h"
#include "simulation/protocol/scenarios/campaign.h"
#include "simulation/protocol/story/narrator.h"
#include "simulation/protocol/story/plays.h"

namespace simulation {
namespace {

class WithNodeScenarios final : public ::testing::Environment {
 public:
  void SetUp() override { AddNodeScenarios(); }
};

// This serves all tests of the program.
[[maybe_unused]] const ::testing::Environment* const kWithNodeScenarios =
    ::testing::AddGlobalTestEnvironment(new WithNodeScenarios);

TEST(NodePlaysTest, FilmingDoesNotChangeARun) {
  const Scenario& scenario = *FindScenarioOrPlay("phone-call");
  const Story story = TellStory(scenario, 1, {});
  EXPECT_FALSE(story.film.clocks.empty());
  EXPECT_EQ(story.hash, RunSeed(scenario, 1, {}, nullptr).hash);
}

TEST(NodePlaysTest, EveryRuleOfTheSimulatorHasAScenario) {
  for (const ShownRule& rule : ShownRules())
    EXPECT_EQ(rule.scenario == nullptr, rule.outside_simulator) << rule.name;
}

class RuleSwitchTest : public ::testing::TestWithParam<RuleSwitch> {};

// Disabling any switchable rule must cause a failure within 500 seeds, or the rule is untested.
TEST_P(RuleSwitchTest, SwitchingOffARuleCausesAFailure) {
#ifdef ISOCHRON_SANITIZED
  GTEST_SKIP()
      << "the ordinary build looks for the seed; the same code runs here in simulation.seeds";
#endif
  const RuleSwitch rule = GetParam();
  CampaignOptions options;
  options.last_seed = 500;
  options.without = {rule.name};
  const Scenario* const scenario = ScenarioThatShows(rule.name);
  ASSERT_NE(FindScenario(rule.scenario), nullptr);
  ASSERT_NE(scenario, nullptr);
  const CampaignResult result = RunCampaign(*scenario, options);
  ASSERT_TRUE(result.failure.has_value()) << "nobody misses " << rule.name;
  std::printf("without %-18s seed %3d: %s\n", rule.name, static_cast<int>(result.failure->seed),
              std::string(result.failure->violation.message()).c_str());
}

INSTANTIATE_TEST_SUITE_P(Campaign, RuleSwitchTest, ::testing::ValuesIn(RuleSwitches()),
                         [](const auto& info) {
                           return absl::StrReplaceAll(info.param.name, {{"-", "_"}});
                         });

}  // namespace
}  // namespace simulation
