// Counts what increments and change streams cost: the comparisons of stored keys, and round trips.
#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "storage/store/guards/key_order.h"
#include "tests/simulation/zoned_cluster.h"

namespace simulation {
namespace {

using namespace std::chrono_literals;

void MustSucceed(ZonedCluster* cluster, const std::string& text) {
  EXPECT_EQ(cluster->Run(1, {text}).status, absl::OkStatus()) << text;
}

void AwaitTruth(ZonedCluster* cluster, const std::string& text) {
  for (int tries = 0; tries < 60 && cluster->Ask(1, text) != "t"; ++tries)
    cluster->universe().RunFor(2s);
  EXPECT_EQ(cluster->Ask(1, text), "t") << text;
}

// Returns the work of all nodes during an increment. A row cache would hide some of it.
uint64_t CostOfIncrement(ZonedCluster* cluster) {
  const uint64_t before = storage::KeyComparisons();
  MustSucceed(cluster, "SELECT isochron.backup('/b', incremental => true)");
  return storage::KeyComparisons() - before;
}

TEST(ChangeCosts, AnIncrementCostsTheSameAtTenTimesTheData) {
  ZonedCluster cluster(1ms, {}, /*caches_rows=*/false);
  MustSucceed(&cluster, "CREATE TABLE t (id int PRIMARY KEY, n int)");
  MustSucceed(&cluster, "INSERT INTO t SELECT generate_series(1, 3000), 0");
  CostOfIncrement(&cluster);
  CostOfIncrement(&cluster);
  const uint64_t small = CostOfIncrement(&cluster);
  EXPECT_LT(small, 3000U);  // A pass over the rows takes at least one comparison for each.

  MustSucceed(&cluster, "INSERT INTO t SELECT generate_series(3001, 30000), 0");
  // The journal's entry for the load ends at the next checkpoint.
  cluster.universe().RunFor(5s);
  CostOfIncrement(&cluster);
  EXPECT_LT(CostOfIncrement(&cluster), 2 * small);

  // A few changes, and then all nodes lose their memory.
  MustSucceed(&cluster, "UPDATE t SET n = 1 WHERE id IN (5, 15000, 29000)");
  MustSucceed(&cluster, "DELETE FROM t WHERE id = 77");
  cluster.universe().RunFor(2s);
  cluster.RestartAll();
  cluster.universe().RunFor(90s);
  EXPECT_LT(CostOfIncrement(&cluster), 2 * small);

  // The changes precede a merge, in the shard that ends.
  MustSucceed(&cluster, "SELECT isochron.split_at('t', 100)");
  MustSucceed(&cluster, "UPDATE t SET n = 2 WHERE id IN (5, 15000, 29000)");
  ASSERT_EQ(cluster.CountShards({"t"}), 2);
  MustSucceed(&cluster, "SELECT isochron.merge_at('t', 100)");
  cluster.universe().RunFor(5s);
  EXPECT_LT(CostOfIncrement(&cluster), 2 * small);

  // No increment has read all rows, and yet the chain's checksum is theirs.
  const std::string verified = cluster.Ask(1, "SELECT isochron.verify_backup('/b')");
  EXPECT_NE(verified.find("matches"), std::string::npos) << verified;
}

TEST(ChangeCosts, AnIncrementSkipsTheIdleTablesBehindABusyOne) {
  ZonedCluster cluster(1ms, {}, /*caches_rows=*/false);
  for (int i = 0; i < 18; ++i) {
    MustSucceed(&cluster, absl::StrCat("CREATE TABLE t", i, " (id int PRIMARY KEY)"));
  }
  ASSERT_EQ(cluster.CountShards({"t0", "t12", "t17"}), 1);
  CostOfIncrement(&cluster);
  MustSucceed(&cluster,
              "INSERT INTO t0 SELECT generate_series(1, 300); INSERT INTO t12 VALUES (1)");
  CostOfIncrement(&cluster);
  // The job counts the ranges that it reads.
  EXPECT_EQ(cluster.Ask(1,
                        "SELECT total FROM isochron.jobs WHERE kind = 'backup' "
                        "ORDER BY id DESC LIMIT 1"),
            "2");
  const std::string verified = cluster.Ask(1, "SELECT isochron.verify_backup('/b')");
  EXPECT_NE(verified.find("301 rows"), std::string::npos) << verified;
}

TEST(ChangeCosts, AStreamAsksAHundredFarShardsInOneTrip) {
  ZonedCluster cluster(80ms, {"us", "us", "us", "eu", "eu", "eu"});
  AwaitTruth(&cluster, "SELECT count(region) = 6 FROM isochron.nodes");
  MustSucceed(&cluster, "SELECT isochron.create_placement('us', regions => 'us')");
  MustSucceed(&cluster, "SELECT isochron.create_placement('eu', regions => 'eu')");
  MustSucceed(&cluster, "CREATE TABLE far (id int PRIMARY KEY) WITH (placement = 'eu')");
  AwaitTruth(&cluster, "SELECT bool_and(met) FROM isochron.named_placements");
  MustSucceed(&cluster, "SELECT pg_create_logical_replication_slot('s', 'test_decoding')");
  // Returns the trips for a window that has `rows` changes. The first windows find the leaders.
  const auto trips = [&cluster](int rows) {
    ZonedCluster::Answer answer;
    for (int run = 0; run < 3; ++run) {
      answer = cluster.Run(1, {"SELECT count(*) FROM pg_logical_slot_peek_changes('s', NULL, NULL) "
                               "WHERE data LIKE 'table%'"});
      EXPECT_EQ(answer.value, absl::StrCat(rows)) << answer.status;
    }
    return cluster.TripsOf(answer);
  };
  const double one = trips(0);
  MustSucceed(&cluster, "SELECT count(isochron.split_at('far', i)) FROM generate_series(1, 99) i");
  cluster.universe().RunFor(2s);
  ASSERT_EQ(cluster.CountShards({"far"}), 100);
  EXPECT_LE(trips(0), one + 2);
  MustSucceed(&cluster, "INSERT INTO far SELECT generate_series(0, 99)");
  EXPECT_LE(trips(100), one + 2);
}

}  // namespace
}  // namespace simulation
