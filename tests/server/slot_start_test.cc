// A new slot streams every commit that follows its creation, although the clocks of whole nodes in
// the simulator differ (CS-SLOT).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <utility>

#include "runtime/base/strong_id.h"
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

TEST(SlotStartTest, ASlotFromANodeWithAWideClockMissesNoLaterCommit) {
  simulated::Universe universe(1, {.buggify = false});
  const auto adjust = [](simulated::NodeWorld*, NodeOptions* options) {
    options->front.database.experiments = true;
  };
  for (const NodeId node : {NodeId(1), NodeId(2)}) {
    AddMachine(&universe, node, /*shards=*/1, nullptr, 1, adjust);
    const auto is_open = [&] {
      const SimulatedNode* const program = FindNode(&universe, node);
      return program != nullptr && program->open();
    };
    ASSERT_TRUE(universe.RunUntil(is_open, 60s));
  }
  const auto on_leader = [&](std::string sql) {
    return RunSql(&universe, NodeId(1), std::move(sql));
  };
  ASSERT_THAT(on_leader("CREATE TABLE t (id int PRIMARY KEY); CREATE PUBLICATION p FOR TABLE t"),
              IsEmpty());
  on_leader("SELECT isochron.set_epsilon(2, '200ms')");
  universe.RunFor(10s);
  ASSERT_THAT(on_leader("SELECT node::text FROM isochron.truetime WHERE epsilon > '100ms'"),
              ElementsAre("2"));
  ASSERT_THAT(on_leader("SELECT DISTINCT leader::text FROM isochron.shards"), ElementsAre("1"));

  ASSERT_THAT(RunSql(&universe, NodeId(2),
                     "SELECT 'made' FROM pg_create_logical_replication_slot('s', 'json')"),
              ElementsAre("made"));
  ASSERT_THAT(on_leader("INSERT INTO t VALUES (1)"), IsEmpty());
  universe.RunFor(1s);
  EXPECT_THAT(on_leader("SELECT data::json->>'action' FROM "
                        "pg_logical_slot_get_changes('s', NULL, NULL, 'publication_names', 'p')"),
              ElementsAre("begin", "insert", "commit"));
}

}  // namespace
}  // namespace server
