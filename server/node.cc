#include "server/node.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cluster/group_record.h"
#include "cluster/records.h"
#include "paxos/group.h"
#include "runtime/blocking.h"
#include "runtime/clocks.h"
#include "runtime/deadline.h"
#include "runtime/executor.h"
#include "runtime/log.h"
#include "runtime/network.h"
#include "runtime/rest.h"
#include "runtime/sleep.h"
#include "runtime/status_macros.h"
#include "runtime/when.h"
#include "runtime/world.h"
#include "sql/exec/scan/scan_program.h"
#include "txn/shard/vacant_state.h"

namespace server {

using runtime::Duration;
using runtime::NodeId;
using runtime::Task;
using storage::GroupId;
using namespace std::chrono_literals;

namespace {

// How often the local replicas' state is published to the directory.
constexpr Duration kTellEvery = 500ms;
// The delay that batches several directory changes into one write.
constexpr Duration kSavePause = 200ms;
// The delay between attempts to open a full or failing disk.
constexpr Duration kDiskPause = 1s;
constexpr Duration kHandOverMax = 2s;
constexpr Duration kLastWords = 500ms;
constexpr Duration kServingPause = 20ms;

// Builds this node's record. Its start time exceeds the previous one even if the clock went back.
cluster::NodeRecord OwnRecord(runtime::World* world, const cluster::DataDirectory& data,
                              cluster::NodeRecord self) {
  self.node = data.identity().node;
  self.release = data.release();
  self.started = std::max(self.started, world->clocks().Realtime());
  const auto last = data.known().nodes().find(self.node);
  if (last != data.known().nodes().end()) {
    self.started = std::max(self.started, last->second.started + 1ns);
  }
  return self;
}

Task<absl::Status> HandOverGroup(std::shared_ptr<paxos::Group> group, paxos::ReplicaId successor) {
  co_return co_await group->Abdicate(successor);
}

// `range_changed` updates local routing immediately. Other nodes learn of the change by gossip.
txn::ShardServerOptions ShardOptionsWith(std::function<void(GroupId)> range_changed,
                                         txn::ShardServerOptions options) {
  options.range_changed = std::move(range_changed);
  options.programs = &sql::ScanProgram::Read;
  return options;
}

FrontOptions FrontOptionsWith(sql::TableShards* shards, sql::RowCounter* counter,
                              FrontOptions options) {
  options.database.table_shards = shards;
  options.database.row_counter = counter;
  return options;
}

}  // namespace

Node::Node(runtime::World* world, std::unique_ptr<truetime::TimeSource> source,
           std::unique_ptr<cluster::DataDirectory> data, NodeOptions options)
    : network_switch_(world),
      relay_(options.front.database.experiments ? &network_switch_.world() : world),
      world_(relay_.world()),
      options_(std::move(options)),
      data_(std::move(data)),
      truetime_(&world_, std::move(source), options_.truetime),
      clock_exchange_(&world_, {}),
      directory_(&world_, data_->identity().cluster, OwnRecord(&world_, *data_, options_.self),
                 data_->known(), options_.directory),
      shards_(&world_, &truetime_, &directory_,
              ShardOptionsWith([this](GroupId group) { PublishShard(group); }, options_.shards)),
      gateway_(&world_, &truetime_, &directory_, &shards_, options_.gateway),
      level_keeper_(&world_, data_.get(), &directory_, &gateway_),
      founder_(&world_, data_.get()),
      shard_agent_(&world_),
      master_(&world_, &directory_, &gateway_, options_.master),
      new_shards_(&world_, &directory_, &gateway_, &master_, &founder_),
      row_counts_(&world_, &directory_),
      front_(Base(), FrontOptionsWith(&new_shards_, &row_counts_, options_.front)),
      enrolment_(&world_, &directory_, &gateway_),
      scope_(runtime::Executor::Current()) {}

FrontBase Node::Base() {
  return {.world = &world_,
          .truetime = &truetime_,
          .directory = &directory_,
          .master = &master_,
          .shards = &shards_,
          .gateway = &gateway_,
          .network_switch = &network_switch_,
          .ready = [this]() -> absl::Status {
            if (host_ == nullptr) return starting_;
            RETURN_IF_ERROR(truetime_.CheckSafe());
            RETURN_IF_ERROR(host_->status());
            return directory_.CheckMajorities();
          }};
}

Node::~Node() { world_.network().SetClockStamper(nullptr); }

// --- Startup ---

Task<absl::Status> Node::Open() {
  if (!data_->known_error().ok()) {
    world_.log().Write(
        runtime::Severity::kWarning, "server.directory_ignored",
        {{"file", data_->path() + "/directory"}, {"why", data_->known_error().message()}});
  }
  world_.network().SetClockStamper(&truetime_);
  truetime_.Start();
  clock_exchange_.Start();
  directory_.Start();
  scope_.Spawn(FollowDirectory());
  co_await front_.Open();
  absl::Status opened = co_await truetime_.WaitUntilSafe();
  if (opened.ok()) opened = co_await OpenHost();
  if (!opened.ok()) {
    co_await Close(Leaving::kWithAll);
    co_return opened;
  }
  scope_.Spawn(TellDirectory());
  enrolment_.Start();
  level_keeper_.Start();
  shard_agent_.Start(host_.get(), &shards_, &truetime_);
  master_.Start(
      host_.get(), [this] { return front_.database().NewestCatalog(); },
      front_.session_databases());
  new_shards_.Start(host_.get());
  row_counts_.Start(host_.get());
  co_return absl::OkStatus();
}

paxos::HostOptions Node::HostOptions() const {
  paxos::HostOptions options = options_.host;
  options.log_directory = data_->path() + "/log";
  options.store.directory = data_->path() + "/store";
  options.find_vacant_state = txn::FindVacantState;
  return options;
}

paxos::StateMachineFactory Node::Factory() {
  return shards_.Factory([this](GroupId group) { return founder_.FoundingOf(group); });
}

Task<absl::Status> Node::OpenHost() {
  paxos::HostOptions options = HostOptions();
  options.waits_for_disk = [this](const absl::Status& why) { starting_ = why; };
  for (bool logged = false; host_ == nullptr; logged = true) {
    absl::StatusOr<std::unique_ptr<paxos::Host>> host =
        co_await paxos::Host::Open(&world_, &truetime_, Factory(), options);
    if (!absl::IsResourceExhausted(host.status()) && !absl::IsUnavailable(host.status())) {
      CO_ASSIGN_OR_RETURN(host_, std::move(host));
      break;
    }
    starting_ = host.status();
    if (!logged) {
      world_.log().Write(runtime::Severity::kWarning, "server.waiting_for_disk",
                         {{"why", starting_.message()}});
    }
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(kDiskPause));
  }
  shards_.SetHost(host_.get());
  front_.SetHost(host_.get());
  co_return co_await founder_.Make(host_.get(), {});
}

