// Splits on complete simulated nodes: their recorded causes, and what must hold across a split into
// sets of ranges (SH-SPLIT). The scenario sql-sets has the streams, backups and standbys.
#include <gtest/gtest.h>

#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "simulation/nodes/servers/set_splitter.h"
#include "tests/simulation/zoned_cluster.h"

namespace simulation {
namespace {

using namespace std::chrono_literals;

runtime::Task<void> StoreSplit(server::Node* node, std::optional<absl::Status>* done) {
  *done = co_await SplitIntoSets(node);
}

class SplitsTest : public testing::Test {
 protected:
  SplitsTest() {
    Await("SELECT count(region) FROM isochron.nodes", "4");
    for (const std::string region : {"eu", "asia"}) {
      Must(absl::StrCat("SELECT isochron.create_placement('", region, "', '", region,
                        "', survive => 'nothing')"));
    }
  }

  std::string Ask(const std::string& text) { return cluster_.Ask(asked_, text); }
  void Must(const std::string& text) {
    EXPECT_EQ(cluster_.Run(asked_, {text}).status, absl::OkStatus()) << text;
  }
  void Await(const std::string& text, const std::string& wanted) {
    for (int tries = 0; tries < 60 && Ask(text) != wanted; ++tries) cluster_.universe().RunFor(2s);
    ASSERT_EQ(Ask(text), wanted) << text;
  }
  static std::string RangesOf(const std::string& table) {
    return absl::StrCat("isochron.ranges WHERE '", table,
                        "' = ANY (string_to_array(tables, ', '))");
  }
  // Splits until the table has rows in a new shard with several ranges.
  void SplitIntoSetsWith(const std::string& table) {
    const std::string sets =
        absl::StrCat("SELECT count(*) > 0 FROM (SELECT shard FROM isochron.ranges WHERE shard > ",
                     Ask("SELECT max(shard) FROM isochron.shards"),
                     " GROUP BY shard HAVING count(*) > 1) s WHERE shard IN (SELECT shard FROM ",
                     RangesOf(table), ")");
    for (int tries = 0; tries < 10 && Ask(sets) != "t"; ++tries) {
      std::optional<absl::Status> done;
      ServerNode* const server = FindServerNode(cluster_.world(1));
      server->SpawnWhileOpen(StoreSplit(server->node(), &done));
      ASSERT_TRUE(cluster_.universe().RunUntil([&done] { return done.has_value(); }, 60s));
      cluster_.universe().RunFor(1s);
    }
    ASSERT_EQ(Ask(sets), "t");
  }
  // Waits until all placements are met, and then expects these nodes to have the table's rows.
  void AwaitPlaced(const std::string& table, const std::string& nodes) {
    Await("SELECT max(unmet) FROM isochron.named_placements", "NULL");
    EXPECT_EQ(NodesOf(table), nodes) << table;
  }
  std::string NodesOf(const std::string& table) {
    return Ask(absl::StrCat("SELECT string_agg(DISTINCT node::text, ' ') FROM isochron.shards, ",
                            "unnest(nodes) node WHERE shard IN (SELECT shard FROM ",
                            RangesOf(table), ")"));
  }

