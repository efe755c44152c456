// Runs each file in tests/sql/plan/scenarios as a test. With ISOCHRON_REWRITE set, the files are
// overwritten with the actual output; review the diff.
#include "tests/scenario.h"

#include <gtest/gtest.h>

#include <string>

#include "absl/strings/str_split.h"
#include "tests/sql/plan/planner_story.h"
#include "tests/told_file.h"

namespace sql {
namespace {

class PlanScenario : public testing::TestWithParam<std::string> {};

TEST_P(PlanScenario, MatchesTheExpectedPlans) {
  const std::string path = std::string(ISOCHRON_SCENARIO_FOLDER) + "/" + GetParam() + ".txt";
  PlannerStory story;
  tests::TellAgain(path, [&](std::istream& file) {
    return tests::RetellScenario(file, [&](const std::string& line) { return story.Do(line); });
  });
}

std::vector<std::string> Files() { return absl::StrSplit(ISOCHRON_SCENARIOS, ' '); }

INSTANTIATE_TEST_SUITE_P(Files, PlanScenario, testing::ValuesIn(Files()),
                         [](const auto& test) { return test.param; });

}  // namespace
}  // namespace sql
