// Queries give the same results on rows in LevelDB and in row files, with and without the shards'
// programs, and at a node that has no replica.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/levels/cluster_level.h"
#include "sql/engine/rows/sql_cutter.h"
#include "tests/sql/session/sql_cluster.h"

namespace sql {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;
using namespace std::chrono_literals;

constexpr const char* kFileQueries[] = {
    "SELECT count(*), sum(a), sum(price * (1 - price)), max(note) FROM sales",
    "SELECT count(*), sum(a) FROM sales WHERE day BETWEEN 14 AND 16 AND note LIKE 'n1%'",
    "SELECT flag, count(*), avg(price) FROM sales GROUP BY flag ORDER BY flag",
    "SELECT count(*) FROM sales WHERE md5(note) < '8'",
    "SELECT md5(string_agg(id || flag || note, '')) FROM sales WHERE a < 20",
    "SELECT id FROM sales ORDER BY price DESC, id LIMIT 5",
    "SELECT kind, sum(price) FROM sales JOIN items ON a = item GROUP BY kind ORDER BY kind",
};

class FileScans : public testing::Test {
 protected:
  FileScans() : cluster_(1, Options()) {
    // A store makes files only once it knows the level.
    for (uint32_t node = 1; node <= txn::TransactionCluster::kNodes; ++node)
      cluster_.cluster().universe().node(runtime::NodeId(node)).level().Set(runtime::Level::k4);
    Run(R"(CREATE TABLE sales (id int PRIMARY KEY, day int, a int, price numeric(8, 2),
             flag char(2), note text);
           CREATE TABLE items (item int PRIMARY KEY, kind text))");
    Run(R"(INSERT INTO sales SELECT k, k / 100, nullif(k * 7 % 50, 9), k % 977 / 4.0,
             chr(97 + k % 3), 'n' || k % 300 FROM generate_series(1, 2400) k;
           INSERT INTO items SELECT k, 'k' || k % 4 FROM generate_series(1, 30) k)");
    Run("ANALYZE");
  }

  static txn::TransactionClusterOptions Options() {
    txn::TransactionClusterOptions options;
    options.host.store.files = {.cutter = &SqlCutter(),
                                .block_rows = 200,
                                .folds = true,
                                .cold_after = 20s,
                                .fold_bytes_min = 10'000};
    return options;
  }

  std::string Run(const std::string& text, int node = 1) {
    const std::string name = absl::StrCat("at ", node);
    cluster_.client(name, node);
    Client& client = cluster_.Run(name, text);
    EXPECT_TRUE(client.status().ok()) << text << ": " << client.status();
    return absl::StrJoin(client.TakeRows(), "\n");
  }
  std::vector<std::string> Results(int node = 1) {
    std::vector<std::string> results;
    for (const char* const query : kFileQueries) results.push_back(Run(query, node));
    return results;
  }
  std::vector<std::string> ResultsWithoutSums() {
    Run("SET isochron.disabled_rewrites = 'at_shards'");
    std::vector<std::string> results = Results();
    Run("RESET isochron.disabled_rewrites");
    return results;
  }

  SqlCluster cluster_;
};

TEST_F(FileScans, GiveTheResultsOfRowsInLevelDb) {
  const std::string explain = absl::StrCat("EXPLAIN ANALYZE ", kFileQueries[1]);
  const std::vector<std::string> expected = ResultsWithoutSums();
  EXPECT_THAT(Run(explain), Not(HasSubstr("Blocks Skipped")));
  EXPECT_THAT(Run(absl::StrCat("EXPLAIN ", kFileQueries[6])), HasSubstr("joins, partial sums"));
  cluster_.cluster().RunFor(60s);
  EXPECT_THAT(Run(explain, 4), HasSubstr("Blocks Skipped"));
  EXPECT_EQ(Results(), expected);
  EXPECT_EQ(Results(4), expected);

  // The transaction's own writes count, and then override rows of the files.
  Run("BEGIN");
  EXPECT_EQ(Results(), expected);
  Run(R"(UPDATE sales SET day = 15, price = price + 200, note = 'n1' WHERE id % 97 = 0;
         DELETE FROM sales WHERE id BETWEEN 1450 AND 1460)");
  const std::vector<std::string> changed = Results();
  for (size_t i = 0; i < changed.size(); ++i) EXPECT_NE(changed[i], expected[i]) << i;
  Run("COMMIT");
  EXPECT_EQ(Results(4), changed);
  EXPECT_EQ(ResultsWithoutSums(), changed);
  EXPECT_THAT(Run(explain, 4), HasSubstr("Blocks Skipped"));
}

TEST_F(FileScans, KeepTheXminOfRows) {
  const std::string query = "SELECT xmin FROM sales WHERE id < 4";
  const std::string tag = Run("UPDATE sales SET a = 1 WHERE id = 2 RETURNING xmin");
  Run("UPDATE sales SET a = 1 WHERE id = 3");
  const std::string before = Run(query);
  EXPECT_THAT(before, HasSubstr(tag));
  cluster_.cluster().RunFor(60s);
  EXPECT_THAT(Run(absl::StrCat("EXPLAIN ANALYZE ", kFileQueries[1]), 4),
              HasSubstr("Blocks Skipped"));
  EXPECT_EQ(Run(query, 4), before);
}

TEST_F(FileScans, SumEachPartitionAtItsShards) {
  Run(R"(CREATE TABLE halves (LIKE sales) PARTITION BY RANGE (id);
         CREATE TABLE low PARTITION OF halves FOR VALUES FROM (1) TO (1101);
         CREATE TABLE high PARTITION OF halves DEFAULT)");
  Run("INSERT INTO halves TABLE sales");
  Run("ANALYZE");
  const std::string sums = "SELECT count(*), sum(a), max(note) FROM ";
  EXPECT_EQ(Run(sums + "halves", 4), Run(sums + "sales"));
  const std::string plan = Run("EXPLAIN ANALYZE " + sums + "halves");
  for (const char* const part :
       {"At Shards: partial sums", "actual rows=2400 ", "actual rows=1100 ", "actual rows=1300 "}) {
    EXPECT_THAT(plan, HasSubstr(part));
  }
}

// Beside the transaction's own writes, the gateway runs the program. It ends these pages early.
TEST_F(FileScans, JoinManyMatchesBesideOwnWrites) {
  Run(R"(CREATE TABLE labels (id int PRIMARY KEY, day int, label text);
         INSERT INTO labels SELECT k, 0, k || repeat('l', 100) FROM generate_series(1, 60) k)");
  Run("ANALYZE");
  const std::string query =
      "SELECT count(*) FROM (SELECT s.id, label, count(*) FROM sales s "
      "JOIN labels l ON s.day / 100 = l.day GROUP BY 1, 2) g";
  EXPECT_THAT(Run("EXPLAIN " + query), HasSubstr("joins, partial sums"));
  Run("BEGIN");
  Run("DELETE FROM sales WHERE id = 2400");
  EXPECT_EQ(Run(query), absl::StrCat(2399 * 60));
}

}  // namespace
}  // namespace sql
