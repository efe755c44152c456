// SC-VECTORS: an index stays right while its entries move, others write, and nodes are cut off.
// tests/sql/logic/vector_indexes.slt has the cases without rebalancing.
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <iterator>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/substitute.h"
#include "runtime/base/check.h"
#include "runtime/base/random.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/exec/vector_upkeep.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/types/error.h"
#include "tests/sql/session/sql_cluster.h"
#include "tests/walk_seeds.h"

namespace sql {
namespace {

// The index is created on an empty table, and the rows are inserted afterwards.
class GrowingVectors {
 public:
  explicit GrowingVectors(uint64_t seed = 1) : cluster_(seed), random_(seed) {
    Ask("CREATE EXTENSION vector; CREATE TABLE items (id int PRIMARY KEY, v vector(3));"
        "CREATE INDEX near ON items USING hnsw (v vector_l2_ops)");
    for (int node = 1; node <= 3; ++node) {
      cluster_.client(absl::StrCat(node), node);
      Ask("SET isochron.isolation_levels = on", absl::StrCat(node));
    }
  }

  std::string Ask(const std::string& text, const std::string& name = "main") {
    Client& client = cluster_.Run(name, text);
    if (!client.status().ok()) absl::StrAppend(&problem_, text, ": ", client.status().message());
    return absl::StrJoin(client.TakeRows(), " ");
  }

  std::string Insertion(int rows, int x = 0) {
    last_id_ += rows;
    return absl::Substitute(
        "INSERT INTO items SELECT i, ARRAY[$0 + random(), random(), random()] "
        "FROM generate_series($1, $2) i",
        x, last_id_ - rows + 1, last_id_);
  }

  // Gives the rebalancers time, and returns the leaves that a search then sees.
  GrownLeaves Settle() {
    cluster_.cluster().RunFor(std::chrono::seconds(12));
    Search(0);
    LoopShared& loop = cluster_.database(1)->core();
    const auto catalog = loop.catalogs().LastKnown();
    const Table& table = *catalog->FindTable("public", "items");
    const GrownLeavesPtr grown =
        loop.vector_upkeep()->LastKnown({table.id, table.FindIndex("near")->id});
    return grown != nullptr ? *grown : GrownLeaves();
  }

  // In three dimensions, the leaves that a search reads have all the nearest rows.
  void Search(int x, const std::string& name = "main") {
    const std::string distance =
        absl::Substitute("(v <-> '[$0.5,0.$1,0.5]')", x, random_.Uniform(0, 999));
    const std::string query = "ARRAY(SELECT id FROM items WHERE id % 2 = 0 ORDER BY " + distance;
    const std::string rows =
        Ask(absl::Substitute(
                "SELECT * FROM (SELECT $0, id LIMIT 5) a, $0 + 0, id LIMIT 5) b) s WHERE a <> b",
                query),
            name);
    if (!rows.empty()) problem_ += "SC-VECTORS: the index and the table differ: " + rows;
  }

  void PlayRound(int x) {
    txn::TransactionCluster& nodes = cluster_.cluster();
    for (int node = 1; node <= 3; ++node) {
      cluster_.Begin(absl::StrCat(node), Changes(x));
    }
    nodes.RunFor(std::chrono::milliseconds(random_.Uniform(0, 400)));
    if (random_.Uniform(0, 2) == 0) {
      std::vector<std::vector<runtime::NodeId>> sides(2);
      const int64_t alone = random_.Uniform(1, 3);
      for (uint32_t node = 1; node <= 4; ++node) sides[node == alone ? 0 : 1].emplace_back(node);
      nodes.universe().Partition(sides);
      nodes.RunFor(std::chrono::milliseconds(random_.Uniform(10, 5000)));
      nodes.universe().Heal();
    }
    Search(x);
    FinishChanges();
  }

  // Returns whether the statement had to wait for a lock. It has no effect then.
  bool Waits(const std::string& text) {
    const absl::Status status = cluster_.Run("1", "SET lock_timeout = '2s';" + text).status();
    CHECK(status.ok() || ReportOf(status).sqlstate == "55P03") << status;
    return !status.ok();
  }

  // Returns what went wrong, or nothing.
  std::string Problems() {
    const std::string found = Ask("SELECT * FROM isochron.check() LIMIT 3");
    return found.empty() ? problem_ : absl::StrCat(problem_, "SC-VECTORS: ", found);
  }

 private:
  // The transactions change both old rows and those that are about to move.
  std::string Changes(int x) {
    static constexpr const char* kLevels[] = {"READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"};
    std::string text;
    for (int i = 0; i < 4; ++i) {
      const absl::string_view level = kLevels[random_.Next() % std::size(kLevels)];
      const int64_t id = random_.Uniform(i % 2 == 0 ? 1 : last_id_ - 200, last_id_);
      const int64_t pause = random_.Uniform(0, 99);
      absl::SubstituteAndAppend(
          &text,
          "BEGIN ISOLATION LEVEL $0; $1; SELECT pg_sleep($3 / 1e3);"
          "DELETE FROM items WHERE id = $2; SAVEPOINT s; DELETE FROM items WHERE id = $2 + 1;"
          "ROLLBACK TO s; UPDATE items SET v = v + '[0,0.02,0]' WHERE id BETWEEN $2 AND $2 + 9;"
          "UPDATE items SET id = -id WHERE id = $2 - 1; SELECT pg_sleep(0.1 - $3 / 1e3); COMMIT;",
          level, Insertion(12, x), id, pause);
    }
    return text;
  }

