// Runs each file in tests/sql/logic as a test on a simulated cluster. With ISOCHRON_REWRITE set,
// the files are overwritten with the actual output; review the diff.
#include <gtest/gtest.h>

#include <string>

#include "absl/strings/str_split.h"
#include "tests/sql/session/logic_story.h"
#include "tests/told_file.h"

namespace sql {
namespace {

class LogicTest : public testing::TestWithParam<std::string> {};

TEST_P(LogicTest, MatchesTheExpectedOutput) {
  const std::string path = std::string(ISOCHRON_LOGIC_FOLDER) + "/" + GetParam() + ".slt";
  SqlCluster cluster;
  LogicStory story(&cluster);
  tests::TellAgain(path, [&](std::istream& file) { return story.Retell(file); });
}

std::vector<std::string> Files() { return absl::StrSplit(ISOCHRON_LOGIC, ' '); }

INSTANTIATE_TEST_SUITE_P(Files, LogicTest, testing::ValuesIn(Files()),
                         [](const auto& test) { return test.param; });

}  // namespace
}  // namespace sql
