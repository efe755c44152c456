#include "simulation/nodes/servers/server_node.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "cluster/recovery/recovery.h"
#include "paxos/group.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/run_on.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/blocking.h"
#include "runtime/world/experiments.h"
#include "server/sharding/recovered_tables.h"
#include "simulation/protocol/frame/pending_work.h"
#include "simulation/protocol/frame/simulated_source.h"
#include "txn/shard/shard_machine.h"

namespace simulation {

using runtime::Task;
using namespace std::chrono_literals;

namespace {

constexpr char kData[] = "data";
constexpr char kRecoveredData[] = "recovered";
constexpr runtime::Duration kServerPause = 200ms;
constexpr runtime::Duration kServerLookEvery = 100ms;

Task<void> RestartLater(simulated::NodeWorld* world) {
  if (!(co_await runtime::SleepFor(kServerPause)).ok()) co_return;
  if (!world->running()) world->Restart();
}

// Most batches of rows are quick. A few outlast a keep-alive interval or a schema lease.
runtime::Duration DrawComputeTime(runtime::World* world) {
  constexpr double kSlowShare = 0.005;
  if (!world->random().Chance(kSlowShare))
    return world->random().Exponential(std::chrono::microseconds(100));
  world->experiments().Probe("simulation.slow_statement");
  return world->random().Exponential(500ms);
}

Task<bool> ServeHere(sql::Database* database, std::shared_ptr<SessionLine> line) {
  co_await ServeSession(database, std::move(line));
  co_return true;
}

Task<void> ServeOnLoopOf(sql::Database* database, std::shared_ptr<SessionLine> line) {
  co_await runtime::RunOn(database->loop(), ServeHere(database, std::move(line)));
}

}  // namespace

ServerNode::ServerNode(simulated::Universe* universe, simulated::NodeWorld* world,
                       ServerFounding* founding, server::NodeOptions options)
    : universe_(*universe),
      world_(*world),
      founding_(*founding),
      options_(std::move(options)),
      scope_(world->loop(0)) {
  options_.front.database.workspace = &workspace_;
  if (!founding_.keeps_options && !options_.front.database.compute_time)
    options_.front.database.compute_time = [world] { return DrawComputeTime(world); };
  options_.gateway.scratch = &scratch_;
  scope_.Spawn(Main());
}

std::vector<std::shared_ptr<paxos::Group>> ServerNode::groups() const {
  std::vector<std::shared_ptr<paxos::Group>> all;
  if (!open_) return all;
  for (const cluster::ShardLoop* const loop : node_->loops().all()) {
    for (auto& group : loop->host()->groups()) all.push_back(std::move(group));
  }
  return all;
}

bool ServerNode::healthy() const {
  return open_ && node_->truetime().TimeSafe() && node_->loops().status().ok();
}

Task<void> ServerNode::Main() {
  while (true) {
    if (const absl::Status opened = co_await Open(); !opened.ok()) co_return StartAgain(opened);
    sessions_ = std::make_unique<runtime::TaskScope>(world_.loop(0));
    open_ = true;
    co_await Watch();
    world_.experiments().Probe("simulation.node_stopped");
    open_ = false;
    co_await sessions_->Close();
    co_await node_->Close(server::Node::Leaving::kHandsOver);
    node_.reset();
    sessions_.reset();
    port_.reset();
  }
}

Task<absl::Status> ServerNode::Open() {
  if (!founding_.begun.contains(world_.node())) {
    CO_RETURN_IF_ERROR(co_await runtime::RunBlocking(
        &world_.blocking(),
        [files = &world_.files(), node = world_.node(), plan = &founding_.plan] {
          return cluster::MakeFoundingNode(files, kData, node, *plan);
        }));
    founding_.begun.insert(world_.node());
  }
  const char* const path = founding_.recovered ? kRecoveredData : kData;
  if (founding_.recovered) {
    CO_ASSIGN_OR_RETURN(const cluster::RecoveryReport report,
                        co_await cluster::Recover(&world_, {.from = {kData}, .to = path},
                                                  server::ReadRecoveredTables));
    if (report.cut) world_.experiments().Probe("simulation.recovered_to_earlier_time");
    if (report.in_doubt > 0) world_.experiments().Probe("simulation.recovered_in_doubt");
  }
  CO_ASSIGN_OR_RETURN(std::unique_ptr<cluster::DataDirectory> data, co_await OpenData(path));
  const auto old = founding_.replaces.find(world_.node());
  const runtime::NodeId machine = old == founding_.replaces.end() ? world_.node() : old->second;
  server::NodeOptions options = options_;
  options.self.address = absl::StrCat("node ", machine.value());
  options.self.region = universe_.options().geography.RegionOf(machine);
  options.self.zone = options.self.region.empty() ? absl::StrCat("zone ", machine.value() % 3)
                                                  : options.self.region;
  // Tables in different shards put more of the protocol to the test.
  if (!founding_.keeps_options) options.front.database.spread_tables = universe_.seed() % 4 != 0;
  options.master.processor_time = [this] { return world_.ReadProcessorTime(options_.shard_loops); };
  node_ = std::make_unique<server::Node>(
      &world_, std::make_unique<SimulatedSource>(&world_, founding_.epsilon_min), std::move(data),
      std::move(options));
  co_return co_await node_->Open();
}

Task<absl::StatusOr<std::unique_ptr<cluster::DataDirectory>>> ServerNode::OpenData(
    const char* path) {
  const runtime::Release own = runtime::ThisRelease();
  ServerFounding::Releases& releases =
      founding_.releases.try_emplace(world_.node(), ServerFounding::Releases{own, own})
          .first->second;
  const runtime::Release tried = releases.installed;
  absl::StatusOr<std::unique_ptr<cluster::DataDirectory>> data =
      co_await runtime::RunBlocking(&world_.blocking(), [files = &world_.files(), path, tried] {
        return cluster::DataDirectory::Open(files, path, tried);
      });
  if (data.ok()) releases.opened = tried;
  if (!absl::IsFailedPrecondition(data.status()) || tried == releases.opened) co_return data;
  world_.experiments().Probe("simulation.release_refused");
  releases.installed = releases.opened;
  co_return absl::UnavailableError(data.status().message());
}

Task<void> ServerNode::Watch() {
  while (!reopen_) {
    const absl::Status status = node_->loops().status();
    if (absl::IsDataLoss(status)) StartAgain(status);
    if (!(co_await runtime::SleepFor(kServerLookEvery)).ok()) co_return;
  }
  reopen_ = false;
}

void ServerNode::StartAgain(const absl::Status& why) {
  if (absl::IsDataLoss(why) || absl::IsFailedPrecondition(why)) {
    return universe_.Fail(absl::StrCat(
        "PX-CHECKSUM: node ", world_.node().value(),
        " finds its data damaged, and nobody damaged it: ", std::string(why.message())));
  }
  world_.experiments().Probe("simulation.started_again");
  if (universe_.tracing()) {
    universe_.Trace(
        absl::StrCat("node ", world_.node().value(), " starts again: ", why.ToString()));
  }
  universe_.Spawn(RestartLater(&world_));
  world_.Crash();
}

bool ServerNode::Connect(std::shared_ptr<SessionLine> line) {
  if (!open_) return false;
  const std::vector<sql::Database*>& databases = node_->front().session_databases();
  const auto drawn = static_cast<size_t>(universe_.random().Uniform(0, std::ssize(databases) - 1));
  std::erase_if(lines_, [](const auto& one) { return one.expired(); });
  lines_.push_back(line);
  line->requests = &world_.metrics().GetCounter("isochron_simulated_requests_total",
                                                "Requests of simulated SQL clients", {});
  sessions_->Spawn(ServeOnLoopOf(databases[drawn], std::move(line)));
  return true;
}

Task<absl::StatusOr<std::unique_ptr<runtime::ByteStream>>> ServerNode::Port::Accept() {
  while (waiting.empty()) {
    arrived = {};
    CO_RETURN_IF_ERROR(co_await arrived.Wait());
  }
  std::unique_ptr<runtime::ByteStream> stream = std::move(waiting.front());
  waiting.pop_front();
  co_return stream;
}

void ServerNode::Accept(std::unique_ptr<runtime::ByteStream> stream) {
  world_.loop(0).Post([this, stream = std::move(stream)]() mutable {
    if (!open_) return;
    if (port_ == nullptr) {
      port_ = std::make_unique<Port>();
      node_->front().ServeSql(port_.get());
    }
    port_->waiting.push_back(std::move(stream));
    port_->arrived.Set(true);
  });
}

std::string ServerNode::Describe() {
  if (!open_) return " not open";
  std::string text = absl::StrCat(" clock ", truetime::ClockStateName(node_->truetime().state()),
                                  ", host ", node_->loops().status().ToString());
  for (const std::shared_ptr<paxos::Group>& group : groups()) {
    const paxos::GroupStatus status = group->status();
    absl::StrAppend(&text, ", group ", group->id().value(), " ", paxos::RoleName(status.role),
                    group->leading() ? " serving" : "", " leader ", status.leader.value(),
                    " chosen ", status.chosen_through.value(), " applied ", status.applied.value());
  }
  return absl::StrCat(text, PendingWork());
}

std::string ServerNode::PendingWork() const {
  if (!open_) return " not open;";
  std::string text;
  for (const std::shared_ptr<paxos::Group>& group : groups()) {
    const auto* const machine = dynamic_cast<const txn::ShardMachine*>(&group->state_machine());
    text += PendingWorkOf(group->id(), machine,
                          node_->shards().ServerOf(group->id()).FindShard(group->id()));
  }
  return text;
}

ServerNode* FindServerNode(const simulated::NodeWorld& node) {
  return dynamic_cast<ServerNode*>(node.program());
}

}  // namespace simulation
