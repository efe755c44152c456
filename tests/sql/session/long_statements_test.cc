// Statements with thousands of similar parts, as programs generate them.
#include <gtest/gtest.h>

#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/substitute.h"
#include "sql/engine/types/error.h"
#include "tests/sql/session/sql_cluster.h"

namespace sql {
namespace {

class LongStatementTest : public testing::Test {
 protected:
  // Repeats `part` with $0 replaced by 1 to 3000.
  static std::string Parts(const char* part) {
    std::string text;
    for (int i = 1; i <= 3000; ++i) absl::SubstituteAndAppend(&text, absl::string_view(part), i);
    return text;
  }

  // Returns the count and the sum of the query's only column, or an SQLSTATE.
  std::string Summary(const std::string& query) {
    Client& client =
        cluster_.Run("a", absl::StrCat("SELECT count(*), sum(n) FROM (", query, ") q(n)"));
    return client.status().ok() ? client.results().back().rows.at(0)
                                : std::string(ReportOf(client.status()).sqlstate);
  }

  SqlCluster cluster_;
};

TEST_F(LongStatementTest, ChainsOfSetOperations) {
  EXPECT_EQ(Summary("SELECT 1" + Parts(" UNION ALL SELECT $0")), "3001|4501501");
  EXPECT_EQ(Summary("SELECT 1" + Parts(" UNION SELECT $0")), "3000|4501500");
  EXPECT_EQ(
      Summary("SELECT 1" + Parts(" UNION ALL SELECT $0") + " UNION SELECT 2 UNION ALL SELECT 2"),
      "3001|4501502");
  EXPECT_EQ(Summary("SELECT generate_series(1, 3002)" + Parts(" EXCEPT SELECT $0")), "2|6003");
  EXPECT_EQ(Summary("VALUES (7), (7), (7)" + Parts(" INTERSECT ALL VALUES (7), (7), ($0)")),
            "2|14");
}

TEST_F(LongStatementTest, RegroupingKeepsTheResultOfExcept) {
  EXPECT_EQ(Summary("VALUES (1), (1), (1), (2), (2) EXCEPT ALL SELECT 1 EXCEPT ALL SELECT 2 "
                    "EXCEPT ALL SELECT 1"),
            "2|3");
  // The first two are compared as integers, although they are the same real.
  EXPECT_EQ(Summary("SELECT 16777217 EXCEPT SELECT 16777216 EXCEPT SELECT 0 EXCEPT SELECT 1::real")
                .substr(0, 2),
            "1|");
}

TEST_F(LongStatementTest, ListsOfConditionsAndRows) {
  const std::string numbers = "SELECT n FROM (VALUES (0), (2999), (3001)) v(n) WHERE ";
  EXPECT_EQ(Summary(numbers + "n < 0" + Parts(" OR n = $0")), "1|2999");
  EXPECT_EQ(Summary(numbers + "n > 0" + Parts(" AND n <> $0")), "1|3001");
  EXPECT_EQ(Summary("VALUES (0)" + Parts(", ($0)")), "3001|4501500");
}

}  // namespace
}  // namespace sql