  // A failed block keeps its locks, so each is rolled back as soon as its text has ended.
  void FinishChanges() {
    const auto has_ended = [this](const char* name) { return !cluster_.client(name)->running(); };
    for (std::vector<const char*> open = {"1", "2", "3"}; !open.empty();) {
      const auto one_has_ended = [&] { return std::ranges::any_of(open, has_ended); };
      CHECK(cluster_.cluster().RunUntil(one_has_ended)) << "a writer hangs";
      const auto name = std::ranges::find_if(open, has_ended);
      const absl::Status status = cluster_.client(*name)->status();
      if (!status.ok() && !ReportOf(status).sqlstate.starts_with("40"))
        absl::StrAppend(&problem_, status.message());
      cluster_.Run(*name, "ROLLBACK");
      open.erase(name);
    }
  }

  SqlCluster cluster_;
  runtime::Random random_;
  int last_id_ = 0;
  std::string problem_;
};

TEST(VectorSearchTest, EachRowKeepsOneEntryUnderWritersAndFaults) {
  tests::WalkSeeds(2, [](uint64_t seed) -> std::string {
    GrowingVectors table(seed);
    table.Ask(table.Insertion(1100));
    if (seed % 2 == 0) table.Ask("REINDEX INDEX near");
    for (int round = 0; round < 10; ++round) table.PlayRound(round / 2);
    if (table.Settle().leaves.empty()) return "the index is not rebalanced";
    return table.Problems();
  });
}

TEST(VectorSearchTest, AnOldSnapshotChangesRowsWhoseEntriesHaveMoved) {
  GrowingVectors table;
  table.Ask(table.Insertion(1100));
  const size_t leaves = table.Settle().leaves.size();
  table.Ask("SET isochron.isolation_levels = on", "old");
  table.Ask("BEGIN ISOLATION LEVEL REPEATABLE READ", "old");
  ASSERT_EQ(table.Ask("SHOW transaction_isolation", "old"), "repeatable read");
  table.Ask("SELECT FROM items LIMIT 1", "old");
  table.Ask(table.Insertion(1500));
  EXPECT_GT(table.Settle().leaves.size(), leaves + 8);
  table.Ask("UPDATE items SET v = v + '[0,0.01,0]'; DELETE FROM items WHERE id % 3 = 0", "old");
  table.Search(0, "old");
  table.Ask("COMMIT", "old");
  EXPECT_EQ(table.Problems(), "");
}

TEST(VectorSearchTest, StepsGoAroundAnOpenWriterAndGiveWayToASearchThatLocks) {
  GrowingVectors table;
  table.Ask(table.Insertion(1100));
  table.Ask("BEGIN; DELETE FROM items WHERE id IN (5, 700)", "open");
  EXPECT_GT(table.Settle().leaves.size(), 6);
  table.Ask("COMMIT", "open");
  const size_t version = table.Settle().next_number;
  table.Ask(table.Insertion(300));
  table.Ask("BEGIN; SELECT FROM items ORDER BY v <-> '[1,1,1]' LIMIT 1 FOR SHARE", "open");
  EXPECT_EQ(table.Settle().next_number, version);
  table.Ask("COMMIT", "open");
  EXPECT_GT(table.Settle().next_number, version);
  EXPECT_EQ(table.Problems(), "");
}

TEST(VectorSearchTest, AnOpenSearchStopsNeitherInsertsNorSteps) {
  GrowingVectors table;
  table.Ask(table.Insertion(1100));
  const size_t version = table.Settle().next_number;
  table.Ask("BEGIN; INSERT INTO items VALUES (0, '[1,1,1]')", "open");
  EXPECT_EQ(table.Ask("SELECT id FROM items ORDER BY v <-> '[1,1,1]' LIMIT 1", "open"), "0");
  table.Ask("SELECT FROM items ORDER BY v <-> '[0,0,0]' LIMIT 1", "open");
  EXPECT_FALSE(table.Waits(table.Insertion(300)));
  EXPECT_GT(table.Settle().next_number, version);
  table.Ask("COMMIT", "open");
  EXPECT_EQ(table.Problems(), "");
}

TEST(VectorSearchTest, SmallPartitionsAreLockedOnlyIfTheWholeSearchEndsBelowItsLimit) {
  GrowingVectors table;
  table.Ask("CREATE TABLE parts (id int PRIMARY KEY, v vector(3)) PARTITION BY RANGE (id)");
  for (int part = 0; part < 4; ++part) {
    table.Ask(
        absl::Substitute("CREATE TABLE part$0 PARTITION OF parts FOR VALUES FROM ($1) TO ($2)",
                         part, 100 * part, 100 * (part + 1)));
  }
  // The first and the last partition are empty, and the others have fewer rows than the LIMIT.
  table.Ask(
      "CREATE INDEX ON parts USING hnsw (v vector_l2_ops);"
      "INSERT INTO parts SELECT i, ARRAY[i, 0, 0] FROM generate_series(197, 202) i; ANALYZE parts");
  const std::string search = "BEGIN; SELECT id FROM parts ORDER BY v <-> '[0,0,0]' LIMIT ";
  const auto inserts_that_wait = [&table] {
    int waiting = 0;
    for (int id = 50; id < 400; id += 100) {
      waiting += table.Waits(absl::Substitute(
          "INSERT INTO parts VALUES ($0, '[900,0,0]'); DELETE FROM parts WHERE id = $0", id));
    }
    return waiting;
  };
  const std::string keep_locks = "; INSERT INTO items VALUES (1, '[1,1,1]')";
  EXPECT_EQ(table.Ask(search + "5" + keep_locks, "open"), "197 198 199 200 201");
  EXPECT_EQ(inserts_that_wait(), 0);
  table.Ask("ROLLBACK", "open");
  EXPECT_EQ(table.Ask(search + "7" + keep_locks, "open"), "197 198 199 200 201 202");
  EXPECT_EQ(inserts_that_wait(), 4);
  table.Ask("ROLLBACK", "open");
  EXPECT_EQ(table.Problems(), "");
}

TEST(VectorSearchTest, AScanOfSeveralLeavesSeesTheOwnWritesInEach) {
  GrowingVectors table;
  table.Ask(table.Insertion(1500));
  ASSERT_GT(table.Settle().leaves.size(), 3);
  for (const char* level : {"SERIALIZABLE", "REPEATABLE READ"}) {
    table.Ask(absl::StrCat("BEGIN ISOLATION LEVEL ", level), "1");
    table.Ask("UPDATE items SET v = v + '[0,0.02,0]' WHERE id % 6 = 0", "1");
    table.Ask("DELETE FROM items WHERE id % 10 = 4", "1");
    for (int search = 0; search < 5; ++search) table.Search(0, "1");
    table.Ask("EXPLAIN ANALYZE SELECT FROM items ORDER BY v <-> '[1,1,1]' LIMIT 9; ROLLBACK", "1");
  }
  EXPECT_EQ(table.Problems(), "");
}

TEST(VectorSearchTest, AnOpenSearchKeepsItsResultTrue) {
  tests::WalkSeeds(1, [](uint64_t seed) -> std::string {
    GrowingVectors table(seed);
    table.Ask(table.Insertion(1100));
    table.Settle();
    const std::string found =
        table.Ask("BEGIN; SELECT id FROM items ORDER BY v <-> '[0,0,0]' LIMIT 1", "open");
    if (!table.Waits("DELETE FROM items WHERE id = " + found))
      return "SC-VECTORS: a row that a search has returned is not locked";
    const std::string search =
        "SELECT id FROM items WHERE id % 5000 NOT BETWEEN 2 AND 4999 ORDER BY v <-> '[0,0,0]' "
        "LIMIT 2";
    if (!absl::StrContains(table.Ask("EXPLAIN " + search), "Nearest By")) return "no index is used";
    if (table.Ask(search, "open") != "1") return "the search finds other rows";
    if (!table.Waits("INSERT INTO items VALUES (5000, '[9,9,9]')"))
      return "SC-VECTORS: a search has found too few rows, and another can be added";
    table.Ask("COMMIT", "open");
    return table.Problems();
  });
}

TEST(VectorSearchTest, EqualVectorsComeToRestAndEmptyLeavesDisappear) {
  GrowingVectors table;
  table.Ask("INSERT INTO items SELECT i, '[1,2,3]' FROM generate_series(1, 1500) i");
  const GrownLeaves full = table.Settle();
  EXPECT_GE(full.leaves.size(), 10);
  EXPECT_EQ(table.Settle().next_number, full.next_number);
  table.Ask("DELETE FROM items WHERE id % 50 > 0");
  EXPECT_LE(table.Settle().leaves.size(), 3);
  EXPECT_EQ(table.Problems(), "");
}

TEST(VectorSearchTest, ASessionDoesNotOverruleItsDatabase) {
  GrowingVectors table;
  table.Ask("ALTER DATABASE isochron SET isochron.rebalance_vectors = off");
  table.Ask("SET isochron.rebalance_vectors = on;" + table.Insertion(1100));
  EXPECT_TRUE(table.Settle().leaves.empty());
  table.Ask("ALTER DATABASE isochron RESET isochron.rebalance_vectors");
  EXPECT_FALSE(table.Settle().leaves.empty());
  EXPECT_EQ(table.Problems(), "");
}

}  // namespace
}  // namespace sql
