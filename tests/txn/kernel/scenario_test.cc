// Runs each file in tests/txn/scenarios as a test. With ISOCHRON_REWRITE set, rewrites the files
// with the actual output, so that the diff can be reviewed.
#include "tests/scenario.h"

#include <gtest/gtest.h>

#include <string>

#include "absl/strings/str_split.h"
#include "tests/told_file.h"
#include "tests/txn/kernel/lock_story.h"

namespace txn {
namespace {

class LockScenario : public testing::TestWithParam<std::string> {};

TEST_P(LockScenario, MatchesTheExpectedOutput) {
  const std::string path = std::string(ISOCHRON_SCENARIO_FOLDER) + "/" + GetParam() + ".txt";
  LockStory story;
  tests::TellAgain(path, [&](std::istream& file) {
    return tests::RetellScenario(file, [&](const std::string& line) { return story.Do(line); });
  });
  EXPECT_FALSE(story.failed()) << "a rule is broken";
}

std::vector<std::string> Files() { return absl::StrSplit(ISOCHRON_SCENARIOS, ' '); }

INSTANTIATE_TEST_SUITE_P(Files, LockScenario, testing::ValuesIn(Files()),
                         [](const auto& test) { return test.param; });

}  // namespace
}  // namespace txn
