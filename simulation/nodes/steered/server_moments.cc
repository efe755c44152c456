// Scenarios sql-clocks and sql-master: short runs of complete nodes, with steered faults.
#include <algorithm>
#include <vector>

#include "simulation/nodes/scenarios/scenario_list.h"
#include "simulation/nodes/servers/server_cluster.h"
#include "simulation/nodes/servers/session_connection.h"
#include "simulation/protocol/frame/drawn_options.h"
#include "simulation/protocol/frame/steering.h"
#include "simulation/protocol/frame/time_watchers.h"
#include "simulation/protocol/paxos/paxos_harms.h"
#include "simulation/protocol/steered/aimed_harms.h"
#include "simulation/protocol/steered/lease_watcher.h"
#include "simulation/protocol/steered/node_parts.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/records/catalog_records.h"
#include "txn/leader/shard_context.h"
#include "workload/sql/administration/sql_editions.h"
#include "workload/sql/administration/sql_meddler.h"

namespace simulation {

namespace {

using namespace std::chrono_literals;
using simulated::NodeWorld;
using simulated::Universe;

// Called when a schema has come into force. Looks for writes to a table that await their outcome.
void ProbePreparedWrites(Universe* universe) {
  const storage::Key system_end = sql::SystemPrefix(sql::SystemRows::kLast);
  for (const auto& [id, node] : universe->nodes()) {
    for (const std::shared_ptr<paxos::Group>& group : GroupsOf(*node)) {
      const txn::PreparedTable& prepared = txn::MachineOf(group).prepared();
      if (group->leading() && prepared.SafeTime({system_end, ""}) < universe->true_time()) {
        universe->experiments().Probe("simulation.schema_changes_while_prepared");
      }
    }
  }
}

// Returns the end of the schema lease, or Min() if no leader has it in its cache.
runtime::Timestamp EndOfSchemaLease(Universe* universe) {
  const storage::Key key = sql::SystemPrefix(sql::SystemRows::kCatalogVersion);
  for (const auto& [id, node] : universe->nodes()) {
    for (const std::shared_ptr<paxos::Group>& group : GroupsOf(*node)) {
      const std::optional<storage::Cell> row = txn::MachineOf(group).cache().Peek(key);
      if (row && group->leading()) return sql::DecodeVersion(row->value)->frozen_through;
    }
  }
  return runtime::Timestamp::Min();
}

Harm PauseToEndOfSchemaLease(Universe* universe) {
  return {"pause-to-end-of-schema-lease", [universe](NodeWorld* node) -> std::function<void()> {
            const runtime::Timestamp end = EndOfSchemaLease(universe);
            if (end < universe->true_time() + 60ms || node->paused()) return nullptr;
            const runtime::Duration length =
                end - universe->true_time() + universe->random().Uniform(-60ms, 20ms);
            node->Pause();
            universe->scheduler().After(length, [node] { node->Resume(); });
            return [] {};
          }};
}

// Suspends a node while another changes the schema. On waking, its clock says that its schema lease
// still holds. Leaders are spared, because the change could not commit without them.
Harm SuspensionDuringChange(Universe* universe, const int* changes) {
  auto inflict = [universe, changes](NodeWorld* changer) -> std::function<void()> {
    if (EndOfSchemaLease(universe) < universe->true_time() + 60ms) return nullptr;
    std::vector<NodeWorld*> followers;
    for (const auto& [id, node] : universe->nodes()) {
      if (node->paused()) return nullptr;
      const auto leads = [](const auto& group) { return group->leading().has_value(); };
      if (node.get() == changer || std::ranges::any_of(GroupsOf(*node), leads)) continue;
      followers.push_back(node.get());
    }
    if (followers.empty()) return nullptr;
    NodeWorld* const node = OneOf(&universe->random(), followers);
    node->Suspend();
    universe->scheduler().After(600ms, [universe, changes, node, before = *changes] {
      if (*changes > before) universe->experiments().Probe("simulation.woken_after_schema_change");
      node->Wake();
    });
    return [] {};
  };
  return {"suspension-during-change", inflict};
}

void RunSqlClocks(Universe* universe) {
  ServerCluster cluster(universe);
  cluster.founding().plan.level = runtime::Level::k1;  // The short lease; sql-lease has the other.
  server::NodeOptions& options = cluster.node_options();
  options.host = {};  // Tiny Paxos windows would leave few commits within one schema lease.
  options.shards.machine = {};
  options.truetime.poll_period = 100ms;
  options.shards.participant.outcome_delay_max = 100ms;
  TimeWatchers clocks(universe, TrueTimeOf);
  LeaseWatcher leases(universe);
  for (const auto& [id, node] : universe->nodes()) NewErrorBound(universe).inflict(node.get());
  SessionConnector connector(universe);
  int acknowledged = 0;
  workload::SqlEditions editions(universe->random().Fork(), &connector, [&] {
    ++acknowledged;
    ProbePreparedWrites(universe);
  });
  cluster.Open();
  cluster.Begin(editions.Open());
  cluster.DemandEnd("the table cannot be made although nothing has happened");
  const std::vector<const char*> commits = {"txn.wait.commit_reply", "txn.wait.prepare_entry"};
  const std::vector<Harm> changes = {WideInterval(universe), NewErrorBound(universe)};
  const std::vector<const char*> alters = {"sql.wait.schema_version"};
  Steering steering(universe,
                    {{alters, changes, /*every=*/100ms, /*lasts=*/200ms},
                     {alters, {SuspensionDuringChange(universe, &acknowledged)}, /*every=*/300ms},
                     {commits, changes, /*every=*/1s, /*lasts=*/200ms},
                     {commits, {PauseToEndOfSchemaLease(universe)}, /*every=*/400ms, /*lasts=*/1ms},
                     {{"simulation.wait.time_reply"}, {ShortSuspension(universe)}, /*every=*/3s}});
  cluster.Begin(editions.Work());
  universe->RunFor(6s);
  steering.Stop();
  editions.Stop();
  cluster.DemandEnd("a client waits for an answer long after all has healed");
  cluster.DemandRest();
}

// Pauses another node for half a second, and then leaves all nodes alone for as long.
Harm BriefAbsence(Universe* universe) {
  auto inflict = [universe,
                  next = universe->now()](NodeWorld* master) mutable -> std::function<void()> {
    const int64_t drawn = universe->random().Uniform(1, std::ssize(universe->nodes()));
    NodeWorld* const node = &universe->node(runtime::NodeId(static_cast<uint32_t>(drawn)));
    if (node == master || universe->now() < next) return nullptr;
    next = universe->now() + 1s;
    node->Pause();
    universe->scheduler().After(500ms, [node] { node->Resume(); });
    return [] {};
  };
  return {"brief-absence", inflict};
}

void RunSqlMaster(Universe* universe) {
  ServerCluster cluster(universe, ServerCluster::Master::kRestless);
  shardmaster::ShardMasterOptions& master = cluster.node_options().master;
  master.look_every = master.look_again = master.beat_every = 100ms;
  master.call_timeout = 200ms;
  master.replace_after = 2s;
  SessionConnector connector(universe);
  runtime::Random& random = universe->random();
  workload::SqlEditions editions(random.Fork(), &connector, [] {});
  workload::SqlMeddler meddler(random.Fork(), &connector,
                               {.table = "stamps", .keys = 20, .nodes = cluster.nodes()});
  cluster.Open();
  cluster.Begin(editions.Open());
  cluster.DemandEnd("the table cannot be made although nothing has happened");
  const std::vector<const char*> waits = {"shardmaster.wait.picture", "shardmaster.wait.order"};
  Steering steering(universe,
                    {{waits, Only({"hand-over"}, LeadHarms(universe)), /*every=*/1s, /*lasts=*/1ms},
                     {waits, {BriefAbsence(universe)}, /*every=*/200ms, /*lasts=*/1ms}});
  cluster.Begin(editions.Work());
  cluster.Begin(meddler.Work());
  universe->RunFor(7s);
  steering.Stop();
  editions.Stop();
  meddler.Stop();
  cluster.DemandEnd("a client waits for an answer long after all has healed");
  cluster.DemandFullStrength();
  cluster.DemandRest();
  if (universe->probes().contains("shardmaster.node_given_up")) {
    universe->Fail("the shard master gave up a node that was absent only briefly");
  }
}

}  // namespace

Scenario SqlClocksScenario() {
  return {"sql-clocks",
          "uncertainty jumps around schema changes: writes use the schema in force",
          RunSqlClocks,
          {"simulation.schema_changes_while_prepared", "steered.sql.wait.schema_version",
           "simulation.woken_after_schema_change", "txn.commit_near_deadline",
           "txn.commit_past_deadline"}};
}

Scenario SqlMasterScenario() {
  return {"sql-master",
          "the shard master loses and regains its role in the middle of its work",
          RunSqlMaster,
          {"shardmaster.role_regained", "steered.shardmaster.wait.picture",
           "steered.shardmaster.wait.order"}};
}

}  // namespace simulation
