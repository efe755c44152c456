// Whole nodes in the simulator change from chronyd to their own time, without a node that was
// removed but still runs (TT-FENCE).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "cluster/time/cluster_source.h"
#include "runtime/base/strong_id.h"
#include "runtime/base/time.h"
#include "runtime/simulated/node_world.h"
#include "runtime/simulated/universe.h"
#include "server/node.h"
#include "tests/server/node_sql.h"
#include "tests/server/simulated_node.h"
#include "truetime/kernel/masters.h"

namespace server {
namespace {

using runtime::NodeId;
using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class TimeChangeTest : public testing::Test {
 protected:
  static constexpr runtime::Duration kPatience = 120s;
  static constexpr std::array kStaying = {NodeId(1), NodeId(2), NodeId(3)};
  static constexpr NodeId kRemoved{4};

  void SetUp() override {
    const auto adjust = [this](simulated::NodeWorld*, NodeOptions* options) {
      options->cluster_time = wants_own_time_;
    };
    for (uint32_t node = 1; node <= 4; ++node) {
      AddMachine(&universe_, NodeId(node), /*shards=*/1, nullptr, 1, adjust);
      WaitUntilOpen(NodeId(node));
    }
    universe_.RunFor(20s);  // The shard gets its replicas.
    ASSERT_THAT(Run(kRemoved, "CREATE TABLE t (n int); INSERT INTO t VALUES (1)"), IsEmpty());
  }

  Node& NodeOf(NodeId node) { return *FindNode(&universe_, node)->node(); }
  std::vector<std::string> Run(NodeId node, std::string text) {
    return RunSql(&universe_, node, std::move(text));
  }
  const truetime::Masters& MastersOf(NodeId node) {
    return cluster::ClusterSourceOf(&NodeOf(node).truetime())->masters();
  }

  void WaitUntilOpen(NodeId node) {
    const auto is_open = [&] {
      const SimulatedNode* const program = FindNode(&universe_, node);
      return program != nullptr && program->open();
    };
    ASSERT_TRUE(universe_.RunUntil(is_open, kPatience)) << "node " << node;
  }

  void RestartWithOwnTime() {
    wants_own_time_ = true;
    for (const NodeId node : kStaying) universe_.node(node).Restart();
    for (const NodeId node : kStaying) WaitUntilOpen(node);
  }

  void CutOffAndRemove() {
    for (const NodeId node : kStaying) {
      universe_.link(node, kRemoved).cut = true;
      universe_.link(kRemoved, node).cut = true;
    }
    universe_.RunFor(10s);
    ASSERT_THAT(Run(NodeId(1), "SELECT isochron.remove_node(4)"),
                ElementsAre(HasSubstr("no part")));
  }

  void WaitForTheChange() {
    const auto has_changed = [this](NodeId node) {
      return !MastersOf(node).only_utc() && !MastersOf(node).changing();
    };
    ASSERT_TRUE(
        universe_.RunUntil([&] { return std::ranges::all_of(kStaying, has_changed); }, kPatience));
  }

  void ExpectThatOnlyMembersRead() {
    ASSERT_THAT(Run(NodeId(2), "UPDATE t SET n = 2"), IsEmpty());
    universe_.Heal();
    const std::string read = "SELECT n::text FROM t";
    EXPECT_THAT(Run(kRemoved, read), ElementsAre(HasSubstr("cannot be reached")));
    EXPECT_THAT(Run(NodeId(3), read), ElementsAre("2"));
    EXPECT_TRUE(NodeOf(kRemoved).directory().removed());  // A real node then exits.
  }

  simulated::Universe universe_{1};
  bool wants_own_time_ = false;
};

TEST_F(TimeChangeTest, ARemovedNodeThatStillReadsChronydIsNotServed) {
  CutOffAndRemove();
  RestartWithOwnTime();
  WaitForTheChange();
  ExpectThatOnlyMembersRead();
}

TEST_F(TimeChangeTest, TheFenceOutlastsARestart) {
  CutOffAndRemove();
  RestartWithOwnTime();
  WaitForTheChange();
  RestartWithOwnTime();
  ExpectThatOnlyMembersRead();
}

TEST_F(TimeChangeTest, ANodeThatIsRemovedDuringTheChangeIsFencedAndItsLeasesRunOut) {
  universe_.node(kRemoved).Crash();
  RestartWithOwnTime();
  universe_.node(kRemoved).Restart();
  const auto has_begun = [this] { return MastersOf(NodeId(1)).changing(); };
  ASSERT_TRUE(universe_.RunUntil(has_begun, kPatience));
  CutOffAndRemove();
  ASSERT_TRUE(has_begun());
  ASSERT_TRUE(universe_.RunUntil([this] { return !MastersOf(NodeId(1)).fenced.empty(); }, 20s));
  const runtime::MonotonicTime fenced = universe_.now();
  WaitForTheChange();
  EXPECT_GT(universe_.now() - fenced,
            NodeOptions().host.replica.lease + NodeOptions().host.slack_max);
  ExpectThatOnlyMembersRead();
}

}  // namespace
}  // namespace server
