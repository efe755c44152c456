#include "simulation/nodes/servers/server_cluster.h"

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "cluster/calls.h"
#include "runtime/base/status_macros.h"
#include "runtime/base/threshold.h"
#include "runtime/tasks/sleep.h"
#include "simulation/nodes/servers/standstill_watcher.h"
#include "simulation/protocol/frame/drawn_options.h"
#include "simulation/protocol/frame/pending_work.h"
#include "simulation/protocol/frame/region_harms.h"
#include "sql/engine/types/error.h"
#include "txn/gateway/lock_ledger.h"

namespace simulation {

using runtime::Duration;
using runtime::NodeId;
using runtime::Random;
using runtime::Task;
using namespace std::chrono_literals;

namespace {

constexpr int kReplicas = 3;
// A client takes seconds to abandon a dead connection, and its next one may be dead too.
constexpr Duration kSqlClientsEnd = 60s;
constexpr int kServerMessagesInLine = 100;
// Well below the ten minutes after which any silent node is replaced.
constexpr Duration kHealingMax = 240s;
// It is 0 in some of the runs with small thresholds. Their options of size are then small too.
constexpr runtime::Threshold kUsualOptions{1, 0};

// Runs on a node, and calls `gone` once a second.
Task<void> ExpectNoAnswer(simulated::Universe* universe, runtime::Network* network, NodeId gone) {
  while ((co_await runtime::SleepFor(1s)).ok()) {
    if ((co_await runtime::Call(network, cluster::kHealth, gone, {}, 1s)).ok()) {
      universe->Fail(absl::StrCat("SH-ADDRESSEE: another node answers for node ", gone.value()));
    }
  }
}

// PX-RECONFIG: the directory shows a configuration as soon as the leader has applied it. The other
// members need a majority of the old one until they learn that the change is chosen.
bool MajorityHasAdopted(simulated::Universe* universe, storage::GroupId id,
                        const paxos::Configuration& configuration) {
  std::set<paxos::ReplicaId> adopted;
  for (const paxos::Member& member : configuration.members()) {
    const ServerNode* const node = FindServerNode(universe->node(member.node));
    if (node == nullptr || node->node() == nullptr || node->node()->host() == nullptr) continue;
    const std::shared_ptr<paxos::Group> group = node->node()->loops().Of(id).FindGroup(id);
    if (group != nullptr && group->status().configuration == configuration) {
      adopted.insert(member.replica);
    }
  }
  return configuration.HasMajority(adopted);
}

}  // namespace

ServerCluster::ServerCluster(simulated::Universe* universe, Master master, Copies copies,
                             int shard_loops)
    : universe_(*universe) {
  Random& random = universe_.random();
  const simulated::UniverseOptions& asked = universe_.options();
  const int nodes = copies == Copies::kEverywhere
                        ? kReplicas
                        : asked.nodes.value_or(OneOf<int>(&random, {3, 3, 4, 5}));
  const auto shards = static_cast<int>(random.Uniform(1, 3));
  founding_.plan = cluster::PlanFounding(&random, nodes, shards, kReplicas);
  DrawOptions(master);
  node_options_.shard_loops = shard_loops;
  if (copies == Copies::kEverywhere) {
    node_options_.host.log_retained_bytes = paxos::HostOptions().log_retained_bytes;
  }
  for (const NodeId id : founding_.plan.nodes) AddNode(id);
  // Any work makes this node busy, so that its leaders are spread and split.
  if (master != Master::kUsual) universe_.node(founding_.plan.nodes.front()).SetItemCost(5ms);
  SetDistance(OneOf<Duration>(&random, {simulated::LinkFaults().delay_mean, 5ms, 20ms}));
}

void ServerCluster::SetDistance(Duration drawn) {
  const simulated::UniverseOptions& asked = universe_.options();
  const simulated::LinkFaults usual;
  frame_.SetDistance(asked.delay.value_or(asked.geography.empty() ? drawn : usual.delay_mean));
}

void ServerCluster::AddNode(NodeId id) {
  const int shard_loops = id == NodeId(3) ? 1 : node_options_.shard_loops;
  const auto program = [this, shard_loops](runtime::World& world) {
    server::NodeOptions options = node_options_;
    options.shard_loops = shard_loops;
    return std::make_unique<ServerNode>(&universe_, static_cast<simulated::NodeWorld*>(&world),
                                        &founding_, std::move(options));
  };
  const int session_loops = OneOf<int>(&universe_.random(), {1, 2, 2});
  frame_.AddNode(id, {.loops = shard_loops + session_loops, .program = program});
}

void ServerCluster::DrawOptions(Master master) {
  Random& random = universe_.random();
  node_options_.host = DrawHostOptions(&random);
  DrawGatewayOptions(&random, &node_options_.gateway);
  DrawShardOptions(&random, &node_options_.shards, &node_options_.gateway);
  // As on a real node, the largest commit that is not staged must fit into the Paxos window.
  const size_t window = node_options_.host.replica.open_bytes_max;
  node_options_.gateway.write_bytes_max = window / 8 * 3;
  node_options_.gateway.part_bytes = window / 32;
  if (random.Chance(0.25)) {
    // Ordinary statements and the steps of builds then spill and are staged (TX-STAGE).
    node_options_.gateway.write_bytes_max = OneOf<size_t>(&random, {400, 2000});
    node_options_.gateway.part_bytes = OneOf<size_t>(&random, {100, 400, 4000});
    node_options_.gateway.lock_bytes_max = OneOf<size_t>(&random, {16 << 10, 1 << 20});
  }
  if (!universe_.options().geography.empty()) {
    // A guard must outlast a trip between regions, and each few parts cost such a trip.
    Duration& guard = node_options_.shards.participant.guard_length;
    guard = std::max(guard, txn::ParticipantOptions().guard_length);
    node_options_.gateway.part_bytes = std::max<size_t>(node_options_.gateway.part_bytes, 2000);
  }
  // The prepare of a staged commit lists the locked ranges, and must fit into the Paxos window.
  node_options_.gateway.lock_bytes_max =
      std::min(node_options_.gateway.lock_bytes_max, window / 4 * txn::kEscalationFactor);
  if (kUsualOptions == 0) {
    DrawSmallLimits(&random, &node_options_.host, &node_options_.shards, &node_options_.gateway,
                    /*may_refuse=*/false);
  }
  // A fixed secret is enough in simulation.
  node_options_.front.clients.secret = std::string(32, 's');
  // The interval between the shard master's rounds.
  node_options_.master.look_every = OneOf<Duration>(&random, {1s, 5s});
  if (master == Master::kUsual) return;
  node_options_.master.look_every = OneOf<Duration>(&random, {200ms, 1s});
  node_options_.master.refused_pause = 500ms;
  node_options_.master.replace_after = OneOf<Duration>(&random, {5s, 600s});
  node_options_.master.rules.bytes_max = OneOf<uint64_t>(&random, {5'000, 50'000});
  node_options_.master.rules.bytes_min = node_options_.master.rules.bytes_max / 4;
  node_options_.master.requests_max = OneOf<double>(&random, {20, 5000});
}

std::string ServerCluster::PendingWork() const {
  std::string text;
  for (const NodeId id : frame_.nodes()) {
    const ServerNode* const node = FindServerNode(universe_.node(id));
    absl::StrAppend(&text, node == nullptr ? " down;" : node->PendingWork());
  }
  return text;
}

void ServerCluster::Open() { frame_.Open(); }

void ServerCluster::Begin(Task<absl::Status> work) {
  if (!universe_.violation().ok()) return;
  ++under_way_;
  universe_.Spawn(Judge(std::move(work)));
}

void ServerCluster::Repeat(std::function<Task<void>()> step, runtime::Duration pause) {
  Begin(RunRepeatedly(std::move(step), pause));
}

Task<absl::Status> ServerCluster::RunRepeatedly(std::function<Task<void>()> step,
                                                runtime::Duration pause) const {
  while (repeating_) {
    co_await step();
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(pause));
  }
  co_return absl::OkStatus();
}

