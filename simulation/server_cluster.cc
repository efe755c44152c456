#include "simulation/server_cluster.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "simulation/drawn_options.h"
#include "sql/types/error.h"

namespace simulation {

using runtime::Duration;
using runtime::NodeId;
using runtime::Random;
using runtime::Task;
using runtime::operator""ms;
using runtime::operator""s;

namespace {

constexpr int kReplicas = 3;
constexpr Duration kClocksSettle = 90s;
// Clients give a connection up after some seconds, and may meet another one that helps as little.
constexpr Duration kClientsEnd = 60s;
constexpr int kMessagesInLine = 100;

Task<void> CountUp(Task<void> task, int* count) {
  co_await std::move(task);
  ++*count;
}

}  // namespace

ServerCluster::ServerCluster(simulated::Universe* universe, Master master) : universe_(*universe) {
  Random& random = universe_.random();
  const int nodes = OneOf<int>(&random, {3, 3, 4, 5});
  const auto shards = static_cast<int>(random.Uniform(1, 3));
  founding_.plan = cluster::PlanFounding(&random, nodes, shards, kReplicas);
  DrawOptions(master);
  for (const NodeId id : founding_.plan.nodes) {
    universe_.AddNode(id, {.program = [this](runtime::World& world) {
                        return std::make_unique<ServerNode>(
                            &universe_, static_cast<simulated::NodeWorld*>(&world), &founding_,
                            node_options_);
                      }});
  }
  const simulated::LinkFaults usual;
  distance_ = OneOf<Duration>(&random, {usual.delay_mean, 5ms, 20ms});
  for (const NodeId from : founding_.plan.nodes) {
    for (const NodeId to : founding_.plan.nodes) {
      if (from != to) universe_.link(from, to).delay_mean = distance_;
    }
  }
}

void ServerCluster::DrawOptions(Master master) {
  Random& random = universe_.random();
  node_options_.host = DrawHostOptions(&random);
  DrawGatewayOptions(&random, &node_options_.gateway);
  DrawShardOptions(&random, &node_options_.shards, &node_options_.gateway);
  // Nobody guesses here.
  node_options_.front.clients.secret = std::string(32, 's');
  // Between looks at who should lead and have replicas.
  node_options_.master.look_every = OneOf<Duration>(&random, {1s, 5s});
  if (master == Master::kUsual) return;
  node_options_.master.look_every = OneOf<Duration>(&random, {200ms, 1s});
  node_options_.master.refused_pause = 500ms;
  node_options_.master.replace_after = OneOf<Duration>(&random, {5s, 600s});
  node_options_.master.rules.bytes_max = OneOf<uint64_t>(&random, {5'000, 50'000});
  node_options_.master.rules.bytes_min = node_options_.master.rules.bytes_max / 4;
  node_options_.master.requests_max = OneOf<double>(&random, {20, 5000});
}

bool ServerCluster::AllHealthy() const {
  return std::ranges::all_of(founding_.plan.nodes, [this](NodeId id) {
    const ServerNode* const node = FindServerNode(universe_.node(id));
    return node != nullptr && node->healthy();
  });
}

std::string ServerCluster::Unrest() const {
  std::string text;
  for (const NodeId id : founding_.plan.nodes) {
    const ServerNode* const node = FindServerNode(universe_.node(id));
    absl::StrAppend(&text, node == nullptr ? " down;" : node->Unrest());
  }
  return text;
}

void ServerCluster::FailForLife(absl::string_view what) {
  std::string text = absl::StrCat("LIVENESS: ", std::string(what));
  for (const NodeId id : founding_.plan.nodes) {
    const ServerNode* const node = FindServerNode(universe_.node(id));
    absl::StrAppend(&text, "; node ", id.value(), node == nullptr ? " down" : node->Describe());
  }
  universe_.Fail(text);
}

void ServerCluster::Open() {
  if (!universe_.RunUntil([this] { return AllHealthy(); }, kClocksSettle)) {
    FailForLife("a node is not well although nothing has happened to it");
  }
}

void ServerCluster::Begin(Task<absl::Status> work) {
  if (!universe_.violation().ok()) return;
  ++under_way_;
  universe_.Spawn(Judge(std::move(work)));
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
    FailForLife(why);
  } else {
    universe_.Fail(absl::StrCat("SQL: ", why));
  }
}

void ServerCluster::DemandEnd(absl::string_view what) {
  if (!universe_.violation().ok()) return;
  const Duration limit = kClientsEnd + kMessagesInLine * distance_;
  if (!universe_.RunUntil([this] { return under_way_ == 0; }, limit)) FailForLife(what);
}

void ServerCluster::Chaos(std::vector<Harm> harms, Duration length) {
  if (!universe_.violation().ok()) return;
  nemesis_.emplace(&universe_, NemesisOptions{.harms = std::move(harms)});
  int ended = 0;
  universe_.Spawn(CountUp(nemesis_->Reign(length), &ended));
  // The nemesis may be at rest when its reign ends.
  universe_.RunUntil([&ended] { return ended > 0; }, length + 60s);
  universe_.experiments().SetBuggify(false);
}

void ServerCluster::Settle() {
  if (!universe_.violation().ok()) return;
  if (!universe_.RunUntil([this] { return AllHealthy(); }, kClocksSettle)) {
    FailForLife("a node is not well long after all has healed");
  }
}

void ServerCluster::DemandRest() {
  if (!universe_.violation().ok()) return;
  const txn::ShardServerOptions& shards = node_options_.shards;
  // A replica knows what it had before until it has a snapshot.
  const Duration limit = shards.participant.silence_max + shards.participant.guard_length +
                         2 * node_options_.host.replica.lease + 5s +
                         SnapshotMax(node_options_.host, distance_);
  if (!universe_.RunUntil([this] { return Unrest().empty(); }, limit)) {
    FailForLife("locks, prepared transactions or outcomes stay when nothing goes on");
  }
}

}  // namespace simulation
