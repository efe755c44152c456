// Runs each file of tests/paxos/scenarios as a test. ISOCHRON_REWRITE replaces the expected output
// with the actual output, for review as a diff.
#include "tests/scenario.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/str_split.h"
#include "tests/paxos/kernel/story.h"
#include "tests/told_file.h"

namespace paxos {
namespace {

std::vector<std::string> Files() { return absl::StrSplit(ISOCHRON_SCENARIOS, ' '); }

class Scenario : public testing::TestWithParam<std::string> {};

TEST_P(Scenario, MatchesTheExpectedOutput) {
  const std::string path = std::string(ISOCHRON_SCENARIO_FOLDER) + "/" + GetParam() + ".txt";
  Story story;
  tests::TellAgain(path, [&](std::istream& file) {
    return tests::RetellScenario(file, [&](const std::string& line) { return story.Do(line); });
  });
  EXPECT_FALSE(story.failed()) << "a rule is broken";
}

INSTANTIATE_TEST_SUITE_P(Files, Scenario, testing::ValuesIn(Files()),
                         [](const auto& test) { return test.param; });

}  // namespace
}  // namespace paxos