Task<absl::Status> Node::WaitUntilServing() {
  absl::Status last = absl::UnavailableError("no shard is known yet");
  while (true) {
    std::vector<txn::Key> keys;
    for (const auto& [group, shard] : directory_.known().shards()) {
      keys.push_back(shard.descriptor.range.start);
    }
    const std::unique_ptr<txn::ReadOnly> reads = gateway_.BeginReadOnly(txn::ReadBound::Strong());
    if (!keys.empty()) last = (co_await reads->Get(std::move(keys))).status();
    if (last.ok() || !(co_await runtime::SleepFor(kServingPause)).ok()) co_return last;
  }
}

// --- Shutdown ---

Task<void> Node::Close(Leaving leaving) {
  // The master closes first because it uses the databases, which `front_` owns.
  co_await master_.Close();
  co_await front_.Close(leaving == Leaving::kHandsOver ? options_.grace : Duration(0));
  front_.SetHost(nullptr);
  if (leaving == Leaving::kHandsOver && host_ != nullptr) {
    co_await runtime::WithTimeout(kHandOverMax, HandOver());
    // Finish sending commit outcomes. Otherwise prepared participants would hold their locks until
    // they ask for the outcome themselves.
    co_await runtime::WithTimeout(kLastWords, shards_.AwaitIdle());
  }
  co_await scope_.Close();
  new_shards_.Close();
  row_counts_.Close();
  co_await shard_agent_.Close();
  co_await enrolment_.Close();
  co_await level_keeper_.Close();
  co_await gateway_.Close();
  shards_.SetHost(nullptr);
  if (host_ != nullptr) co_await host_->Close();
  host_.reset();
  co_await shards_.Close();
  co_await directory_.Close();
  co_await clock_exchange_.Close();
  co_await relay_.Close();
  co_await truetime_.Close();
  world_.network().SetClockStamper(nullptr);
}