Task<void> ServerCluster::Judge(Task<absl::Status> work) {
  const absl::Status done = co_await std::move(work);
  --under_way_;
  if (done.ok()) co_return;
  const sql::ErrorReport report = sql::ReportOf(done);
  const std::string why =
      absl::IsDataLoss(done)
          ? std::string(done.message())
          : absl::StrCat(report.message, report.detail.empty() ? "" : ": ", report.detail);
  if (absl::IsUnavailable(done)) {
    frame_.FailLiveness(why);
  } else {
    universe_.Fail(absl::StrCat("SQL: ", why));
  }
}

void ServerCluster::Demand(const std::function<bool()>& done, Duration limit,
                           absl::string_view what) {
  StandstillWatcher standstill(&universe_);
  const auto watched = [&] {
    standstill.Look();
    return done();
  };
  frame_.Demand(watched, limit, what);
}

void ServerCluster::DemandEnd(absl::string_view what, Duration extra) {
  const Duration limit = kSqlClientsEnd + kServerMessagesInLine * frame_.longest_delay();
  Demand([this] { return under_way_ == 0; }, limit + extra, what);
}

Duration ServerCluster::LongestCopy() const {
  return SnapshotMax(node_options_.host, frame_.longest_delay());
}

void ServerCluster::Chaos(std::vector<Harm> harms, Duration length) {
  frame_.Chaos(WithRegionHarms(&universe_, std::move(harms)), length);
}

