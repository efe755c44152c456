// Scenario sql-lease: faults at the moments when schema leases are renewed and revoked.
#include <algorithm>
#include <optional>
#include <vector>

#include "absl/strings/str_cat.h"
#include "simulation/nodes/scenarios/scenario_list.h"
#include "simulation/nodes/servers/server_cluster.h"
#include "simulation/nodes/servers/session_connection.h"
#include "simulation/protocol/frame/drawn_options.h"
#include "simulation/protocol/frame/steering.h"
#include "simulation/protocol/paxos/paxos_harms.h"
#include "simulation/protocol/steered/aimed_harms.h"
#include "simulation/protocol/steered/node_parts.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/records/catalog_records.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "txn/leader/shard_context.h"
#include "workload/sql/administration/sql_editions.h"

namespace simulation {

namespace {

using namespace std::chrono_literals;
using simulated::NodeWorld;
using simulated::Universe;

// SC-LEASE: once a replica has applied a version of the catalog, no node trusts an earlier one.
class SchemaWatcher {
 public:
  explicit SchemaWatcher(Universe* universe) : universe_(*universe) {
    universe->AddWatcher([this] { Watch(); });
  }

 private:
  void Watch() {
    for (const auto& [id, node] : universe_.nodes()) NoteVersionAt(*node);
    for (const auto& [id, node] : universe_.nodes()) {
      const ServerNode* const server = FindServerNode(*node);
      if (node->paused() || server == nullptr || server->node() == nullptr) continue;
      const sql::SchemaLease* const lease =
          server->node()->front().database().core().schema_lease();
      const std::optional<uint64_t> trusted = lease ? lease->TrustedVersion() : std::nullopt;
      if (!trusted || *trusted >= newest_) continue;
      universe_.Fail(absl::StrCat("SC-LEASE: node ", id.value(), " trusts version ", *trusted,
                                  " of the catalog, but version ", newest_, " has committed"));
    }
  }

  void NoteVersionAt(const NodeWorld& node) {
    const auto* const program = static_cast<const HostProgram*>(node.program());
    if (program == nullptr || program->host() == nullptr) return;
    const std::shared_ptr<paxos::Group> group = program->host()->FindGroup(storage::GroupId(1));
    if (group == nullptr) return;
    txn::ShardMachine& machine = txn::MachineOf(group);
    std::optional<storage::Cell> row = machine.cache().Peek(key_);
    if (!row && machine.newest_commit() > seen_through_) row = ReadStored(machine);
    if (!row) return;
    seen_through_ = std::max(seen_through_, machine.newest_commit());
    newest_ = std::max(newest_, sql::DecodeVersion(row->value)->version);
  }

  std::optional<storage::Cell> ReadStored(const txn::ShardMachine& machine) {
    absl::StatusOr<txn::ShardRead> read = machine.NewLockedRead({txn::PointRange(key_)});
    if (!read.ok()) return std::nullopt;
    seen_through_ = machine.newest_commit();
    return read->GetAt(0, key_).value_or(std::nullopt);
  }

  Universe& universe_;
  const storage::Key key_ = sql::SystemPrefix(sql::SystemRows::kCatalogVersion);
  uint64_t newest_ = 0;
  runtime::Timestamp seen_through_ = runtime::Timestamp::Min();  // The last commit looked at.
};

// Makes harms strike a random node instead of the one that has reached the probe.
std::vector<Harm> AtAnyNode(Universe* universe, std::vector<Harm> harms) {
  for (Harm& harm : harms) {
    harm.inflict = [universe, inflict = harm.inflict](NodeWorld*) {
      const int64_t drawn = universe->random().Uniform(1, std::ssize(universe->nodes()));
      return inflict(&universe->node(runtime::NodeId(static_cast<uint32_t>(drawn))));
    };
  }
  return harms;
}

void RunSqlLease(Universe* universe) {
  ServerCluster cluster(universe);
  cluster.node_options().host = {};  // Tiny Paxos windows would leave few commits.
  cluster.node_options().shards.machine = {};
  SchemaWatcher watcher(universe);
  SessionConnector connector(universe);
  workload::SqlEditions editions(universe->random().Fork(), &connector, [] {});
  cluster.Open();
  cluster.Begin(editions.Open());
  cluster.DemandEnd("the table cannot be made although nothing has happened");
  const std::vector<Harm> all = AllOf({ProcessHarms(universe), NetworkHarms(universe)});
  std::vector<Harm> brief = Only({"clog", "pause", "crash", "break-connections"}, all);
  brief.push_back(WideInterval(universe));
  const std::vector<Harm> silences = Only({"deaf", "mute", "suspend"}, all);
  const std::vector<const char*> changes = {"sql.wait.schema_holders", "sql.wait.schema_commit"};
  const std::vector<const char*> commits = {"txn.wait.commit_reply", "sql.wait.schema_lease"};
  Steering steering(universe,
                    {{changes, brief, /*every=*/4s, /*lasts=*/300ms},
                     {commits, brief, /*every=*/2s, /*lasts=*/300ms},
                     {{"sql.wait.schema_version"}, AtAnyNode(universe, silences), 8s, 10s}});
  cluster.Begin(editions.Work());
  universe->RunFor(15s);
  steering.Stop();
  cluster.Settle();
  editions.Stop();
  cluster.DemandEnd("a client waits for an answer long after all has healed");
  cluster.DemandRest();
}

}  // namespace

Scenario SqlLeaseScenario() {
  return {"sql-lease",
          "nodes fail while schema leases are renewed and revoked: none trusts an old schema",
          RunSqlLease,
          {"sql.schema_lease_waited_out", "steered.sql.wait.schema_holders",
           "steered.sql.wait.schema_lease"}};
}

}  // namespace simulation
