// A small form of bench/scale: what a node sends must not grow with the cluster.
#include <gtest/gtest.h>

#include "bench/scale/large_cluster.h"

namespace bench {
namespace {

TEST(ScaleTest, ALargerClusterCostsANodeNoMoreCallsAndRepairsFaster) {
  const absl::StatusOr<ScaleFigures> small = MeasureCluster({.nodes = 10, .shards_per_node = 20});
  const absl::StatusOr<ScaleFigures> large = MeasureCluster({.nodes = 24, .shards_per_node = 20});
  ASSERT_TRUE(small.ok()) << small.status();
  ASSERT_TRUE(large.ok()) << large.status();
  EXPECT_LE(large->other.messages, 1.15 * small->other.messages);
  EXPECT_LE(large->paxos.messages / large->partners,
            1.15 * small->paxos.messages / small->partners);
  // A whole directory would be 480 records of 50 bytes, for each change.
  EXPECT_LE(large->gossip_bytes_per_replica, 1000);
  EXPECT_LT(large->repair_seconds, small->repair_seconds);
}

}  // namespace
}  // namespace bench
