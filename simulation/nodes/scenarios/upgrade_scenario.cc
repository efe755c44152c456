// Scenario sql-upgrade: nodes change their release under the bank and under faults (UP-LEVEL).
//
// Release n reads the levels n - 1 and n, so one run can climb several levels. An operator upgrades
// the nodes one by one and finalizes. In the middle of a finalize, nodes go back to the previous
// release, and nodes of that release ask to join.
//
// Safety:      once any node uses a level, every member runs a release that reads it.
// Liveness:    after the faults, every node can still go back to the release of the cluster's
//              level, and a finalize then brings all of them to the next level.
#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cluster/founding/enrolment.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/tasks/sleep.h"
#include "simulation/nodes/scenarios/scenario_list.h"
#include "simulation/nodes/servers/server_cluster.h"
#include "simulation/nodes/servers/session_connection.h"
#include "simulation/protocol/frame/steering.h"
#include "simulation/protocol/paxos/paxos_harms.h"
#include "workload/sql/sql_trouble.h"
#include "workload/sql/transactions/sql_bank.h"

namespace simulation {
namespace {

using namespace std::chrono_literals;
using runtime::NodeId;
using runtime::Task;
using simulated::NodeWorld;
using simulated::Universe;

runtime::Release NumberedRelease(uint32_t number) {
  return {absl::StrCat("0.", number, ".0"), runtime::LevelOf(number - 1), runtime::LevelOf(number)};
}

// Null unless the node is open.
server::Node* OpenNodeOf(const NodeWorld& world) {
  const ServerNode* const program = FindServerNode(world);
  return program == nullptr ? nullptr : program->node();
}

class Upgrader {
 public:
  Upgrader(Universe* universe, ServerCluster* cluster)
      : universe_(*universe),
        founding_(cluster->founding()),
        random_(universe->random().Fork()),
        connector_(universe) {
    founding_.plan.level = runtime::Level::k1;
    for (const NodeId node : founding_.plan.nodes) {
      founding_.releases[node] = {NumberedRelease(1), NumberedRelease(1)};
    }
    universe_.AddWatcher([this] { Check(); });
  }

  // Upgrades and finalizes, again and again, until Stop().
  Task<absl::Status> Work();
  void Stop() { stopped_ = true; }
  // Takes all nodes back, then up again, and finalizes.
  Task<absl::Status> Finish();
  std::vector<Harm> Harms();

 private:
  void Check();
  bool Runs(const NodeWorld& node, uint32_t release) const;
  // Restarts the node with this release. If its directory refuses that, it runs the former one.
  void Install(NodeWorld* node, uint32_t release, bool by_crash);
  // Installs the release on one node after the other. Returns whether all ran it already.
  Task<absl::StatusOr<bool>> InstallEverywhere(uint32_t release);
  Task<void> Join(NodeWorld* at, runtime::Release release);
  Task<void> Finalize();

  Universe& universe_;
  ServerFounding& founding_;
  runtime::Random random_;
  SessionConnector connector_;
  uint32_t level_ = 1;                          // The highest level that any node has used.
  std::map<NodeId, runtime::Release> joiners_;  // They have a number, and may start at any time.
  std::set<NodeId> removed_;
  bool stopped_ = false;
};

void Upgrader::Check() {
  const auto check = [this](NodeId node, const runtime::Release& release) {
    if (release.newest >= runtime::LevelOf(level_) || removed_.contains(node)) return;
    universe_.Fail(absl::StrCat("UP-LEVEL: level ", level_, " is in use, but node ", node.value(),
                                " is a member with release ", release.number));
  };
  for (const auto& [id, world] : universe_.nodes()) {
    server::Node* const node = OpenNodeOf(*world);
    if (node == nullptr) continue;
    const uint32_t used = runtime::NumberOf(world->level().get());
    if (used > level_ && !stopped_) universe_.experiments().Probe("simulation.level_raised");
    level_ = std::max(level_, used);
    const std::set<NodeId>& removed = node->directory().known().removed();
    removed_.insert(removed.begin(), removed.end());
    check(id, node->directory().self().release);
  }
  for (const auto& [id, release] : joiners_) check(id, release);
}

bool Upgrader::Runs(const NodeWorld& node, uint32_t release) const {
  const ServerFounding::Releases& releases = founding_.releases.at(node.node());
  return OpenNodeOf(node) != nullptr && releases.installed == NumberedRelease(release) &&
         releases.opened == releases.installed;
}

void Upgrader::Install(NodeWorld* node, uint32_t release, bool by_crash) {
  founding_.releases.at(node->node()).installed = NumberedRelease(release);
  ServerNode* const program = FindServerNode(*node);
  if (program == nullptr) return;
  if (by_crash && !node->paused()) return node->Restart();
  program->Reopen();
}

Task<absl::StatusOr<bool>> Upgrader::InstallEverywhere(uint32_t release) {
  bool all = true;
  for (const NodeId id : founding_.plan.nodes) {
    NodeWorld* const node = &universe_.node(id);
    if (Runs(*node, release)) continue;
    all = false;
    if (founding_.releases.at(id).installed != NumberedRelease(release)) {
      Install(node, release, /*by_crash=*/random_.Chance(0.1));
    }
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(random_.Exponential(400ms)));
  }
  co_return all;
}

Task<void> Upgrader::Join(NodeWorld* at, runtime::Release release) {
  const absl::StatusOr<cluster::Joined> joined =
      co_await cluster::AskToJoin(&at->network(), at->node(), 10s, release);
  if (joined.ok()) joiners_[joined->identity.node] = std::move(release);
  if (absl::IsFailedPrecondition(joined.status())) {
    universe_.experiments().Probe("simulation.join_refused");
  }
}

// A refused finalize makes the joiners known, and the operator then removes them.
Task<void> Upgrader::Finalize() {
  workload::PatientClient client(&connector_, {});
  if ((co_await client.RunOnce("SELECT isochron.finalize()")).ok()) co_return;
  const std::string remove =
      absl::StrCat("SELECT isochron.remove_node(node) FROM isochron.nodes WHERE node > ",
                   founding_.plan.nodes.size());
  (co_await client.RunOnce(remove)).IgnoreError();
}

Task<absl::Status> Upgrader::Work() {
  while (!stopped_) {
    CO_RETURN_IF_ERROR((co_await InstallEverywhere(level_ + 1)).status());
    co_await Finalize();
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(100ms));
  }
  co_return absl::OkStatus();
}

