// A table whose indexes have buckets gives the results of its plain twin, and reads little more.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <regex>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "runtime/base/random.h"
#include "runtime/levels/cluster_level.h"
#include "sql/engine/rows/sql_cutter.h"
#include "tests/sql/session/sql_cluster.h"

namespace sql {
namespace {

using ::testing::HasSubstr;
using namespace std::chrono_literals;

// In these texts, @ is the table. Each # is a number below 1,000, and each ~ one below 10.
// All <> of a text are the same direction.
constexpr const char* kTwinQueries[] = {
    "SELECT * FROM @ ORDER BY a <>, b <> LIMIT ~ OFFSET ~",
    "SELECT * FROM @ WHERE a > # ORDER BY a <>, b <> LIMIT #",
    "SELECT * FROM @ WHERE a BETWEEN # AND # AND f % 7 = 0 ORDER BY a <>, b <> LIMIT 1~",
    "SELECT * FROM @ WHERE a = # ORDER BY b <>",
    "SELECT * FROM @ WHERE a IN (#, #, #, #) ORDER BY a <>, b <> LIMIT 1~",
    "SELECT * FROM @ WHERE a IN (#, #, #, #) AND b IN (1, ~, ~) ORDER BY a <>, b <>",
    "SELECT * FROM @ WHERE a = ANY (ARRAY(SELECT generate_series(#, 999, 7))) ORDER BY a <>, b <>",
    "SELECT * FROM @ WHERE (a, b) > (#, ~) ORDER BY a <>, b <> LIMIT ~",
    "SELECT * FROM @ WHERE a >= # ORDER BY a <>, f, b LIMIT ~",
    "SELECT a, b, c FROM @ WHERE c < # ORDER BY c DESC, a, b LIMIT 2~",
    "SELECT * FROM @ ORDER BY c, a DESC, b DESC LIMIT #",
    "SELECT * FROM @ WHERE c = #.0 OR c IS NULL ORDER BY c DESC, a, b LIMIT 5~",
    "SELECT a, b FROM @ WHERE c = #.000 ORDER BY a <>, b <>",
    "SELECT d, e, f FROM @ WHERE d = 'N~' AND e > # ORDER BY e <> LIMIT ~",
    "SELECT a, b FROM @ WHERE lower(d) >= 'n~' ORDER BY lower(d) <>, a <>, b <> LIMIT #",
    "SELECT * FROM @ WHERE e IN (#, #, #, NULL) ORDER BY e <>",
    "SELECT e FROM @ ORDER BY e <> LIMIT #",
    "SELECT min(a), max(a), min(e), max(e), min(c) = max(c), min(d) FROM @",
    "SELECT max(b) FROM @ WHERE a = #",
    "SELECT count(*), sum(f), sum(a) FROM @ WHERE a < # AND f > #",
    "SELECT count(*), sum(e), sum(b) FROM @ WHERE e > #",
    "SELECT a, sum(f) FROM @ WHERE a > # GROUP BY a ORDER BY a <> LIMIT ~",
    "SELECT DISTINCT ON (a) a, b FROM @ WHERE a < # ORDER BY a <>, b <> LIMIT 1~",
    "SELECT md5(string_agg(a || ' ' || b, ',')) FROM (TABLE @ ORDER BY a <>, b <> OFFSET 0) s",
    "SELECT a, b FROM @ WHERE f = # ORDER BY a <>, b <>",
    "SELECT x.a, x.b, y.b FROM @ x JOIN @ y USING (a) WHERE a > # ORDER BY 1, 2, 3 LIMIT 2~",
    "SELECT x.e, y.e FROM @ x JOIN @ y ON y.e = x.a WHERE x.e > # ORDER BY x.e <> LIMIT 1~",
    ("SELECT k FROM generate_series(#, 1100, 40) k WHERE EXISTS (SELECT FROM @ WHERE a = k) "
     "ORDER BY k"),
    ("SELECT k, s.* FROM generate_series(#, 999, 90) k, LATERAL (SELECT a, b FROM @ WHERE a > k "
     "ORDER BY a <>, b <> LIMIT 2) s ORDER BY 1, 2, 3"),
    "SELECT * FROM @ WHERE a > # AND f % 3 = 0 ORDER BY a <>, b <> LIMIT ~ FOR UPDATE",
    "SELECT * FROM @ WHERE e < # ORDER BY e <> LIMIT ~ FOR SHARE NOWAIT",
    "SELECT * FROM @ ORDER BY a <>, b <> LIMIT ~ FOR UPDATE SKIP LOCKED",
    "INSERT INTO @ VALUES (#, ~, #, 'N~', #, #) RETURNING a",
    ("INSERT INTO @ VALUES (#, ~, #.50, NULL, NULL, #) ON CONFLICT (a, b) DO UPDATE SET f = # "
     "RETURNING *"),
    "INSERT INTO @ VALUES (#, 1~, NULL, 'n~', #, #) ON CONFLICT DO NOTHING RETURNING *",
    "UPDATE @ SET a = #, c = # WHERE e = # RETURNING *",
    "UPDATE @ SET f = f + 1, d = 'N~' WHERE a / 5 = # / 5",
    "UPDATE @ SET e = NULL WHERE e BETWEEN # AND 30",
    "DELETE FROM @ WHERE (a, b) IN (SELECT a, b FROM @ WHERE a > # ORDER BY a, b LIMIT ~)",
};

class BucketTwins : public testing::TestWithParam<uint32_t> {
 protected:
  BucketTwins() : cluster_(GetParam(), Options()), random_(GetParam()) {
    SetLevel(runtime::Level::k4);
    Create("plain", "");
    Create("spread", absl::StrCat("WITH (buckets = ", GetParam(), ")"));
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
  void SetLevel(runtime::Level level) {
    for (uint32_t node = 1; node <= txn::TransactionCluster::kNodes; ++node)
      cluster_.cluster().universe().node(runtime::NodeId(node)).level().Set(level);
  }
  void Create(const std::string& table, const std::string& with) {
    for (const char* const text :
         {R"(CREATE TABLE @ (a int, b int, c numeric, d text, e int UNIQUE $, f int,
               PRIMARY KEY (a, b) $);
             CREATE INDEX ON @ (c DESC) $)",
          R"(INSERT INTO @ SELECT k / 3, k % 3, nullif(k * 37 % 1000, 5), 'N' || k % 10,
               nullif(k * 7 % 3001, k), k * 13 % 1000 FROM generate_series(1, 3000) k)",
          "CREATE INDEX ON @ (d, e) INCLUDE (f) $; CREATE INDEX ON @ (lower(d)) $", "ANALYZE @"}) {
      ASSERT_EQ(Run(absl::StrReplaceAll(text, {{"@", table}, {"$", with}})), "");
    }
  }

