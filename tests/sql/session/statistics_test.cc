// Plans from statistics. The tests count the rows that EXPLAIN ANALYZE reports as read.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/substitute.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "tests/sql/session/sql_cluster.h"

namespace sql {
namespace {

// Counts exactly, through the gateway of the node that asks.
class ScanningCounter final : public RowCounter {
 public:
  runtime::Task<absl::StatusOr<std::vector<uint64_t>>> Count(
      std::vector<txn::KeyRange> ranges) override {
    int node = 1;
    while (&cluster->cluster().world(node).loop(0) != &runtime::Executor::Current()) ++node;
    const std::unique_ptr<txn::ReadOnly> reads =
        cluster->cluster().gateway(node)->BeginReadOnly({});
    std::vector<uint64_t> counts;
    for (std::optional<txn::KeyRange> rest : ranges) {
      for (counts.push_back(0); rest;) {
        CO_ASSIGN_OR_RETURN(txn::ScanPage page, co_await reads->Scan({.range = *rest}));
        counts.back() += page.rows.size() * percent / 100;
        rest = std::move(page.rest);
      }
    }
    for (const uint64_t count : counts) largest = std::max(largest, count);
    co_return counts;
  }

  SqlCluster* cluster = nullptr;
  uint64_t percent = 100;  // Any other value makes the counts wrong, as estimates are.
  uint64_t largest = 0;    // The largest count so far.
};

class StatisticsTest : public testing::Test {
 protected:
  StatisticsTest() { counter_.cluster = &cluster_; }

  std::string Run(const std::string& text, const std::string& client = "a") {
    Client& ran = cluster_.Run(client, text);
    EXPECT_EQ(ran.status(), absl::OkStatus()) << text;
    return absl::StrJoin(ran.TakeRows(), "\n");
  }
  // Expects the result, and that the query reads no more rows and index entries than `rows_max`.
  void ExpectReads(const std::string& query, const std::string& result, int rows_max) {
    const std::string plan = Run("EXPLAIN ANALYZE " + query);
    const std::string label = "Rows Read: ";
    int read = 0;
    for (size_t at = plan.find(label); at != std::string::npos; at = plan.find(label, at + 1))
      read += std::stoi(plan.substr(at + label.size()));
    EXPECT_GT(read, 0) << query << "\n" << plan;
    EXPECT_LE(read, rows_max) << query << "\n" << plan;
    EXPECT_EQ(Run(query), result) << query;
  }
  // Nearly all 3,000 orders are 'done' and of shop 1. Each of 1,000 customers has three.
  void LoadShop() {
    Run(R"(CREATE TABLE customers (id int PRIMARY KEY, country text);
      CREATE TABLE orders (id int PRIMARY KEY, shop int, status text, customer int, at int, coupon text);
      CREATE INDEX ON customers (country); CREATE INDEX ON orders (shop);
      CREATE INDEX ON orders (status); CREATE INDEX ON orders (customer);
      CREATE INDEX ON orders (at, id); CREATE INDEX ON orders (coupon))");
    Run(R"(INSERT INTO customers SELECT n, CASE WHEN n <= 2 THEN 'IS' ELSE 'US' END
        FROM generate_series(1, 1000) n)");
    // This cluster cannot stage a transaction with all orders.
    for (const int first : {1, 1501}) {
      Run(absl::Substitute(R"(INSERT INTO orders SELECT n, 1,
          CASE WHEN n % 700 = 0 THEN 'new' ELSE 'done' END, n % 1000 + 1, 10 * n,
          CASE WHEN n % 100 = 0 THEN 'C' || n END FROM generate_series($0, $1) n)",
                           first, first + 1499));
    }
  }
  void LoadNumbers() {
    Run("CREATE TABLE t (id int PRIMARY KEY, kind text, secret int)");
    Run("INSERT INTO t SELECT n, CASE WHEN n % 4 > 0 THEN 'x' END, n FROM generate_series(1, 1200) "
        "n");
  }

