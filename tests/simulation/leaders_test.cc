// Tests on complete simulated nodes that leaders go to their clients and stay there (SH-LEAD).
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "tests/simulation/zoned_cluster.h"

namespace simulation {
namespace {

using namespace std::chrono_literals;

class LeadersTest : public testing::Test {
 protected:
  static constexpr char kShards[] = " FROM isochron.shards WHERE tables LIKE '%tally%'";
  static constexpr char kWrite[] = "UPDATE tally SET n = n + 1";

  // Three shards, with one leader on each node.
  void SetUp() override {
    const std::string create =
        "CREATE TABLE tally (id int PRIMARY KEY, n int) WITH (split_at = '(2), (3)')";
    ASSERT_TRUE(
        cluster_.Run(1, {create, "INSERT INTO tally VALUES (1, 0), (2, 0), (3, 0)"}).status.ok());
    const std::string spread = absl::StrCat("SELECT isochron.transfer_leader(shard, shard % 3 + 1)",
                                            kShards, " AND leader <> shard % 3 + 1");
    ASSERT_TRUE(cluster_.Run(1, {spread}).status.ok());
    cluster_.universe().RunFor(61s);  // A manual transfer lasts for a minute.
    ASSERT_GT(Leaders().size(), 1u);
  }

  // Runs `texts` about ten times a second, at each of the nodes in turn.
  void Load(const std::vector<int>& nodes, const std::vector<std::string>& texts, size_t seconds) {
    for (size_t i = 0; i < 10 * seconds; ++i) {
      const ZonedCluster::Answer answer = cluster_.Run(nodes[i % nodes.size()], texts);
      ASSERT_TRUE(answer.status.ok()) << answer.status;
      if (answer.took < 100ms) cluster_.universe().RunFor(100ms - answer.took);
    }
  }
  // The numbers of the nodes that lead the table's shards, such as "13".
  std::string Leaders() {
    return cluster_.Ask(1, absl::StrCat("SELECT string_agg(leader::text, '' ORDER BY leader) FROM "
                                        "(SELECT DISTINCT leader",
                                        kShards, ") s"));
  }
  // Expects no order for the table's shards while the load goes on.
  void ExpectRest(const std::vector<int>& nodes, const std::vector<std::string>& texts) {
    const std::string count = absl::StrCat(
        "SELECT count(*) FROM isochron.operations WHERE shard IN (SELECT shard", kShards, ")");
    const ZonedCluster::Answer before = cluster_.Run(1, {count});
    ASSERT_TRUE(before.status.ok()) << before.status;
    Load(nodes, texts, 25);
    EXPECT_EQ(cluster_.Ask(1, count), before.value);
  }

  ZonedCluster cluster_{1ms};
};

TEST_F(LeadersTest, TheyFollowWritersAndStrongReadersButNotStaleReaders) {
  Load({2}, {kWrite}, 4);
  EXPECT_EQ(Leaders(), "2");
  ExpectRest({2}, {kWrite});
  Load({3}, {"SELECT * FROM tally"}, 10);
  EXPECT_EQ(Leaders(), "3");
  ExpectRest({1}, {"SET isochron.read_staleness = '5s'", "SELECT * FROM tally"});
}

TEST_F(LeadersTest, TheyGatherForClientsAtAllNodes) {
  Load({1, 2, 3}, {kWrite}, 10);
  EXPECT_EQ(Leaders().size(), 1u);
  ExpectRest({1, 2, 3}, {kWrite});
}

TEST_F(LeadersTest, SomeLeaveABusyNodeAndReturnWhenItIsRelieved) {
  Load({2}, {kWrite}, 4);
  ASSERT_EQ(Leaders(), "2");
  cluster_.world(2).SetItemCost(10ms);
  Load({2}, {kWrite}, 25);
  EXPECT_GT(Leaders().size(), 1u);
  ExpectRest({2}, {kWrite});
  cluster_.world(2).SetItemCost(1us);
  Load({2}, {kWrite}, 13);
  EXPECT_EQ(Leaders(), "2");
}

TEST_F(LeadersTest, AManualTransferLastsForAMinute) {
  Load({2}, {kWrite}, 4);
  ASSERT_TRUE(cluster_.Run(1, {absl::StrCat("SELECT isochron.transfer_leader(shard, 3)", kShards)})
                  .status.ok());
  Load({2}, {kWrite}, 10);
  EXPECT_EQ(Leaders(), "3");
  cluster_.universe().RunFor(45s);
  Load({2}, {kWrite}, 12);
  EXPECT_EQ(Leaders(), "2");
}

}  // namespace
}  // namespace simulation