  // Returns the rows, or else the error.
  std::string Run(const std::string& text) {
    Client& client = cluster_.Run("main", text);
    const std::string rows = absl::StrJoin(client.TakeRows(), "\n");
    return client.status().ok() ? rows : absl::StrCat("failed: ", client.status().message());
  }
  std::string Draw(absl::string_view pattern) {
    std::string text;
    for (const char c : absl::StrReplaceAll(pattern, {{"<>", random_.Chance(0.5) ? "DESC" : ""}})) {
      if (c == '#' || c == '~') {
        absl::StrAppend(&text, random_.Uniform(0, c == '#' ? 999 : 9));
      } else {
        text.push_back(c);
      }
    }
    return text;
  }
  void CompareAll(bool in_block) {
    for (const char* const pattern : kTwinQueries) {
      const std::string text = Draw(pattern);
      std::vector<std::string> results;
      for (const char* const table : {"plain", "spread"}) {
        if (in_block) Run("SAVEPOINT s");
        const std::string result = Run(absl::StrReplaceAll(text, {{"@", table}}));
        if (in_block) Run(result.starts_with("failed") ? "ROLLBACK TO s" : "RELEASE s");
        results.push_back(absl::StrReplaceAll(result, {{table, "@"}}));
      }
      ASSERT_EQ(results[0], results[1]) << text;
      if (results[0].starts_with("failed")) ASSERT_THAT(results[0], HasSubstr("duplicate key"));
    }
  }
  // Returns the number of entries and rows that the query reads from the store.
  int RowsRead(const std::string& query) {
    const std::string plan = Run("EXPLAIN ANALYZE " + query);
    std::smatch found;
    EXPECT_TRUE(std::regex_search(plan, found, std::regex("Rows Read: (\\d+)"))) << plan;
    return found.empty() ? -1 : std::stoi(found[1]);
  }

  SqlCluster cluster_;
  runtime::Random random_;
};

TEST_P(BucketTwins, GiveTheSameResults) {
  CompareAll(/*in_block=*/false);
  for (const char* const level : {"SERIALIZABLE", "READ COMMITTED"}) {
    ASSERT_EQ(Run(absl::StrCat("BEGIN ISOLATION LEVEL ", level)), "");
    CompareAll(/*in_block=*/true);
    CompareAll(/*in_block=*/true);
    ASSERT_EQ(Run("COMMIT"), "");
  }
  cluster_.cluster().RunFor(60s);
  EXPECT_THAT(Run("EXPLAIN ANALYZE SELECT count(*) FROM spread WHERE f < 0"),
              HasSubstr("Blocks Skipped"));
  CompareAll(/*in_block=*/false);
  EXPECT_EQ(Run("TABLE plain ORDER BY a, b"), Run("TABLE spread ORDER BY a, b"));
}

TEST_P(BucketTwins, ALimitReadsOnePageOfEachBucket) {
  const int buckets = static_cast<int>(GetParam());
  EXPECT_EQ(RowsRead("SELECT * FROM spread ORDER BY a DESC LIMIT 10"), 10 * buckets);
  EXPECT_EQ(RowsRead("SELECT max(a) FROM spread"), buckets);
  // Only the rows of the result are fetched from the table.
  EXPECT_EQ(RowsRead("SELECT * FROM spread WHERE e > 100 ORDER BY e LIMIT 10"),
            (10 * buckets) + 10);
  EXPECT_EQ(RowsRead("SELECT * FROM spread ORDER BY a, b LIMIT 10 FOR UPDATE"), 10);
}

INSTANTIATE_TEST_SUITE_P(Buckets, BucketTwins, testing::Values(2, 7, 64));

TEST(Buckets, WaitForLevel4) {
  SqlCluster cluster;
  for (uint32_t node = 1; node <= txn::TransactionCluster::kNodes; ++node)
    cluster.cluster().universe().node(runtime::NodeId(node)).level().Set(runtime::Level::k3);
  ASSERT_TRUE(cluster.Run("main", "CREATE TABLE t (id int PRIMARY KEY)").status().ok());
  for (const char* const text :
       {"CREATE TABLE u (id int PRIMARY KEY WITH (buckets = 2))",
        "CREATE INDEX ON t (id) WITH (buckets = 2)", "ALTER INDEX t_pkey SET (buckets = 2)"}) {
    EXPECT_THAT(std::string(cluster.Run("main", text).status().message()),
                HasSubstr("an index with buckets"));
  }
}

}  // namespace
}  // namespace sql
