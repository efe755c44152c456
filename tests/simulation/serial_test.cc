// Tests that sql-serial passes with all rules, and finds the fault of each clause that is off.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdio>
#include <map>
#include <string>

#include "absl/strings/str_replace.h"
#include "simulation/protocol/rules.h"
#include "simulation/protocol/scenario.h"
#include "simulation/protocol/scenarios/campaign.h"
#include "simulation/protocol/story/plays.h"

namespace simulation {
namespace {

// A campaign demands the probes only of more seeds than the default run has time for.
TEST(SerialTest, TheFirstSeedsPassAndReachTheRequiredProbes) {
  const Scenario& scenario = *FindScenario("sql-serial");
  CampaignOptions options;
  options.last_seed = 6;
  const CampaignResult result = RunCampaign(scenario, options);
  ASSERT_FALSE(result.failure.has_value())
      << "seed " << result.failure->seed << ": " << result.failure->violation;
  for (const std::string& probe : scenario.required_probes) {
    EXPECT_TRUE(result.probes.contains(probe)) << probe;
  }
}

class ClauseSwitchTest : public ::testing::TestWithParam<RuleSwitch> {};

TEST_P(ClauseSwitchTest, TheJudgeFindsTheFault) {
#ifdef ISOCHRON_SANITIZED
  GTEST_SKIP() << "the ordinary build looks for the seed";
#endif
  const std::map<std::string, std::string> anomalies = {
      {"TX-REPLAY/values", "is out of order|unexpected error 22000"},
      {"TX-REPLAY/calls", "has taken effect twice"},
      {"TX-REPLAY/settings", "a (result|table) differs"},
      {"TX-REPLAY/errors", "a result differs.*error 53400"},
      {"TX-REPLAY/locks", "two holders of one explicit lock"},
      {"TX-FORWARD/merges", "unexpected error XX000"}};
  const RuleSwitch clause = GetParam();
  CampaignOptions options;
  options.last_seed = 40;
  options.without = {clause.name};
  const CampaignResult result = RunCampaign(*ScenarioThatShows(clause.name), options);
  ASSERT_TRUE(result.failure.has_value()) << "nobody misses " << clause.name;
  EXPECT_THAT(std::string(result.failure->violation.message()),
              ::testing::ContainsRegex(anomalies.at(clause.name)));
  std::printf("without %s: seed %d\n", clause.name, static_cast<int>(result.failure->seed));
}

INSTANTIATE_TEST_SUITE_P(Serial, ClauseSwitchTest, ::testing::ValuesIn(ClauseSwitches()),
                         [](const auto& info) {
                           return absl::StrReplaceAll(info.param.name, {{"-", "_"}, {"/", "_"}});
                         });

}  // namespace
}  // namespace simulation
