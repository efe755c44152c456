// Runs each file in tests/sql/wire/scenarios as a test. With ISOCHRON_REWRITE set, the files are
// overwritten with the actual output; review the diff.
#include "tests/scenario.h"

#include <gtest/gtest.h>

#include <string>

#include "absl/strings/str_split.h"
#include "tests/sql/wire/wire_story.h"
#include "tests/told_file.h"

namespace sql::wire {
namespace {

class WireScenario : public testing::TestWithParam<std::string> {};

TEST_P(WireScenario, MatchesTheExpectedOutput) {
  const std::string path = std::string(ISOCHRON_SCENARIO_FOLDER) + "/" + GetParam() + ".txt";
  WireStory story;
  tests::TellAgain(path, [&](std::istream& file) {
    return tests::RetellScenario(file, [&](const std::string& line) { return story.Do(line); });
  });
}

// The server must flush large output before Sync, so that a client that does not read is held back.
TEST(WirePipeline, WritesItsAnswersBeforeTheyPileUp) {
  WireStory story;
  story.Do("ada: is here");
  std::string line = "ada: Parse s \"select * from pg_class\"";
  for (int i = 0; i < 200; ++i) line += " | Describe statement s";
  EXPECT_NE(story.Do(line).find("RowDescription"), std::string::npos);
}

std::vector<std::string> Files() { return absl::StrSplit(ISOCHRON_SCENARIOS, ' '); }

INSTANTIATE_TEST_SUITE_P(Files, WireScenario, testing::ValuesIn(Files()),
                         [](const auto& test) { return test.param; });

}  // namespace
}  // namespace sql::wire
