// A slot streams every commit that follows its creation or its advance, although the clocks of
// whole nodes in the simulator differ (CS-SLOT).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <utility>
#include <vector>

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

// Node 1 leads all shards, and node 2 has a wide clock.
class SlotStartTest : public testing::Test {
 protected:
  void SetUp() override {
    const auto adjust = [](simulated::NodeWorld*, NodeOptions* options) {
      options->front.database.experiments = true;
    };
    for (const NodeId node : {NodeId(1), NodeId(2)}) {
      AddMachine(&universe_, node, /*shards=*/1, nullptr, 1, adjust);
      const auto is_open = [&] {
        const SimulatedNode* const program = FindNode(&universe_, node);
        return program != nullptr && program->open();
      };
      ASSERT_TRUE(universe_.RunUntil(is_open, 60s));
    }
    ASSERT_THAT(OnLeader("CREATE TABLE t (id int PRIMARY KEY); CREATE PUBLICATION p FOR TABLE t"),
                IsEmpty());
    OnLeader("SELECT isochron.set_epsilon(2, '200ms')");
    universe_.RunFor(10s);
    ASSERT_THAT(OnLeader("SELECT node::text FROM isochron.truetime WHERE epsilon > '100ms'"),
                ElementsAre("2"));
    ASSERT_THAT(OnLeader("SELECT DISTINCT leader::text FROM isochron.shards"), ElementsAre("1"));
  }

  std::vector<std::string> OnLeader(std::string sql) {
    return RunSql(&universe_, NodeId(1), std::move(sql));
  }

  std::vector<std::string> OnWideClock(std::string sql) {
    return RunSql(&universe_, NodeId(2), std::move(sql));
  }

  void ExpectNextInsertInStream() {
    ASSERT_THAT(OnLeader("INSERT INTO t VALUES (1)"), IsEmpty());
    universe_.RunFor(1s);
    EXPECT_THAT(OnLeader("SELECT data::json->>'action' FROM "
                         "pg_logical_slot_get_changes('s', NULL, NULL, 'publication_names', 'p')"),
                ElementsAre("begin", "insert", "commit"));
  }

  static constexpr char kCreateSlot[] =
      "SELECT 'made' FROM pg_create_logical_replication_slot('s', 'json')";
  simulated::Universe universe_{1, {.buggify = false}};
};

TEST_F(SlotStartTest, ASlotFromANodeWithAWideClockMissesNoLaterCommit) {
  ASSERT_THAT(OnWideClock(kCreateSlot), ElementsAre("made"));
  ExpectNextInsertInStream();
}

TEST_F(SlotStartTest, ASlotFromANodeWithAWideClockHasNoEarlierCommit) {
  ASSERT_THAT(OnLeader("INSERT INTO t VALUES (0)"), IsEmpty());
  ASSERT_THAT(OnWideClock(kCreateSlot), ElementsAre("made"));
  ExpectNextInsertInStream();
}

TEST_F(SlotStartTest, AnAdvanceToTheEndSkipsNoLaterCommit) {
  ASSERT_THAT(OnLeader(kCreateSlot), ElementsAre("made"));
  ASSERT_THAT(
      OnWideClock("SELECT 'moved' FROM pg_replication_slot_advance('s', 'FFFFFFFF/FFFFFFFF')"),
      ElementsAre("moved"));
  ExpectNextInsertInStream();
}

TEST_F(SlotStartTest, ATimeoutDuringTheWaitLeavesNoSlot) {
  ASSERT_THAT(OnWideClock(std::string("SET statement_timeout = '300ms'; ") + kCreateSlot),
              ElementsAre(testing::HasSubstr("statement timeout")));
  EXPECT_THAT(OnLeader("SELECT slot_name::text FROM pg_replication_slots"), IsEmpty());
}

}  // namespace
}  // namespace server
