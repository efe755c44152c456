// Whole nodes in the simulator commit, although a shard that was read is far from the coordinator
// (NET-DISTANCE).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <utility>

#include "runtime/base/strong_id.h"
#include "runtime/base/time.h"
#include "runtime/simulated/node_world.h"
#include "runtime/simulated/universe.h"
#include "server/node.h"
#include "tests/server/node_sql.h"
#include "tests/server/simulated_node.h"

namespace server {
namespace {

using runtime::NodeId;
using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::IsEmpty;

TEST(DistantCommitTest, TheCoordinatorWaitsForTheGuardOfADistantShard) {
  simulated::Universe universe(1, {.buggify = false});
  const auto adjust = [](simulated::NodeWorld*, NodeOptions* options) {
    options->shards.coordinator.reports_max = 100ms;  // The round trip is 200 ms.
  };
  for (const NodeId node : {NodeId(1), NodeId(2)}) {
    AddMachine(&universe, node, /*shards=*/1, nullptr, 1, adjust);
    const auto is_open = [&] {
      const SimulatedNode* const program = FindNode(&universe, node);
      return program != nullptr && program->open();
    };
    ASSERT_TRUE(universe.RunUntil(is_open, 60s));
  }
  const auto run = [&](std::string text) { return RunSql(&universe, NodeId(1), std::move(text)); };
  ASSERT_THAT(run("CREATE TABLE near (id int PRIMARY KEY) WITH (replicas = 1, zones = 'zone 1');"
                  "CREATE TABLE far (id int PRIMARY KEY) WITH (replicas = 1, zones = 'zone 2');"
                  "INSERT INTO far VALUES (1)"),
              IsEmpty());
  universe.RunFor(30s);
  universe.link(NodeId(1), NodeId(2)).delay_min = 100ms;
  universe.link(NodeId(2), NodeId(1)).delay_min = 100ms;
  universe.RunFor(20s);
  ASSERT_THAT(run("SELECT name || leader FROM isochron.tables JOIN isochron.shards "
                  "ON shard = ANY (shards) ORDER BY name"),
              ElementsAre("far2", "near1"));

  EXPECT_THAT(run("INSERT INTO near SELECT id FROM far RETURNING id::text"), ElementsAre("1"));
}

}  // namespace
}  // namespace server