Task<absl::Status> Upgrader::Finish() {
  // Each attempt restarts the nodes that refuse, so the pause lets them settle their promises.
  for (bool back = false; !back;) {
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(8s));
    CO_ASSIGN_OR_RETURN(back, co_await InstallEverywhere(level_));
  }
  const uint32_t next = level_ + 1;
  const auto uses_next = [next](const auto& node) {
    return OpenNodeOf(*node.second) != nullptr &&
           node.second->level().get() == runtime::LevelOf(next);
  };
  while (!std::ranges::all_of(universe_.nodes(), uses_next)) {
    CO_ASSIGN_OR_RETURN(const bool up, co_await InstallEverywhere(next));
    if (up) co_await Finalize();
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(100ms));
  }
  co_return absl::OkStatus();
}

std::vector<Harm> Upgrader::Harms() {
  const auto go_back = [this](NodeWorld* /*coordinator*/) -> std::function<void()> {
    const int64_t drawn = random_.Uniform(1, std::ssize(universe_.nodes()));
    Install(&universe_.node(NodeId(static_cast<uint32_t>(drawn))), level_, /*by_crash=*/true);
    return [] {};
  };
  const auto join = [this](NodeWorld* node) -> std::function<void()> {
    if (OpenNodeOf(*node) == nullptr) return nullptr;
    FindServerNode(*node)->Spawn(Join(node, NumberedRelease(level_)));
    return [] {};
  };
  return {{"go-back", go_back}, {"old-node-joins", join}};
}

void RunSqlUpgrade(Universe* universe) {
  ServerCluster cluster(universe);
  Upgrader upgrader(universe, &cluster);
  SessionConnector connector(universe);
  workload::SqlBank bank(
      universe->random().Fork(), &connector,
      {.accounts = 10, .clients = 1, .auditors = 0, .shards = 2, .patience = 150s});
  cluster.Open();
  cluster.Begin(bank.Open());
  cluster.DemandEnd("the tables cannot be made although nothing has happened");
  const std::vector<Harm> faults =
      AllOf({ProcessHarms(universe), NetworkHarms(universe), DiskHarms(universe)});
  const std::vector<const char*> steps = {"cluster.wait.members", "cluster.wait.promises",
                                          "cluster.wait.level_commit"};
  Steering steering(universe, {{steps, upgrader.Harms(), /*every=*/3s},
                               {steps, Only({"crash", "deaf", "mute"}, faults), /*every=*/15s}});
  cluster.Begin(bank.Work(3600s));
  cluster.Begin(upgrader.Work());
  universe->RunFor(10s);
  cluster.Chaos(faults, 6s);
  steering.Stop();
  upgrader.Stop();
  bank.Stop();
  cluster.Settle();
  cluster.DemandEnd("a client waits for an answer long after all has healed");
  cluster.Begin(upgrader.Finish());
  cluster.DemandEnd("the nodes cannot go back, or cannot be finalized (UP-LEVEL)");
  cluster.Begin(bank.Close());
  cluster.DemandEnd("what was written cannot be read");
  universe->Note(bank.figures().transfers);
}

}  // namespace

Scenario SqlUpgradeScenario() {
  return {"sql-upgrade",
          "releases change during a finalize: every member reads the level in use",
          RunSqlUpgrade,
          {"simulation.level_raised", "simulation.release_refused", "simulation.join_refused",
           "cluster.promise_withdrawn"}};
}

}  // namespace simulation