void ServerCluster::Settle() { frame_.Settle(); }

void ServerCluster::DemandRest() {
  const txn::ShardServerOptions& shards = node_options_.shards;
  // A lagging replica keeps its stale transactions until a snapshot arrives, so allow time for one.
  const Duration limit = shards.participant.silence_max + shards.participant.guard_length +
                         2 * node_options_.host.replica.lease + 5s + LongestCopy();
  frame_.Demand([this] { return HasOnlyStagedParts(PendingWork()); }, limit,
                "locks, prepared transactions or outcomes stay when nothing goes on");
  // Each replica that leads in turn may keep the parts for the whole time.
  frame_.Demand([this] { return PendingWork().empty(); },
                limit + nodes() * shards.participant.parts_kept_for(),
                "staged parts stay when nothing goes on");
}

void ServerCluster::ReplaceDisk(NodeId old) {
  if (!frame_.Settle()) return;
  const NodeId next(static_cast<uint32_t>(nodes()) + 1);
  frame_.LoseNode(old);
  simulated::NodeWorld& witness = universe_.node(frame_.nodes().front());
  FindServerNode(witness)->Spawn(ExpectNoAnswer(&universe_, &witness.network(), old));
  founding_.replaces[next] = old;
  universe_.wire().GiveAddress(old, next);
  universe_.wire().links().PlaceBeside(next, old);
  AddNode(next);
  frame_.SetDistance(frame_.distance());
}

bool ServerCluster::AtFullStrength() const {
  const auto stays = [this](const paxos::Member& member) {
    return !member.learner() && std::ranges::count(frame_.nodes(), member.node) > 0;
  };
  const ServerNode* const node = FindServerNode(universe_.node(frame_.nodes().front()));
  if (node == nullptr || node->node() == nullptr) return false;
  return std::ranges::all_of(node->node()->directory().known().shards(), [&](const auto& one) {
    const paxos::Configuration& configuration = one.second.configuration;
    const std::vector<paxos::Member>& members = configuration.members();
    return one.second.descriptor.keys.empty() ||
           (configuration.voters() == kReplicas && std::ranges::all_of(members, stays) &&
            MajorityHasAdopted(&universe_, one.first, configuration));
  });
}

void ServerCluster::DemandFullStrength() {
  frame_.Demand([this] { return AtFullStrength(); }, kHealingMax,
                "a shard does not get its replicas back");
}

void ServerCluster::LoseMajority() {
  if (!universe_.violation().ok()) return;
  while (frame_.nodes().size() > 1) frame_.LoseNode(frame_.nodes().back());
  founding_.recovered = true;
  // The new cluster reuses the groups' numbers, so the old one's read guards must have ended.
  universe_.node(frame_.nodes().front()).Crash();
  universe_.RunFor(node_options_.shards.participant.guard_length + 1s);
  universe_.node(frame_.nodes().front()).Restart();
}

}  // namespace simulation