  ZonedCluster cluster_{2ms, {"us", "eu", "asia", "us"}};
  int asked_ = 1;
};

TEST_F(SplitsTest, EachShardKeepsItsCauseWhenTheMasterDies) {
  Must("CREATE TABLE born (id int PRIMARY KEY) WITH (split_at = '(5)')");
  Must("CREATE TABLE t (id int PRIMARY KEY); SELECT 1");
  Must("SELECT isochron.split_at('t', '7')");
  Must("CREATE TABLE big (id int PRIMARY KEY, v text)");
  Must("INSERT INTO big SELECT g, repeat('x', 1000) FROM generate_series(1, 1500) g");
  Must("ALTER TABLE big SET (max_shard_size = '1MB')");
  Await("SELECT string_agg(DISTINCT cause, ', ') FROM isochron.shard_origins",
        "by hand, founding, settings, size");
  EXPECT_EQ(Ask("SELECT concat_ws('|', split_key, share_cut, reason, parent < shard, "
                "ordered < now()) FROM isochron.shard_origins WHERE cause = 'by hand'"),
            "t (7)|it was asked for|t|t");
  EXPECT_EQ(Ask("SELECT string_agg(DISTINCT concat(reason, parent, split_key), '; ') "
                "FROM isochron.shard_origins WHERE cause = 'founding'"),
            "a new table began with shards of its own; the cluster began with it");

  const std::string splits =
      "SELECT string_agg(o::text, ' ' ORDER BY shard) FROM isochron.shard_origins o "
      "WHERE cause IN ('by hand', 'size')";
  const std::string before = Ask(splits);
  const int master = std::stoi(Ask("SELECT leader FROM isochron.shards WHERE shard = 1"));
  cluster_.world(master).Crash();
  asked_ = master % 4 + 1;
  Await(splits, before);
}

// The tables on both sides of the placed one share shards whose ranges lie around it.
TEST_F(SplitsTest, APlacementTakesExactlyItsTableOutOfSets) {
  for (const char* const table : {"before", "placed", "behind"}) {
    Must(absl::StrCat("CREATE TABLE ", table, " (id int PRIMARY KEY, v int UNIQUE); INSERT INTO ",
                      table, " SELECT g, -g FROM generate_series(1, 100) g"));
  }
  for (int i = 0; i < 3; ++i) SplitIntoSetsWith("placed");
  Must("ALTER TABLE placed SET (placement = 'eu')");
  AwaitPlaced("placed", "2");
  EXPECT_EQ(Ask("SELECT count(*) FROM isochron.shards WHERE tables ~ 'before|behind' AND "
                "(cardinality(nodes) < 3 OR tables ~ 'placed')"),
            "0");

  SplitIntoSetsWith("placed");
  AwaitPlaced("placed", "2");
  Must("ALTER TABLE placed SET (placement = 'asia')");
  AwaitPlaced("placed", "3");
  EXPECT_EQ(Ask("SELECT count(*) FROM before JOIN placed USING (v) JOIN behind USING (v)"), "100");
  EXPECT_EQ(Ask("SELECT count(*) FROM isochron.check()"), "0");
}

TEST_F(SplitsTest, RowFilesOutliveSplitsIntoSetsAndRestartsAndCopies) {
  Must(
      "CREATE FUNCTION skips(query text) RETURNS bool LANGUAGE plpgsql AS $$ DECLARE line text; "
      "BEGIN FOR line IN EXECUTE 'EXPLAIN ANALYZE ' || query LOOP "
      "IF line ~ 'Blocks Skipped' THEN RETURN true; END IF; END LOOP; RETURN false; END $$");
  Must("CREATE TABLE t (id int PRIMARY KEY, n int, k int, filler text); CREATE INDEX ON t (k)");
  Must(
      "INSERT INTO t SELECT g, g, g % 97, repeat(md5(g::text), 9) FROM generate_series(1, 30000) "
      "g");
  Must("UPDATE t SET n = n + 1 WHERE id % 500 = 0; DELETE FROM t WHERE id % 777 = 0; ANALYZE t");
  const std::string in_files = "SELECT skips('SELECT count(*) FROM t WHERE n < 0')";
  const std::string rows =
      "SELECT md5(string_agg(t::text, '' ORDER BY id)) || (SELECT sum(id) FROM t WHERE k = 5) || "
      "(SELECT sum(id) FROM (SELECT id FROM t WHERE id < 6000 ORDER BY id DESC LIMIT 5500) s) "
      "FROM t";
  const std::string loaded = Ask(rows);
  ASSERT_GT(loaded.size(), 32) << loaded;
  const auto expect_all = [&](const char* when) {
    EXPECT_EQ(Ask(in_files), "t") << when;
    EXPECT_EQ(Ask(rows), loaded) << when;
  };
  expect_all("after the load");

  for (int i = 0; i < 2; ++i) SplitIntoSetsWith("t");
  expect_all("after the splits");
  cluster_.RestartAll();
  expect_all("after a restart");
  // No node keeps its replica from the first placement to the second.
  for (const auto& [region, node] : {std::pair{"eu", "2"}, {"asia", "3"}}) {
    Must(absl::StrCat("ALTER TABLE t SET (placement = '", region, "')"));
    AwaitPlaced("t", node);
    expect_all(region);
  }
  EXPECT_EQ(Ask("SELECT count(*) FROM isochron.check()"), "0");
}

}  // namespace
}  // namespace simulation
