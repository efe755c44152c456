// Tests that the statements captured from real clients (tests/sql/syntax/clients) can be planned.
#include <gtest/gtest.h>

#include <algorithm>
#include <fstream>
#include <sstream>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "sql/engine/syntax/parse.h"
#include "tests/sql/plan/planner_story.h"

namespace sql {
namespace {

// Statements with these names are skipped. psql sends them for \sf, \dL, \drds, \ddp and \dF.
constexpr absl::string_view kMissing[] = {"pg_get_functiondef", "tableoid",
                                          "pg_db_role_setting", "pg_default_acl",
                                          "pg_ts_config",       "regnamespace"};

bool IsMissing(const std::string& text) {
  return std::any_of(std::begin(kMissing), std::end(kMissing),
                     [&](absl::string_view name) { return absl::StrContains(text, name); });
}

class ClientsPlanTest : public testing::TestWithParam<const char*> {};

TEST_P(ClientsPlanTest, ArePlanned) {
  std::ifstream file(std::string(ISOCHRON_CLIENTS "/") + GetParam());
  ASSERT_TRUE(file.good());
  std::stringstream text;
  text << file.rdbuf();
  const absl::StatusOr<std::vector<syntax::Statement>> statements = syntax::Parse(text.str());
  ASSERT_TRUE(statements.ok()) << statements.status();
  PlannerStory story;
  for (const syntax::Statement& statement : *statements) {
    if (IsMissing(statement.text)) continue;
    const std::string told = story.Take(statement);
    // The table t existed only in the database from which the statements were captured.
    if (absl::StrContains(told, "relation \"t\" does not exist")) continue;
    EXPECT_NE(told.substr(0, 5), "ERROR") << told << statement.text;
  }
}

INSTANTIATE_TEST_SUITE_P(, ClientsPlanTest,
                         testing::Values("psql.sql", "pgbench.sql", "drivers.sql"),
                         [](const testing::TestParamInfo<const char*>& test) {
                           const std::string name = test.param;
                           return name.substr(0, name.find('.'));
                         });

}  // namespace
}  // namespace sql
