// Tests whole nodes in the simulator: a cluster grows from one node and survives a node's loss.
#include "server/node.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cluster/calls.h"
#include "cluster/levels/finalize.h"
#include "paxos/group.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "server/sharding/shard_functions.h"
#include "sql/engine/session/session.h"
#include "tests/server/node_sql.h"
#include "tests/server/simulated_node.h"

namespace server {
namespace {

namespace wire = ::isochron::server;

using runtime::Duration;
using runtime::NodeId;
using runtime::Task;
using namespace std::chrono_literals;
using simulated::Universe;
using testing::ElementsAre;
using testing::IsEmpty;

constexpr int kShards = 3;
constexpr Duration kLimit = 120s;

bool Open(Universe* universe, NodeId node) {
  SimulatedNode* const program = FindNode(universe, node);
  return program != nullptr && program->open();
}

// Whether every shard has exactly `voters` members, all voting, in the directory of `node`.
bool AllHaveVoters(Universe* universe, NodeId node, size_t voters) {
  if (!Open(universe, node)) return false;
  const auto& shards = FindNode(universe, node)->node()->directory().known().shards();
  return shards.size() == kShards && std::ranges::all_of(shards, [voters](const auto& shard) {
           const paxos::Configuration& members = shard.second.configuration;
           return members.voters() == voters && members.members().size() == voters;
         });
}

void Grow(Universe* universe, uint32_t nodes) {
  for (uint32_t node = 1; node <= nodes; ++node) {
    AddMachine(universe, NodeId(node), kShards);
    ASSERT_TRUE(universe->RunUntil([&] { return Open(universe, NodeId(node)); }, kLimit))
        << "node " << node << ": " << FindNode(universe, NodeId(node))->status() << " "
        << universe->violation();
  }
}

Task<void> Serve(Node* node, bool* done) { *done = (co_await node->WaitUntilServing()).ok(); }

void ExpectServes(Universe* universe, NodeId node) {
  bool done = false;
  SimulatedNode* const program = FindNode(universe, node);
  program->Spawn(Serve(program->node(), &done));
  EXPECT_TRUE(universe->RunUntil([&] { return done; }, kLimit)) << "node " << node;
}

TEST(NodeTest, OneNodeIsACluster) {
  Universe universe(1);
  Grow(&universe, 1);
  ExpectServes(&universe, NodeId(1));
  universe.node(NodeId(1)).Crash();
  universe.RunFor(1s);
  universe.node(NodeId(1)).Restart();
  ASSERT_TRUE(universe.RunUntil([&] { return Open(&universe, NodeId(1)); }, kLimit));
  ExpectServes(&universe, NodeId(1));
}

TEST(NodeTest, ShardsSpreadOverNodesThatJoin) {
  Universe universe(2);
  Grow(&universe, 3);
  for (uint32_t node = 1; node <= 3; ++node) {
    EXPECT_TRUE(
        universe.RunUntil([&] { return AllHaveVoters(&universe, NodeId(node), 3); }, kLimit))
        << "node " << node << " " << universe.violation();
  }
  // The cluster does not depend on the node that founded it.
  universe.node(NodeId(1)).Crash();
  universe.RunFor(1s);
  ExpectServes(&universe, NodeId(2));
  ExpectServes(&universe, NodeId(3));
  universe.node(NodeId(1)).Restart();
  ASSERT_TRUE(universe.RunUntil([&] { return Open(&universe, NodeId(1)); }, kLimit));
  ExpectServes(&universe, NodeId(1));
}

TEST(NodeTest, ThePlannerKnowsTheSizesOfTablesOnAnyNode) {
  Universe universe(12);
  Grow(&universe, 4);  // One node has no replica of the table.
  EXPECT_THAT(RunSql(&universe, NodeId(1), "CREATE TABLE notes (id int PRIMARY KEY, text text)"),
              IsEmpty());
  EXPECT_THAT(RunSql(&universe, NodeId(1),
                     "INSERT INTO notes SELECT n, 'a note' FROM generate_series(1, 700) AS n"),
              IsEmpty());
  universe.RunFor(1s);  // Let the rows reach all replicas.
  for (uint32_t node = 1; node <= 4; ++node) {
    EXPECT_THAT(RunSql(&universe, NodeId(node), "ANALYZE"), IsEmpty());
    EXPECT_THAT(RunSql(&universe, NodeId(node), "EXPLAIN SELECT * FROM notes"),
                ElementsAre("Seq Scan on notes  (rows=700)"));
  }
}

TEST(NodeTest, ShardsAreFoundedAlthoughConnectionsBreak) {
  Universe universe(13);
  Grow(&universe, 3);
  ASSERT_TRUE(universe.RunUntil([&] { return AllHaveVoters(&universe, NodeId(1), 3); }, kLimit));
  // The replies of the other nodes are lost when the first of them creates its new replicas.
  bool broken = false;
  universe.AddWatcher([&] {
    const auto founds = [&](uint32_t node) {
      return FindNode(&universe, NodeId(node))->node()->host()->groups().size() > kShards;
    };
    if (broken || (!founds(2) && !founds(3))) return;
    broken = true;
    for (const uint32_t node : {2U, 3U}) universe.BreakConnection(NodeId(1), NodeId(node));
  });
  EXPECT_THAT(
      RunSql(&universe, NodeId(1), "CREATE TABLE t (id int PRIMARY KEY) WITH (split_at = '(5)')"),
      IsEmpty());
  EXPECT_TRUE(broken);
}

TEST(NodeTest, AClusterComesBackWhenAllOfItWasDown) {
  Universe universe(3);
  Grow(&universe, 3);
  ASSERT_TRUE(universe.RunUntil([&] { return AllHaveVoters(&universe, NodeId(3), 3); }, kLimit));
  for (uint32_t node = 1; node <= 3; ++node) universe.node(NodeId(node)).Crash();
  universe.RunFor(1s);
  for (uint32_t node = 1; node <= 3; ++node) universe.node(NodeId(node)).Restart();
  for (uint32_t node = 1; node <= 3; ++node) {
    ASSERT_TRUE(universe.RunUntil([&] { return Open(&universe, NodeId(node)); }, kLimit));
    ExpectServes(&universe, NodeId(node));
  }
}

TEST(NodeTest, ANodeThatLeavesHandsOver) {
  Universe universe(4);
  Grow(&universe, 3);
  ASSERT_TRUE(universe.RunUntil([&] { return AllHaveVoters(&universe, NodeId(1), 3); }, kLimit));
  universe.RunFor(20s);
  bool left = false;
  struct Leave {
    static Task<void> Run(Node* node, bool* done) {
      co_await node->Close(Node::Leaving::kHandsOver);
      *done = true;
    }
  };
  FindNode(&universe, NodeId(1))->Spawn(Leave::Run(FindNode(&universe, NodeId(1))->node(), &left));
  ASSERT_TRUE(universe.RunUntil([&] { return left; }, 10s));
  // The shards must serve again sooner than a lease could expire.
  bool done = false;
  FindNode(&universe, NodeId(2))->Spawn(Serve(FindNode(&universe, NodeId(2))->node(), &done));
  EXPECT_TRUE(universe.RunUntil([&] { return done; }, 1s));
}

// --- Orders ---

NodeId LeaderOf(Universe* universe, storage::GroupId group) {
  NodeId leader;
  universe->RunUntil(
      [&] {
        for (uint32_t node = 1; node <= 3; ++node) {
          if (!Open(universe, NodeId(node))) continue;
          const auto here = FindNode(universe, NodeId(node))->node()->host()->FindGroup(group);
          if (here != nullptr && here->leading()) leader = NodeId(node);
        }
        return leader != NodeId();
      },
      kLimit);
  return leader;
}

Task<void> Order(Node* node, NodeId leader, wire::ChangeRequest request,
                 std::optional<absl::Status>* result) {
  *result = (co_await runtime::Call(&node->world().network(), cluster::kChange, leader,
                                    std::move(request), Duration(5s)))
                .status();
}

// Sends the request from node 1 to the group's leader.
absl::Status Give(Universe* universe, const wire::ChangeRequest& request) {
  std::optional<absl::Status> result;
  SimulatedNode* const program = FindNode(universe, NodeId(1));
  const NodeId leader = LeaderOf(universe, storage::GroupId(request.group()));
  program->Spawn(Order(program->node(), leader, request, &result));
  universe->RunUntil([&] { return result.has_value(); }, kLimit);
  return result.value_or(absl::DeadlineExceededError("no answer"));
}

TEST(NodeTest, AllNodesFindBothHalvesOfAnOrderedSplit) {
  Universe universe(5);
  Grow(&universe, 3);
  ASSERT_TRUE(universe.RunUntil([&] { return AllHaveVoters(&universe, NodeId(1), 3); }, kLimit));
  const storage::GroupId parent(2);
  const storage::GroupId child(77);
  const auto known = [&](uint32_t node) {
    return FindNode(&universe, NodeId(node))->node()->directory().known().shards();
  };
  const txn::ShardDescriptor before = known(1).at(parent).descriptor;
  wire::ChangeRequest request;
  request.set_kind(wire::ChangeRequest::SPLIT);
  request.set_group(parent.value());
  request.set_generation(before.generation);
  request.set_key(storage::KeyAfter(before.keys.span().start));
  request.set_other(child.value());
  const absl::Status split = Give(&universe, request);
  ASSERT_TRUE(split.ok()) << split;
  const absl::Status again = Give(&universe, request);
  EXPECT_THAT(std::string(again.message()), testing::HasSubstr("has changed since the order"));
  for (uint32_t node = 1; node <= 3; ++node) {
    EXPECT_TRUE(universe.RunUntil([&] { return known(node).contains(child); }, kLimit));
    EXPECT_EQ(known(node).at(child).descriptor.keys,
              (storage::KeyRange{request.key(), before.keys.span().end}));
    ExpectServes(&universe, NodeId(node));
  }
}

// --- The shard master ---

Task<void> Ask(Node* node, ShardFunctions::Method function, std::vector<std::string> arguments,
               std::string* answer) {
  ShardFunctions functions(&node->master());
  const sql::Catalog no_tables(1, {});
  const auto lines = co_await (functions.*function)(std::move(arguments), &no_tables);
  if (!lines.ok()) {
    *answer = std::string(lines.status().message());
  } else {
    *answer = absl::StrJoin(*lines, "\n");
  }
}

std::string AskNode(Universe* universe, NodeId node, ShardFunctions::Method function,
                    std::vector<std::string> arguments) {
  std::string answer;
  SimulatedNode* const program = FindNode(universe, node);
  program->Spawn(Ask(program->node(), function, std::move(arguments), &answer));
  EXPECT_TRUE(universe->RunUntil([&] { return !answer.empty(); }, 30s));
  return answer;
}

// Whether no shard has a replica on `gone`, in the directory of `node`.
bool HasNothing(Universe* universe, NodeId gone, NodeId node) {
  const auto& shards = FindNode(universe, node)->node()->directory().known().shards();
  return std::ranges::none_of(shards, [gone](const auto& shard) {
    return shard.second.configuration.FindNode(gone) != nullptr;
  });
}

// Expects the replicas of node 1 to be rebuilt on other nodes.
void ExpectNode1IsReplaced(Universe* universe) {
  const auto replaced = [universe] {
    return HasNothing(universe, NodeId(1), NodeId(2)) && AllHaveVoters(universe, NodeId(2), 3);
  };
  EXPECT_TRUE(universe->RunUntil(replaced, kLimit))
      << AskNode(universe, NodeId(2), &ShardFunctions::PlanRebalance, {});
}

TEST(ShardMasterTest, ADrainedNodeGivesUpAllReplicasAndCanBeStopped) {
  Universe universe(5);
  Grow(&universe, 4);
  ASSERT_TRUE(universe.RunUntil([&] { return AllHaveVoters(&universe, NodeId(2), 3); }, kLimit));
  EXPECT_THAT(AskNode(&universe, NodeId(3), &ShardFunctions::Drain, {"2"}),
              testing::HasSubstr("the last one of"));
  // Any node accepts the request.
  EXPECT_THAT(AskNode(&universe, NodeId(3), &ShardFunctions::Drain, {"1"}),
              testing::HasSubstr("gives all"));
  ExpectNode1IsReplaced(&universe);
  universe.node(NodeId(1)).Crash();
  universe.RunFor(1s);
  ExpectServes(&universe, NodeId(2));
}

void ExpectShardsAfter(Universe* universe, const std::string& statement, int shards) {
  EXPECT_THAT(RunSql(universe, NodeId(1), statement), IsEmpty());
  universe->RunFor(300s);
  EXPECT_THAT(RunSql(universe, NodeId(2), "SELECT count(*)::text FROM isochron.shards"),
              ElementsAre(absl::StrCat(shards)))
      << statement;
}

TEST(ShardMasterTest, SplitPointsAreRemovedWithTheirTable) {
  Universe universe(21);
  Grow(&universe, 3);
  ASSERT_TRUE(universe.RunUntil([&] { return AllHaveVoters(&universe, NodeId(2), 3); }, kLimit));
  for (const char* const table : {"a", "b", "c"}) {
    RunSql(&universe, NodeId(1), absl::StrCat("CREATE TABLE ", table, " (id int PRIMARY KEY)"));
    RunSql(&universe, NodeId(1), absl::StrCat("SELECT isochron.split_at('", table, "', '5')"));
  }
  ExpectShardsAfter(&universe, "DROP TABLE a", kShards + 2);
  ExpectShardsAfter(&universe, "TRUNCATE b", kShards + 1);
}

TEST(ShardMasterTest, AnOrderByHandSurvivesAChangeOfItsShard) {
  Universe universe(23);
  Grow(&universe, 3);
  ASSERT_TRUE(universe.RunUntil([&] { return AllHaveVoters(&universe, NodeId(2), 3); }, kLimit));
  RunSql(&universe, NodeId(1), "CREATE TABLE t (id int PRIMARY KEY)");
  const auto at_two_keys = [&universe](const char* function) {
    return RunSqlAtOnce(&universe, NodeId(1),
                        {absl::StrCat("SELECT isochron.", function, "('t', '3')"),
                         absl::StrCat("SELECT isochron.", function, "('t', '6')")});
  };
  const auto split = testing::HasSubstr("ends there now");
  EXPECT_THAT(at_two_keys("split_at"), ElementsAre(split, split));
  const auto merged = testing::HasSubstr("has the rows of shard");
  EXPECT_THAT(at_two_keys("merge_at"), ElementsAre(merged, merged));
}

TEST(ShardMasterTest, AnOrderByHandWaitsForAChangeThatIsUnderWay) {
  Universe universe(24);
  Grow(&universe, 3);
  ASSERT_TRUE(universe.RunUntil([&] { return AllHaveVoters(&universe, NodeId(2), 3); }, kLimit));
  RunSql(&universe, NodeId(1), "CREATE TABLE t (id int PRIMARY KEY)");
  const auto at = [](const char* function, int key) {
    return absl::StrCat("SELECT isochron.", function, "('t', '", key, "')");
  };
  // Each round takes the boundaries of the last one away, and makes its own between them.
  constexpr int kKeys = 6;
  for (int round = 0; round < 8; ++round) {
    std::vector<std::string> orders;
    for (int key = 1; key <= kKeys; ++key) {
      orders.push_back(at("split_at", 100 * key + round));
      if (round > 0) orders.push_back(at("merge_at", 100 * key + round - 1));
    }
    const std::vector<std::string> answers = RunSqlAtOnce(&universe, NodeId(1), orders);
    EXPECT_EQ(answers.size(), orders.size());
    EXPECT_THAT(answers, testing::Each(testing::ContainsRegex("ends there now|has the rows of")));
  }
}

TEST(ShardMasterTest, ASplitPointStaysIfTwoSessionsAskForIt) {
  Universe universe(25);
  Grow(&universe, 3);
  ASSERT_TRUE(universe.RunUntil([&] { return AllHaveVoters(&universe, NodeId(2), 3); }, kLimit));
  RunSql(&universe, NodeId(1), "CREATE TABLE t (id int PRIMARY KEY)");
  const std::string split = "SELECT isochron.split_at('t', '5')";
  EXPECT_THAT(RunSqlAtOnce(&universe, NodeId(1), {split, split}),
              ElementsAre(testing::HasSubstr("ends there now"),
                          testing::HasSubstr("begins at this key already")));
  ExpectShardsAfter(&universe, "INSERT INTO t VALUES (1)", kShards + 1);
}

TEST(ShardMasterTest, TwoSessionsMayAskForTheSameHandOver) {
  Universe universe(26);
  Grow(&universe, 3);
  ASSERT_TRUE(universe.RunUntil([&] { return AllHaveVoters(&universe, NodeId(2), 3); }, kLimit));
  const std::string hand_over =
      "SELECT isochron.transfer_leader(2, leader % 3 + 1) FROM isochron.shards WHERE shard = 2";
  const auto done = testing::EndsWith("leads shard 2");
  EXPECT_THAT(RunSqlAtOnce(&universe, NodeId(1), {hand_over, hand_over}), ElementsAre(done, done));
}

TEST(ShardMasterTest, DedicatedShardsAreRemovedWithTheirTable) {
  Universe universe(22);
  Grow(&universe, 4);
  const auto create = [](const char* table) {
    return absl::StrCat("CREATE TABLE ", table, " (id int PRIMARY KEY) WITH (split_at = '(5)')");
  };
  for (const char* const table : {"a", "b", "c"}) RunSql(&universe, NodeId(1), create(table));
  RunSql(&universe, NodeId(1), "INSERT INTO b VALUES (1), (9)");
  ExpectShardsAfter(&universe, "DROP TABLE a, c", kShards + 2);
  EXPECT_THAT(RunSql(&universe, NodeId(3), "SELECT id::text FROM b"), ElementsAre("1", "9"));
  ExpectShardsAfter(&universe, "DROP TABLE b", kShards);
  ExpectShardsAfter(&universe, create("d"), kShards + 2);
  EXPECT_THAT(RunSql(&universe, NodeId(3), "INSERT INTO d VALUES (1), (9)"), IsEmpty());
}

TEST(ShardMasterTest, ANodeThatIsDeadForGoodIsReplaced) {
  Universe universe(6);
  Grow(&universe, 4);
  ASSERT_TRUE(universe.RunUntil([&] { return AllHaveVoters(&universe, NodeId(2), 3); }, kLimit));
  universe.node(NodeId(1)).Crash();
  ExpectNode1IsReplaced(&universe);
  ExpectServes(&universe, NodeId(3));
}

TEST(ShardMasterTest, ANodeThatIsRemovedIsReplacedAtOnceAndStaysAway) {
  Universe universe(9);
  Grow(&universe, 4);
  ASSERT_TRUE(universe.RunUntil([&] { return AllHaveVoters(&universe, NodeId(2), 3); }, kLimit));
  EXPECT_THAT(AskNode(&universe, NodeId(2), &ShardFunctions::ReplaceAfter, {"1s"}),
              testing::HasSubstr("10 s"));
  EXPECT_THAT(AskNode(&universe, NodeId(2), &ShardFunctions::ReplaceAfter, {"1 day"}),
              testing::HasSubstr("silent"));
  EXPECT_THAT(AskNode(&universe, NodeId(2), &ShardFunctions::RemoveNode, {"1"}),
              testing::HasSubstr("is running"));
  universe.node(NodeId(1)).Crash();
  universe.RunFor(2s);
  EXPECT_THAT(AskNode(&universe, NodeId(2), &ShardFunctions::RemoveNode, {"1"}),
              testing::HasSubstr("no part"));
  EXPECT_THAT(AskNode(&universe, NodeId(2), &ShardFunctions::RemoveNode, {"1"}),
              testing::HasSubstr("there is no node 1"));
  ExpectNode1IsReplaced(&universe);
  universe.node(NodeId(1)).Restart();
  ASSERT_TRUE(universe.RunUntil(
      [&] {
        return Open(&universe, NodeId(1)) &&
               FindNode(&universe, NodeId(1))->node()->directory().removed();
      },
      kLimit));
  universe.RunFor(2s);
  const cluster::Directory& known = FindNode(&universe, NodeId(3))->node()->directory().known();
  EXPECT_FALSE(known.nodes().contains(NodeId(1)));
}

Task<void> WriteRemovalDown(Node* node) {
  const auto removal = [](isochron::server::ShardWishes* wishes) {
    wishes->add_removed(1);
    return absl::OkStatus();
  };
  EXPECT_TRUE((co_await node->master().rows().ChangeWishes(removal)).ok());
}

TEST(ShardMasterTest, AStoredRemovalSpreadsEvenIfItWasNeverGossiped) {
  Universe universe(10);
  Grow(&universe, 4);
  ASSERT_TRUE(universe.RunUntil([&] { return AllHaveVoters(&universe, NodeId(2), 3); }, kLimit));
  universe.node(NodeId(1)).Crash();
  // Only store the removal, as if the node that handled it had crashed before gossiping it.
  SimulatedNode* const asked = FindNode(&universe, NodeId(2));
  asked->Spawn(WriteRemovalDown(asked->node()));
  EXPECT_TRUE(universe.RunUntil(
      [&] {
        const cluster::Directory& known =
            FindNode(&universe, NodeId(3))->node()->directory().known();
        return known.removed().contains(NodeId(1));
      },
      kLimit));
}

// Sends an order that was computed from an outdated configuration.
Task<void> GiveLateOrder(Node* node, absl::Status* said) {
  const shardmaster::Picture picture = co_await node->master().TakePicture();
  const shardmaster::Picture::Shard& shard = picture.shards.front();
  const paxos::Member& member = shard.configuration.members().back();
  *said = co_await node->master().Give({.kind = shardmaster::Order::Kind::kRemove,
                                        .group = shard.group,
                                        .node = member.node,
                                        .replica = member.replica,
                                        .generation = shard.generation,
                                        .configured_at = storage::Previous(shard.configured_at)},
                                       shard.leader);
}

TEST(ShardMasterTest, AnOrderThatComesLateIsRefused) {
  Universe universe(8);
  Grow(&universe, 3);
  ASSERT_TRUE(universe.RunUntil([&] { return AllHaveVoters(&universe, NodeId(2), 3); }, kLimit));
  absl::Status said;
  SimulatedNode* const program = FindNode(&universe, NodeId(2));
  program->Spawn(GiveLateOrder(program->node(), &said));
  ASSERT_TRUE(universe.RunUntil([&] { return !said.ok(); }, 30s));
  EXPECT_THAT(std::string(said.message()), testing::HasSubstr("have changed since"));
  EXPECT_TRUE(AllHaveVoters(&universe, NodeId(2), 3));
}

TEST(ShardMasterTest, AReplicaMovesToTheRequestedNode) {
  Universe universe(7);
  Grow(&universe, 4);
  ASSERT_TRUE(universe.RunUntil([&] { return AllHaveVoters(&universe, NodeId(2), 3); }, kLimit));
  const std::string rest = "nothing: no change is needed";
  for (int i = 0;
       i < 60 && AskNode(&universe, NodeId(2), &ShardFunctions::PlanRebalance, {}) != rest; ++i) {
    universe.RunFor(1s);
  }
  EXPECT_EQ(AskNode(&universe, NodeId(2), &ShardFunctions::PlanRebalance, {}), rest);
  // Nodes 1 and 4 share a zone, so one of them holds two of the three shards and the other holds
  // one.
  const auto shards = [&]() -> const cluster::ShardTable::ByGroup& {
    return FindNode(&universe, NodeId(2))->node()->directory().known().shards();
  };
  const auto count = [&](NodeId node) {
    return std::ranges::count_if(shards(), [node](const auto& shard) {
      return shard.second.configuration.FindNode(node) != nullptr;
    });
  };
  const NodeId from(count(NodeId(1)) > count(NodeId(4)) ? 1 : 4);
  const NodeId to(5 - from.value());
  const auto has = [&](storage::GroupId shard, NodeId node) {
    return shards().at(shard).configuration.FindNode(node) != nullptr;
  };
  // Moving the first shard's leader would move the master too, whose successor looks later.
  storage::GroupId moved(2);
  while (!has(moved, from)) moved = storage::GroupId(moved.value() + 1);
  EXPECT_THAT(
      AskNode(&universe, NodeId(2), &ShardFunctions::MoveReplica,
              {absl::StrCat(moved.value()), absl::StrCat(from.value()), absl::StrCat(to.value())}),
      testing::HasSubstr("goes from node"));
  const auto replica = [&] { return FindNode(&universe, to)->node()->host()->FindGroup(moved); };
  const auto went = [&] { return replica()->replica().configuration().FindNode(from) == nullptr; };
  EXPECT_TRUE(universe.RunUntil([&] { return replica() != nullptr; }, kLimit));
  EXPECT_TRUE(universe.RunUntil(went, shardmaster::ShardMasterOptions().look_again))
      << "there is little to copy, and each step was to follow the one before at once";
  EXPECT_TRUE(universe.RunUntil([&] { return has(moved, to) && !has(moved, from); }, kLimit));
  universe.RunFor(20s);
  EXPECT_TRUE(has(moved, to) && !has(moved, from)) << "it was moved back";
}

constexpr runtime::Level kNextLevel =
    runtime::LevelOf(runtime::NumberOf(runtime::kNewestLevel) + 1);

Task<void> UseNextLevel(runtime::World* world, std::optional<absl::Status>* result) {
  *result = co_await world->level().Require(kNextLevel, "A NEW FEATURE");
}

// Upgrades a cluster to a release with a new level, and uses a feature of that level at node 1.
absl::Status UseFeatureAfterUpgrade(uint32_t nodes) {
  runtime::Release release = runtime::ThisRelease();
  Universe universe(1);
  for (uint32_t node = 1; node <= nodes; ++node) {
    AddMachine(&universe, NodeId(node), kShards, &release);
    EXPECT_TRUE(universe.RunUntil([&] { return Open(&universe, NodeId(node)); }, kLimit));
  }
  release = {"next", runtime::kNewestLevel, kNextLevel};
  for (uint32_t node = 1; node <= nodes; ++node) {
    universe.node(NodeId(node)).Crash();
    universe.node(NodeId(node)).Restart();
  }
  universe.RunFor(30s);
  runtime::World& world = universe.node(NodeId(1));
  EXPECT_EQ(world.level().get(), runtime::kNewestLevel) << "the way back was closed unasked";
  std::optional<absl::Status> result;
  FindNode(&universe, NodeId(1))->Spawn(UseNextLevel(&world, &result));
  EXPECT_TRUE(universe.RunUntil([&] { return result.has_value(); }, kLimit));
  EXPECT_EQ(world.level().get() >= kNextLevel, result == absl::OkStatus());
  return result.value_or(absl::DeadlineExceededError("no answer"));
}

Task<void> FindOutNextLevel(runtime::World* world, std::optional<absl::StatusOr<bool>>* result) {
  *result = co_await world->level().FindOut({kNextLevel, "a new feature"});
}

Task<void> FinalizeAt(runtime::World* world, Node* node) {
  (co_await cluster::Finalize(world, &node->directory(), &node->gateway())).IgnoreError();
}

TEST(NodeTest, ANodeThatHasMissedTheEndOfAFinalizeFindsOutTheLevel) {
  runtime::Release release = runtime::ThisRelease();
  Universe universe(1);
  for (uint32_t node = 1; node <= 3; ++node) {
    AddMachine(&universe, NodeId(node), kShards, &release);
    ASSERT_TRUE(universe.RunUntil([&] { return Open(&universe, NodeId(node)); }, kLimit));
  }
  release = {"next", runtime::kNewestLevel, kNextLevel};
  for (uint32_t node = 1; node <= 3; ++node) {
    universe.node(NodeId(node)).Crash();
    universe.node(NodeId(node)).Restart();
  }
  universe.RunFor(30s);
  const runtime::Feature feature{kNextLevel, "a new feature"};
  runtime::World& late = universe.node(NodeId(3));
  EXPECT_FALSE(late.level().MayAllow(feature));
  auto* const first = FindNode(&universe, NodeId(1));
  first->Spawn(FinalizeAt(&universe.node(NodeId(1)), first->node()));
  const auto first_allows = [&] { return universe.node(NodeId(1)).level().Allows(feature); };
  ASSERT_TRUE(universe.RunUntil(first_allows, kLimit));
  EXPECT_TRUE(late.level().MayAllow(feature));
  // This is the state of a node that no news has reached since its promise.
  universe.RunFor(1s);
  late.level().Set(runtime::kNewestLevel);
  std::optional<absl::StatusOr<bool>> found;
  FindNode(&universe, NodeId(3))->Spawn(FindOutNextLevel(&late, &found));
  ASSERT_TRUE(universe.RunUntil([&] { return found.has_value(); }, kLimit));
  EXPECT_TRUE(found->value_or(false)) << found->status();
}

TEST(NodeTest, ALoneNodeFinalizesWhenAFeatureNeedsTheLevel) {
  EXPECT_EQ(UseFeatureAfterUpgrade(1), absl::OkStatus());
}

TEST(NodeTest, InAClusterAFeatureNamesTheLevelThatItNeeds) {
  EXPECT_EQ(
      UseFeatureAfterUpgrade(3),
      absl::FailedPreconditionError(absl::StrCat(
          "A NEW FEATURE needs ", runtime::DescribeLevel(kNextLevel), ": run isochron finalize")));
}

}  // namespace
}  // namespace server
