// Tests the chart that `isochron shards` prints.
#include "cli/terminal/shard_chart.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace cli {
namespace {

using testing::Contains;
using testing::HasSubstr;

TEST(ShardChartTest, ALineForEachShardAndAColumnForEachNode) {
  ShardTables tables;
  tables.nodes.rows = {{"1", "a", "t", "f", "2", "120"},
                       {"2", "b", "t", "t", "0", "0"},
                       {"3", "c", "f", "f", "0", "0"}};
  tables.shards.rows = {{"1", "accounts (7)", "table 9", "accounts", "{1,2}", "1", "3000000", "120",
                         std::nullopt, "{}", "{}"},
                        {"12", "table 9", "the last key", "", "{2,3}", std::nullopt, std::nullopt,
                         std::nullopt, "it is one row", "{2}", "{3}"}};
  tables.operations.rows = {{"done", "shard 1: split", "it was asked for"}};
  const std::vector<std::string> lines = DrawShards(tables, 200);
  EXPECT_EQ(lines[0], "             node 1   node 2   node 3  ");
  EXPECT_THAT(lines, Contains(HasSubstr("drained  silent")));
  EXPECT_THAT(
      lines,
      Contains("shard 1         ●        ○        ·       3 MB    120/s  accounts from (7)"));
  EXPECT_THAT(lines, Contains(HasSubstr("(whole: it is one row)")));
  EXPECT_THAT(lines, Contains(HasSubstr("shard 12        ·        w        r ")));
  EXPECT_THAT(lines, Contains(HasSubstr("w is a witness")));
  EXPECT_EQ(lines.back(), "done: shard 1: split, because it was asked for");
  for (const std::string& line : DrawShards(tables, 50)) EXPECT_LE(CellsOf(line), 50);
}

TEST(ShardChartTest, LongLinesAreFoldedAndEmptyShardsShareALine) {
  ShardTables tables;
  tables.nodes.rows = {{"1", "a", "t", "f", "3", "0"}};
  tables.shards.rows = {{"7", "t (10)", "t (20)", "t", "{1}", "1", "0", "0", "", "{}", "{}"},
                        {"2", "table 8", "table 9", "", "{1}", "1", "0", "0", "", "{}", "{}"},
                        {"3", "table 9", "the last key", "", "{1}", "1", "0", "0", "", "{}", "{}"}};
  tables.operations.rows = {{"done", "shard 2: split at table 9", "it was asked for by name"}};
  EXPECT_THAT(
      DrawShards(tables, 56, LongLines::kFold),
      testing::IsSupersetOf(
          {"shard 7         ●        0 B      0/s  t from (10) below",
           "                                       (20)", "empty shards, for new tables: 2, 3",
           "done: shard 2: split between tables, because it was", "  asked for by name"}));
}

TEST(ShardChartTest, ALongLineIsCutBetweenCharacters) {
  ShardTables tables;
  tables.operations.rows = {{"done", std::string(33, 'x') + "é", "more"}};
  EXPECT_THAT(DrawShards(tables, 40).back(), testing::EndsWith("xé"));
}

}  // namespace
}  // namespace cli
