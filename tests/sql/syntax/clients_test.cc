// Tests that all statements captured from real clients can be parsed.
#include <gtest/gtest.h>

#include <fstream>
#include <sstream>
#include <string>
#include <vector>

#include "sql/engine/syntax/parse.h"
#include "sql/engine/types/error.h"

namespace sql::syntax {
namespace {

class ClientsTest : public testing::TestWithParam<const char*> {};

TEST_P(ClientsTest, AreUnderstood) {
  std::ifstream file(std::string(ISOCHRON_CLIENTS "/") + GetParam());
  ASSERT_TRUE(file.good());
  std::stringstream text;
  text << file.rdbuf();
  const absl::StatusOr<std::vector<Statement>> statements = Parse(text.str());
  ASSERT_TRUE(statements.ok()) << statements.status() << "\n"
                               << text.str().substr(ReportOf(statements.status()).position, 200);
  EXPECT_GT(statements->size(), 20u);
}

INSTANTIATE_TEST_SUITE_P(, ClientsTest, testing::Values("psql.sql", "pgbench.sql", "drivers.sql"),
                         [](const testing::TestParamInfo<const char*>& test) {
                           const std::string name = test.param;
                           return name.substr(0, name.find('.'));
                         });

}  // namespace
}  // namespace sql::syntax