  ScanningCounter counter_;
  SqlCluster cluster_{1, {}, &counter_};
};

TEST_F(StatisticsTest, EverydayQueriesReadFewRowsWithoutAnalyze) {
  LoadShop();
  const std::string count = "SELECT count(*) FROM orders o ";
  ExpectReads(count + "WHERE status = 'done' AND customer = 42", "3", 6);
  ExpectReads(count + "WHERE status IN ('done', 'new') AND customer IN (5, 6, 7)", "9", 18);
  ExpectReads(count + "WHERE status = 'done' AND at BETWEEN 1000 AND 1090", "10", 20);
  ExpectReads(count + "WHERE status = 'done' AND at > 29980", "2", 4);
  ExpectReads(count + "WHERE customer = 42 OR coupon = 'C400' OR id = 41", "4", 10);
  ExpectReads(count + "WHERE shop = 1 AND coupon IS NOT NULL", "30", 60);
  ExpectReads(count + "WHERE shop = 1 AND (status IS NULL OR id = 7)", "1", 2);
  ExpectReads("SELECT id FROM orders WHERE status = 'done' ORDER BY at DESC LIMIT 2", "3000\n2999",
              4);
  ExpectReads(
      "SELECT id FROM orders WHERE shop = 1 AND (at, id) < (20000, 2000) "
      "ORDER BY at DESC, id DESC LIMIT 2",
      "1999\n1998", 10);
  ExpectReads("SELECT min(at), max(at), max(id), max(coupon) FROM orders", "10|30000|3000|C900", 4);
}

TEST_F(StatisticsTest, JoinsReadFewRowsWithoutAnalyze) {
  LoadShop();
  const std::string count = "SELECT count(*) FROM orders o ";
  ExpectReads(
      "SELECT count(*) FROM customers c WHERE country = 'IS' AND NOT EXISTS "
      "(SELECT FROM orders WHERE customer = c.id AND status = 'done')",
      "0", 14);
  ExpectReads(count + "JOIN customers c ON c.id = customer WHERE status = 'new' AND country = 'US'",
              "4", 12);
  ExpectReads(
      "SELECT o.id FROM customers c, LATERAL (SELECT id FROM orders WHERE customer = c.id "
      "ORDER BY at DESC LIMIT 1) o WHERE country = 'IS' ORDER BY 1",
      "2001\n3000", 14);
  for (const char* join : {"JOIN", "LEFT JOIN"}) {
    ExpectReads(absl::StrCat("SELECT n FROM customers c ", join,
                             " (SELECT customer, count(*) n FROM orders GROUP BY 1) s ON "
                             "s.customer = c.id WHERE c.id = 42"),
                "3", 4);
  }
  ExpectReads(count +
                  "LEFT JOIN orders next ON next.id = o.id + 1 "
                  "JOIN customers c ON c.id = o.customer WHERE country = 'IS'",
              "6", 14);

  ExpectReads(
      count +
          "JOIN orders a ON a.id = o.id JOIN orders b ON b.customer = a.id WHERE b.coupon = 'C100'",
      "1", 4);
  Run("CREATE INDEX ON orders (status, id)");
  ExpectReads(
      "SELECT id FROM orders WHERE (status, id) > ('done', 2500) ORDER BY status, id LIMIT 2",
      "2501\n2502", 4);
  ExpectReads(
      "SELECT n FROM (VALUES (1), (1), (2)) v (n) WHERE EXISTS (SELECT FROM orders WHERE shop = n "
      "AND at > 50)",
      "1\n1", 20);
}

TEST_F(StatisticsTest, ASubqueryOnTheOutermostRowDoesNotRunForEachInnerRow) {
  LoadShop();
  const std::string outer = "SELECT count(*) FROM customers c WHERE country = 'IS' AND ";
  const std::string inner = " FROM orders o WHERE o.shop = c.id AND ";
  const std::string none = "NOT EXISTS (SELECT FROM orders WHERE customer = c.id)";
  ExpectReads(outer + "EXISTS (SELECT" + inner + none + ")", "0", 20);
  // This reads the 3,000 orders of shop 1 once.
  ExpectReads(outer + "NOT EXISTS (SELECT" + inner + none + ")", "2", 3020);
  // This scans them for the first customer, and once more to fill the hash table for the others.
  ExpectReads(outer + "0 = (SELECT count(*)" + inner + none + ")", "2", 6020);
}

TEST_F(StatisticsTest, AStatementHasPlansForRareAndForCommonValues) {
  LoadShop();
  Run("PREPARE newest AS SELECT id FROM orders WHERE status = $1 ORDER BY at DESC LIMIT 1");
  EXPECT_EQ(Run("EXECUTE newest('done')"), "3000");
  EXPECT_EQ(Run("EXECUTE newest('new')"), "2800");
  const auto plan_for = [this](const char* status) {
    const auto catalog = **cluster_.cluster().Await(1, cluster_.database(1)->NewestCatalog());
    LoopShared& database = cluster_.database(1)->core();
    const Row parameters = {Datum(status)};
    return *(*database.statements().Parse(
                 "SELECT id FROM orders WHERE status = $1 ORDER BY at DESC LIMIT 1"))
                ->front()
                ->Plan(catalog, {}, &database.sizes(), Isolation::kSerializable,
                       {.parameters = &parameters});
  };
  const PlannedPtr common = plan_for("done");
  const PlannedPtr rare = plan_for("new");
  EXPECT_NE(common, rare);
  EXPECT_EQ(plan_for("done"), common);
  EXPECT_EQ(plan_for("lost"), rare);
}

TEST_F(StatisticsTest, ALoadThroughAPartitionedTableReachesItsPartitions) {
  Run(R"(CREATE TABLE p (id int PRIMARY KEY, state text, owner int) PARTITION BY RANGE (id);
      CREATE TABLE low PARTITION OF p FOR VALUES FROM (0) TO (1500);
      CREATE TABLE high PARTITION OF p DEFAULT;
      CREATE INDEX ON p (state); CREATE INDEX ON p (owner))");
  const std::string query = "SELECT count(*) FROM p WHERE state = 'done' AND owner = 7";
  EXPECT_EQ(Run(query), "0");
  Run("INSERT INTO p SELECT n, 'done', n % 1000 FROM generate_series(1, 2000) n");
  ExpectReads(query, "2", 4);
}

TEST_F(StatisticsTest, ALookupJoinGivesWayToAHashJoin) {
  LoadNumbers();
  // The planner expects 100 rows of a function, and few of them to pass the filter.
  const std::string query =
      "SELECT count(*), count(secret), sum(secret) FROM generate_series(1, 5000) n "
      "LEFT JOIN t ON id = n % 1500 WHERE n + 0 = n";
  const std::string plan = Run("EXPLAIN ANALYZE " + query);
  EXPECT_THAT(plan, testing::HasSubstr("After 1000 lookups: Hash of"));
  EXPECT_THAT(Run("EXPLAIN " + query), testing::Not(testing::HasSubstr("Hash")));
  EXPECT_EQ(Run(query), "5000|4100|2287050");
}

TEST_F(StatisticsTest, ExplainAnalyzeCountsWhatTheShardsDrop) {
  LoadNumbers();
  Run("ANALYZE t");
  EXPECT_THAT(
      Run("EXPLAIN (ANALYZE, TIMING off) SELECT count(*) FROM t WHERE kind IS NULL"),
      testing::AllOf(testing::HasSubstr("Seq Scan on t  (rows=300) (actual rows=300 loops=1)"),
                     testing::HasSubstr("Rows Removed by Filter: 900"),
                     testing::HasSubstr("Rows Read: 1200"), testing::HasSubstr("Shards: 1"),
                     testing::HasSubstr("Round Trips: 2")));
}

TEST_F(StatisticsTest, AreSharedAndRefreshThemselves) {
  using namespace std::chrono_literals;
  LoadNumbers();
  cluster_.cluster().RunFor(1s);
  const std::string kinds =
      "SELECT null_frac, n_distinct, most_common_vals, most_common_freqs FROM pg_stats "
      "WHERE tablename = 't' AND attname = 'kind'";
  cluster_.client("far", 2);
  EXPECT_EQ(Run(kinds, "far"), "0.25|1|{x}|{0.75}");
  Run("UPDATE t SET kind = 'y' WHERE id <= 900");
  for (int i = 0; i < 4; ++i) {
    cluster_.cluster().RunFor(5s);
    Run("SELECT FROM t WHERE id = 1");
  }
  EXPECT_EQ(Run(kinds, "far"), "0.0625|2|{y,x}|{0.75,0.1875}");
  Run("ALTER TABLE t ALTER kind TYPE int USING length(kind)");
  EXPECT_THAT(Run(kinds, "far"), testing::Not(testing::HasSubstr("y")));
}

TEST_F(StatisticsTest, AFailedGatheringHoldsUpNoOtherTable) {
  using namespace std::chrono_literals;
  txn::TransactionCluster& nodes = cluster_.cluster();
  const auto delay_scans = [&nodes](runtime::Duration delay) {
    for (int node = 1; node <= 3; ++node) nodes.program(node)->client_work().delay = delay;
  };
  // Node 4 has no replica, so its scans can time out.
  cluster_.client("a", 4);
  LoadNumbers();
  nodes.RunFor(1s);
  Run("CREATE TABLE stuck (id int PRIMARY KEY, kind text)");
  Run("INSERT INTO stuck SELECT n, 'z' FROM generate_series(1, 1300) n");
  // The keeper counts the new table, and then waits in vain for a sample of it.
  ASSERT_TRUE(nodes.RunUntil([this] { return counter_.largest == 1300; }));
  delay_scans(20s);
  nodes.RunFor(15s);
  delay_scans(0s);
  const std::string kinds =
      "SELECT tablename, most_common_vals FROM pg_stats WHERE attname = 'kind'";
  ASSERT_EQ(Run(kinds), "t|{x}");

  Run("UPDATE t SET kind = 'y' WHERE id <= 900");
  for (int i = 0; i < 6; ++i) {
    nodes.RunFor(5s);
    Run("SELECT FROM t WHERE id = 1");
  }
  EXPECT_EQ(Run(kinds), "t|{y,x}");
}

TEST_F(StatisticsTest, AnInexactCountMakesNoOtherNodeGatherThemAgain) {
  using namespace std::chrono_literals;
  counter_.percent = 170;
  LoadNumbers();
  cluster_.cluster().RunFor(1s);
  // This changes too few rows for new statistics, but would show in them.
  Run("UPDATE t SET kind = 'y' WHERE id <= 100");
  cluster_.client("far", 2);
  for (int i = 0; i < 4; ++i) {
    Run("SELECT FROM t WHERE id = 1", "far");
    cluster_.cluster().RunFor(5s);
  }
  EXPECT_EQ(Run("SELECT most_common_vals FROM pg_stats WHERE attname = 'kind'", "far"), "{x}");
}

TEST_F(StatisticsTest, AnalyzeSeesOwnWritesAndWaitsForNobody) {
  Run("CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1), (2), (3); ANALYZE t");
  const std::string bounds = "SELECT n_distinct, histogram_bounds, correlation FROM pg_stats";
  EXPECT_EQ(Run(bounds), "-1|{1,2,3}|1");
  const auto version = [this] {
    return (**cluster_.cluster().Await(1, cluster_.database(1)->NewestCatalog()))->version();
  };
  const uint64_t before = version();
  Run("BEGIN; DELETE FROM t WHERE id < 3", "writer");
  Run("ANALYZE");
  Run("COMMIT", "writer");
  EXPECT_EQ(Run(bounds), "-1|{1,2,3}|1");
  EXPECT_EQ(version(), before);
}

}  // namespace
}  // namespace sql
