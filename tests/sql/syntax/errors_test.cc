#include <gtest/gtest.h>

#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "sql/engine/syntax/parse.h"
#include "sql/engine/types/error.h"

namespace sql::syntax {
namespace {

struct WrongCase {
  std::string text;
  const char* sqlstate;
  const char* message;
  int position;
};

class ErrorTest : public testing::TestWithParam<WrongCase> {};

TEST_P(ErrorTest, ReportsTheMessageAndPosition) {
  const absl::StatusOr<std::vector<Statement>> statements = Parse(GetParam().text);
  ASSERT_FALSE(statements.ok());
  const ErrorReport report = ReportOf(statements.status());
  EXPECT_EQ(report.sqlstate, GetParam().sqlstate);
  EXPECT_EQ(report.message, GetParam().message);
  EXPECT_EQ(report.position, GetParam().position);
}

INSTANTIATE_TEST_SUITE_P(
    Mistakes, ErrorTest,
    testing::Values(
        WrongCase{"selec 1", "42601", "syntax error at or near \"selec\"", 0},
        WrongCase{"select 1 +", "42601", "syntax error at end of input", 10},
        WrongCase{"select 'é' ++ from", "42601", "syntax error at or near \"from\"", 15},
        WrongCase{"select 'abc", "42601", "unterminated quoted string at or near \"'abc\"", 7},
        WrongCase{"select $0", "42P02", "there is no parameter $0", 7},
        WrongCase{"select $70000", "42P02", "there is no parameter $70000", 7},
        WrongCase{std::string("select '\0'", 10), "22021",
                  "invalid byte sequence for encoding \"UTF8\": 0x00", -1},
        WrongCase{"select '\xff'", "22021", "invalid byte sequence for encoding \"UTF8\": 0xff",
                  -1}));

INSTANTIATE_TEST_SUITE_P(
    Lacking, ErrorTest,
    testing::Values(WrongCase{"create foreign table f (a int) server s", "0A000",
                              "CREATE FOREIGN TABLE is not supported yet", 0},
                    WrongCase{"select 1; create or replace rule r as on insert to t do nothing",
                              "0A000", "CREATE RULE is not supported yet", 0},
                    WrongCase{"create server s foreign data wrapper w", "0A000",
                              "CREATE SERVER is not supported yet", 0},
                    WrongCase{"select a from t order by a using ~<~", "0A000",
                              "ORDER BY with this operator is not supported yet", 25},
                    WrongCase{"select 1; select a from t order by b using ~>~", "0A000",
                              "ORDER BY with this operator is not supported yet", 25},
                    WrongCase{"create table t of u", "0A000",
                              "CREATE TABLE ... OF is not supported yet", 13}));

std::string Repeated(int times, absl::string_view before, absl::string_view middle,
                     absl::string_view after) {
  std::string text;
  for (int i = 0; i < times; ++i) absl::StrAppend(&text, before);
  absl::StrAppend(&text, middle);
  for (int i = 0; i < times; ++i) absl::StrAppend(&text, after);
  return text;
}

// Without the nesting limit, these statements would exhaust the parser's stack.
TEST(Nesting, IsBounded) {
  for (const std::string& text :
       {Repeated(50'000, "", "select 1", "+1"), Repeated(20'000, "", "select 1", " union select 1"),
        Repeated(3'000, "abs(", "1", ")"), Repeated(20'000, "not ", "true", ""),
        Repeated(20'000, "case when a then 1 else ", "1", " end"),
        Repeated(100, "(", "1", Repeated(500, "", "", "+1") + ")"),
        Repeated(20'000, "", "select 1 from t", " join t on true"),
        Repeated(20'000, "", "select 'a'", "collate\"C\""),
        Repeated(5'000, "(select 1 as end, ", "1", ")")}) {
    const absl::StatusOr<std::vector<Statement>> statements =
        Parse(absl::StartsWith(text, "select") ? text : absl::StrCat("select ", text));
    ASSERT_FALSE(statements.ok()) << text.substr(0, 50);
    const ErrorReport report = ReportOf(statements.status());
    EXPECT_TRUE(report.sqlstate == "54001" || absl::StartsWith(report.message, "memory exhausted"))
        << text.substr(0, 50) << ": " << report.message;
  }
}

TEST(Nesting, HasRoomForLongLists) {
  for (const std::string& text :
       {Repeated(20'000, "", "select 1 from t where a = 1", " or a = -1"),
        Repeated(20'000, "", "insert into t values (1, -2, 'a')", ", (f(1), -2 + 1, 'a')"),
        Repeated(20'000, "", "select 1", ", (a + 1)::text as end"),
        Repeated(300, "", "select 1 from t", " left join t on a.a = b.b and a.c = b.c + 1")}) {
    const absl::StatusOr<std::vector<Statement>> statements = Parse(text);
    EXPECT_TRUE(statements.ok()) << text.substr(0, 50) << ": " << statements.status();
  }
}

TEST(Between, DeepNestingDoesNotRepeatItsOperands) {
  const std::string text =
      absl::StrCat("select ", Repeated(60, "(", "a", " between symmetric 1 and 2)"));
  EXPECT_EQ(Parse(text).status(), absl::OkStatus());
}

TEST(Text, IsBounded) {
  EXPECT_EQ(ReportOf(Parse(std::string(kTextMax + 1, ' ')).status()).sqlstate, "54000");
}

}  // namespace
}  // namespace sql::syntax
