// Tests that a change of the time masters ends although no node has heard of it (TT-CHANGE).
#include <gtest/gtest.h>

#include <chrono>
#include <memory>

#include "runtime/simulated/universe.h"
#include "simulation/protocol/frame/cluster_time_node.h"

namespace simulation {
namespace {

TEST(MasterChangerTest, AStepThatCommittedBeforeACrashIsFinished) {
  const runtime::NodeId node(1);
  const truetime::Masters saved = {1, {node}, {node}};
  // The row begins a change to chronyd. The node lacks that step, and no longer asks for it.
  TimeCluster cluster{.has_chrony = true, .row = saved.Begin({})};
  cluster.machines[node] = {.wants_masters = true, .file = cluster::TimeRecord{saved}};
  cluster.members[node] = {};
  simulated::Universe universe(1, {.buggify = false});
  simulated::NodeOptions options;
  options.program = [&cluster](runtime::World& world) {
    return std::make_unique<ClusterTimeNode>(static_cast<simulated::NodeWorld*>(&world), &cluster);
  };
  const simulated::NodeWorld& world = universe.AddNode(node, options);

  universe.RunFor(std::chrono::seconds(60));
  EXPECT_FALSE(cluster.row.changing());
  EXPECT_EQ(cluster.row.to, saved.to);
  EXPECT_EQ(ClusterTimeNode::Of(world)->source().masters().version, cluster.row.version);
}

}  // namespace
}  // namespace simulation