Task<void> Node::HandOver() {
  std::vector<Task<absl::Status>> tasks;
  for (const std::shared_ptr<paxos::Group>& group : host_->groups()) {
    if (!group->leading()) continue;
    std::vector<paxos::ReplicaId> successors;
    for (const paxos::Member& member : group->replica().configuration().members()) {
      if (member.voter && member.node != world_.node()) successors.push_back(member.replica);
    }
    if (successors.empty()) continue;
    tasks.push_back(HandOverGroup(group, successors[tasks.size() % successors.size()]));
  }
  co_await runtime::WhenAll(std::move(tasks));
}

// --- The directory ---

void Node::PublishShard(GroupId id) {
  const std::shared_ptr<paxos::Group> group = host_ == nullptr ? nullptr : host_->FindGroup(id);
  const std::optional<cluster::ShardRecord> record =
      group == nullptr ? std::nullopt : cluster::RecordOf(group.get());
  if (record) directory_.Learn(*record);
}

Task<void> Node::TellDirectory() {
  Duration rest = kTellEvery;
  do {
    const runtime::MonotonicTime begin = runtime::Now();
    for (const std::shared_ptr<paxos::Group>& group : host_->groups()) {
      const std::optional<cluster::ShardRecord> record = cluster::RecordOf(group.get());
      if (record) directory_.Learn(*record);
      const auto known = directory_.known().shards().find(group->id());
      if (known == directory_.known().shards().end()) continue;
      group->OnReportedMembers(known->second.configuration, known->second.configured_at);
    }
    rest = runtime::RestAfter(begin, kTellEvery);
    const absl::Status made = co_await founder_.MakeMissing(host_.get(), &directory_.known());
    if (!made.ok()) {
      world_.log().Write(runtime::Severity::kWarning, "server.replicas_not_made",
                         {{"why", made.message()}});
    }
  } while ((co_await runtime::SleepFor(rest)).ok());
}

Task<void> Node::FollowDirectory() {
  uint64_t saved = 0;
  while ((co_await directory_.WaitForNews(saved)).ok()) {
    saved = directory_.revision();
    std::vector<NodeId> nodes;
    for (const auto& [node, record] : directory_.known().nodes()) nodes.push_back(node);
    truetime_.SetClusterNodes(nodes.size());
    relay_.SetNodes(nodes);
    clock_exchange_.SetPeers(std::move(nodes));
    const absl::Status written = co_await runtime::RunBlocking(
        &world_.blocking(), [data = data_.get(), bytes = ToBytes(directory_.known())] {
          return data->SaveDirectory(bytes);
        });
    if (!written.ok()) {
      world_.log().Write(runtime::Severity::kWarning, "server.directory_not_saved",
                         {{"why", written.message()}});
    }
    if (!(co_await runtime::SleepFor(kSavePause)).ok()) co_return;
  }
}

}  // namespace server
