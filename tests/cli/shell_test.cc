// The parts of the shell that need no node: where statements end, and how results are drawn.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cli/shell/statement_splitter.h"
#include "cli/terminal/result_table.h"
#include "cli/terminal/timeline_chart.h"

namespace cli {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

TEST(StatementSplitterTest, StatementsEndAtTopLevelSemicolons) {
  const struct {
    const char* line;
    std::vector<std::string> statements;
    char waits_for;
  } kCases[] = {
      {"select 1;", {"select 1;"}, '='},
      {"select 1; select 2; select", {"select 1;", "select 2;"}, '-'},
      {"select ';';", {"select ';';"}, '='},
      {"select 'it''s;';", {"select 'it''s;';"}, '='},
      {"select 'open", {}, '\''},
      {R"(select E'it\'s;';)", {R"(select E'it\'s;';)"}, '='},
      {R"(select ";" from "a;b";)", {R"(select ";" from "a;b";)"}, '='},
      {"select 1 -- one; two", {}, '-'},
      {"select /* ; /* ; */ ; */ 1;", {"select /* ; /* ; */ ; */ 1;"}, '='},
      {"select /* open", {}, '*'},
      {"select $$;$$;", {"select $$;$$;"}, '='},
      {"select $a$ $$ ; $a$;", {"select $a$ $$ ; $a$;"}, '='},
      {"select $1; select a$b;", {"select $1;", "select a$b;"}, '='},
      {"select (1;", {}, '('},
      {"  ", {}, '='},
  };
  for (const auto& [line, statements, waits_for] : kCases) {
    StatementSplitter splitter;
    EXPECT_EQ(splitter.Add(line), statements) << line;
    EXPECT_EQ(splitter.waits_for(), waits_for) << line;
  }
}

TEST(StatementSplitterTest, AStatementMayHaveManyLines) {
  StatementSplitter splitter;
  EXPECT_THAT(splitter.Add("select 'a"), IsEmpty());
  EXPECT_FALSE(splitter.empty());
  EXPECT_THAT(splitter.Add("b';"), ElementsAre("select 'a\nb';"));
  EXPECT_TRUE(splitter.empty());
  EXPECT_THAT(splitter.Add("left"), IsEmpty());
  EXPECT_EQ(splitter.Take(), "left");
  EXPECT_TRUE(splitter.empty());
}

ResultTable Accounts() {
  return {.columns = {{"id", true}, {"owner"}},
          .rows = {{"1", "Ada"}, {"20", std::nullopt}, {"3", "Grace\nHopper"}}};
}

TEST(ResultTableTest, ColumnsAreAligned) {
  EXPECT_EQ(Draw(Accounts(), {}),
            " id | owner  \n"
            "----+--------\n"
            "  1 | Ada\n"
            " 20 |\n"
            "  3 | Grace +\n"
            "    | Hopper\n"
            "(3 rows)\n");
}

TEST(ResultTableTest, ScriptsGetValuesOnly) {
  EXPECT_EQ(Draw(Accounts(), {.layout = TableStyle::Layout::kPlain, .only_rows = true}),
            "1|Ada\n20|\n3|Grace\nHopper\n");
}

TEST(ResultTableTest, AWideRowHasALineForEachValue) {
  ResultTable table = Accounts();
  table.rows.resize(1);
  EXPECT_EQ(Draw(table, {.layout = TableStyle::Layout::kExpanded}),
            "-[ RECORD 1 ]\n"
            "id    | 1\n"
            "owner | Ada\n");
}

TEST(TimelineChartTest, BarsShareOneScale) {
  EXPECT_THAT(DrawTimeline({{"read", 0, 1}, {"replication", 1, 3, "shard 2"}}, 60),
              ElementsAre("read           1.000 ms █████",
                          "replication    3.000 ms      ███████████████  shard 2",
                          "total          4.000 ms"));
}

TEST(TimelineChartTest, LongClientTimeIsLeftOutOfTheScale) {
  EXPECT_THAT(
      DrawTimeline({{.step = "read", .began_ms = 0, .lasted_ms = 1},
                    {.step = "session", .began_ms = 1, .lasted_ms = 1000, .client = true},
                    {.step = "read", .began_ms = 1001, .lasted_ms = 3}},
                   60),
      ElementsAre("read       1.000 ms █████", "session 1000.000 ms  (the client's own time)",
                  "read       3.000 ms      ███████████████", "rest       4.000 ms"));
}

}  // namespace
}  // namespace cli
