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

// Returns the statements that `line` completes.
std::vector<std::string> Add(StatementSplitter* splitter, const std::string& line) {
  std::vector<std::string> statements;
  splitter->Feed(line);
  while (splitter->Next(nullptr) == StatementSplitter::Found::kStatement)
    statements.push_back(splitter->Take());
  return statements;
}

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
      {"-- only a comment", {}, '='},
      {R"(select E'it''s \'; -- x';)", {R"(select E'it''s \'; -- x';)"}, '='},
      {R"(select date'\'; select U&'\';)", {R"(select date'\';)", R"(select U&'\';)"}, '='},
      {"select a$$b; select 1$$;$$;", {"select a$$b;", "select 1$$;$$;"}, '='},
      {"select $a$;$a$$b$;$b$;", {"select $a$;$a$$b$;$b$;"}, '='},
      {R"(select 1 \; select 2;)", {"select 1 ; select 2;"}, '='},
      {"create function f() begin atomic select case when a then 1 end; end; begin;",
       {"create function f() begin atomic select case when a then 1 end; end;", "begin;"},
       '='},
  };
  for (const auto& [line, statements, waits_for] : kCases) {
    StatementSplitter splitter;
    EXPECT_EQ(Add(&splitter, line), statements) << line;
    EXPECT_EQ(splitter.waits_for(), waits_for) << line;
  }
}

TEST(StatementSplitterTest, AStatementMayHaveManyLines) {
  StatementSplitter splitter;
  EXPECT_THAT(Add(&splitter, "select 'a"), IsEmpty());
  EXPECT_FALSE(splitter.empty());
  EXPECT_THAT(Add(&splitter, "b';"), ElementsAre("select 'a\nb';"));
  EXPECT_TRUE(splitter.empty());
  EXPECT_THAT(Add(&splitter, "left"), IsEmpty());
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
  EXPECT_EQ(Draw(table, {.expanded = TableStyle::Expanded::kOn}),
            "-[ RECORD 1 ]\n"
            "id    | 1\n"
            "owner | Ada\n");
}

constexpr char kTimelineLegend[] = "█ adds to the total   ░ runs at the same time as other steps";

TEST(TimelineChartTest, BarsShareOneScaleAndRepeatedStepsOneLine) {
  EXPECT_THAT(DrawTimeline({{.step = "read", .began_ms = 0, .lasted_ms = 1, .place = "shard 2"},
                            {.step = "wait", .began_ms = 1, .lasted_ms = 2, .detail = "for Ada"},
                            {.step = "disk", .began_ms = 1, .lasted_ms = 1, .beside = true},
                            {.step = "read", .began_ms = 3, .lasted_ms = 1, .place = "shard 2"}},
                           40),
              ElementsAre("read   shard 2    2.000 ms █████          █████",
                          "wait              2.000 ms      ██████████",
                          "disk              1.000 ms      ░░░░░", "total             4.000 ms ",
                          "", kTimelineLegend, "wait: for Ada"));
}

TEST(TimelineChartTest, LongClientTimeIsLeftOutOfTheScale) {
  EXPECT_THAT(
      DrawTimeline({{.step = "read", .began_ms = 0, .lasted_ms = 1},
                    {.step = "session", .began_ms = 1, .lasted_ms = 1000, .client = true},
                    {.step = "apply", .began_ms = 1001, .lasted_ms = 3}},
                   40),
      ElementsAre("read         1.000 ms █████", "session   1000.000 ms (the client's own time)",
                  "apply        3.000 ms      ███████████████",
                  "total        4.000 ms (without the client's time)", "", kTimelineLegend));
}

}  // namespace
}  // namespace cli
