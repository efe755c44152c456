#include "server/node.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cluster/calls.h"
#include "cluster/directory/neighbours.h"
#include "cluster/directory/records.h"
#include "cluster/time/masters_row.h"
#include "runtime/base/status_macros.h"
#include "runtime/metrics/log.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/blocking.h"
#include "runtime/world/clocks.h"
#include "runtime/world/network.h"
#include "runtime/world/world.h"
#include "server/cluster_time.h"
#include "server/region_view.h"
#include "server/sharding/local_tables.h"
#include "server/sharding/table_wishes.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/leases/schema_lease.h"
#include "sql/engine/exec/scan/scan_program.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/rows/sql_cutter.h"

namespace server {

using runtime::Duration;
using runtime::NodeId;
using runtime::Task;
using storage::GroupId;
using namespace std::chrono_literals;

namespace {

// How often the directory is searched for missing founding replicas.
constexpr Duration kFoundEvery = 500ms;
// The delay that batches several directory changes into one write.
constexpr Duration kSavePause = 200ms;
// The file is only a cache, so a large one is written less often: it waits this long for each
// shard. A change of the nodes waits less, because a restarted node needs their addresses.
constexpr Duration kSavePausePerShard = 500us;
constexpr Duration kSaveNodesPausePerShard = 50us;
// The delay between attempts to open a full or failing disk.
constexpr Duration kDiskPause = 1s;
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

// Connects the node's HistoryKeeper with its shards.
NodeOptions WithHistoryBound(NodeOptions options) {
  sql::HistoryOptions& history = options.front.database.history;
  history.retention = options.shards.machine.version_retention;
  options.shards.machine.history = history.bound = std::make_shared<txn::HistoryBound>();
  return options;
}

// Makes the row files of gateways and stores hold SQL rows by column.
NodeOptions WithSqlCutter(NodeOptions options) {
  options.gateway.files.cutter = options.host.store.files.cutter = &sql::SqlCutter();
  return options;
}

FrontOptions FrontOptionsWith(sql::TableShards* shards, sql::RowCounter* counter,
                              FrontOptions options) {
  options.database.table_shards = shards;
  options.database.row_counter = counter;
  return options;
}

std::vector<shardmaster::ClientGateway> GatewaysOfSessions(
    const std::vector<sql::Database*>& databases) {
  std::vector<shardmaster::ClientGateway> gateways;
  gateways.reserve(databases.size());
  for (sql::Database* const database : databases) {
    gateways.push_back({database->loop(), &database->core().gateway()});
  }
  return gateways;
}

}  // namespace

void UseTinyFiles(NodeOptions* options) {
  constexpr size_t kBlockRows = 32;
  options->gateway.write_bytes_max = 900;
  options->gateway.file_bytes_min = 100;
  options->gateway.files.block_rows = kBlockRows;
  storage::RowFileOptions& files = options->host.store.files;
  files.block_rows = kBlockRows;
  files.cold_after = 100ms;
  files.fold_bytes_min = 100;
  files.fold_bytes = 32 << 10;
  options->host.collect_period = 200ms;
}

Node::Node(runtime::World* world, std::unique_ptr<truetime::TimeSource> source,
           std::unique_ptr<cluster::DataDirectory> data, NodeOptions options)
    : network_switch_(world),
      relay_(options.front.database.experiments ? &network_switch_.world() : world,
             options.shard_loops, cluster::kCompare.path),
      world_(relay_.world()),
      options_(WithSqlCutter(WithHistoryBound(std::move(options)))),
      data_(std::move(data)),
      time_refusal_(CheckClusterTime(*data_, *source, options_.cluster_time)),
      source_(WithClusterTime(&relay_, data_.get(), std::move(source), options_.cluster_time)),
      cluster_source_(dynamic_cast<cluster::ClusterSource*>(source_.get())),
      truetime_(&world_, std::move(source_),
                cluster_source_ == nullptr
                    ? options_.truetime
                    : cluster::ClusterSource::ForTrueTime(options_.truetime)),
      clock_exchange_(&world_, {}, &truetime_.peers().detector()),
      directory_(&world_, data_->identity().cluster, OwnRecord(&world_, *data_, options_.self),
                 data_->known(), options_.directory),
      loops_(BaseOfLoops(), &directory_),
      gateway_(&world_, &truetime_, &directory_, &shards(), options_.gateway),
      level_keeper_(&world_, data_.get(), &directory_, &gateway_),
      founder_(&world_, data_.get()),
      shard_agent_(&world_, &truetime_, &loops_),
      master_(&world_, &directory_, &gateway_, options_.master),
      new_shards_(&world_, &directory_, &gateway_, &master_, &founder_),
      row_counts_(&world_, &directory_),
      front_(Base(), FrontOptionsWith(&table_shards_, &row_counts_, options_.front)),
      enrolment_(&world_, &directory_, &gateway_),
      scope_(runtime::Executor::Current()) {}

FrontBase Node::Base() {
  return {.world = &world_,
          .truetime = &truetime_,
          .directory = &directory_,
          .master = &master_,
          .loops = &loops_,
          .gateway = &gateway_,
          .network_switch = &network_switch_,
          .ready = [this] { return CheckReady(); }};
}

absl::Status Node::CheckReady() {
  const auto because = [this](Readiness readiness, absl::Status status) {
    readiness_.Show(status.ok() ? Readiness::kReady : readiness);
    return status;
  };
  const absl::Status of_hosts = loops_.status();
  if (host() == nullptr) {
    const bool is_full = absl::IsResourceExhausted(of_hosts);
    return because(is_full ? Readiness::kDiskFull : Readiness::kStarting, of_hosts);
  }
  if (absl::Status clock = truetime_.CheckSafe(); !clock.ok()) {
    return because(Readiness::kClockUnsafe, std::move(clock));
  }
  if (!of_hosts.ok()) return because(ReadinessAfter(of_hosts), of_hosts);
  const auto counts = [this](const cluster::ShardRecord& shard) {
    return CountsForReadiness(directory_.known(), *front_.database().core().catalogs().LastKnown(),
                              shard);
  };
  return because(Readiness::kNoMajority, directory_.CheckMajorities(counts));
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
  if (cluster_source_ != nullptr && time_refusal_.ok()) cluster_source_->Start(&truetime_);
  if (time_refusal_.ok()) truetime_.Start();
  clock_exchange_.Start();
  directory_.Start();
  scope_.Spawn(FollowNodes());
  scope_.Spawn(SaveDirectory());
  co_await front_.Open();
  absl::Status opened = co_await WaitForClock();
  if (opened.ok()) opened = co_await OpenLoops();
  if (!opened.ok()) {
    co_await Close(Leaving::kWithAll);
    co_return opened;
  }
  scope_.Spawn(FoundMissing());
  sql::LoopShared& database = front_.database().core();
  scope_.Spawn(PassOnLocalReads(&database.catalogs(), &master_, &loops_,
                                GatewaysOfSessions(front_.session_databases())));
  if (database.schema_lease() != nullptr && !options_.self.region.empty()) {
    database.schema_lease()->WatchRegion(ViewFromRegion(options_.self.region, &directory_));
  }
  enrolment_.Start(cluster_source_);
  if (cluster_source_ != nullptr) {
    const Duration lease_max =
        std::max(options_.host.replica.lease + options_.host.slack_max, sql::SchemaLease::kLength);
    master_changer_.emplace(&world_, cluster_source_,
                            cluster::ChangerBaseOf(&directory_, &gateway_, lease_max));
    master_changer_->Start();
  }
  level_keeper_.Start();
  shard_agent_.Start();
  const auto wishes = [this](const isochron::server::ShardWishes* stored,
                             shardmaster::Rules defaults) {
    return ReadTableWishes(front_.backups().CatalogInUse(), stored, std::move(defaults));
  };
  master_.Start(&loops_, wishes, GatewaysOfSessions(front_.session_databases()));
  new_shards_.Start(host());
  row_counts_.Start(&loops_);
  co_return absl::OkStatus();
}

Task<absl::Status> Node::WaitForClock() {
  CO_RETURN_IF_ERROR(time_refusal_);
  CO_RETURN_IF_ERROR(co_await truetime_.WaitUntilSafe());
  // A rolling restart must not stop the next time master while this one is silent.
  if (cluster_source_ != nullptr) co_return co_await cluster_source_->WaitUntilServing();
  co_return absl::OkStatus();
}

cluster::ShardLoopBase Node::BaseOfLoops() {
  txn::ShardServerOptions shards = options_.shards;
  if (shards.programs == nullptr) shards.programs = &sql::ScanProgram::Read;
  // The audit trail can be large. The new record of a DROP comes before this key.
  shards.records_end = sql::SystemPrefix(sql::SystemRows::kAuditRecords);
  return {.world = &world_,
          .truetime = &truetime_,
          .data = data_->path(),
          .event_loops = options_.shard_loops,
          .host = options_.host,
          .shards = std::move(shards),
          .founding = [this](GroupId group) { return founder_.FoundingOf(group); }};
}

Task<absl::Status> Node::OpenLoops() {
  for (bool logged = false;; logged = true) {
    const absl::Status opened = co_await loops_.Open();
    if (opened.ok()) co_return co_await founder_.Make(host(), {});
    if (!absl::IsResourceExhausted(opened) && !absl::IsUnavailable(opened)) co_return opened;
    if (!logged) {
      world_.log().Write(runtime::Severity::kWarning, "server.waiting_for_disk",
                         {{"why", opened.message()}});
    }
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(kDiskPause));
  }
}

Task<absl::Status> Node::WaitUntilServing() {
  absl::Status last = absl::UnavailableError("no shard is known yet");
  while (true) {
    std::vector<txn::Key> keys;
    for (const auto& [group, shard] : directory_.known().shards()) {
      keys.push_back(shard.descriptor.keys.span().start);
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
  if (leaving == Leaving::kHandsOver) co_await loops_.HandOver();
  if (leaving == Leaving::kHandsOver && master_changer_) co_await master_changer_->HandOver();
  co_await scope_.Close();
  new_shards_.Close();
  row_counts_.Close();
  co_await shard_agent_.Close();
  if (master_changer_) co_await master_changer_->Close();
  co_await enrolment_.Close();
  co_await level_keeper_.Close();
  co_await gateway_.Close();
  co_await loops_.Close();
  co_await directory_.Close();
  co_await clock_exchange_.Close();
  if (cluster_source_ != nullptr) co_await cluster_source_->Close();
  co_await relay_.Close();
  co_await truetime_.Close();
  world_.network().SetClockStamper(nullptr);
}

// --- The directory ---

Task<void> Node::FoundMissing() {
  uint64_t searched = 0;
  do {
    const uint64_t revision = directory_.revision();
    const cluster::Directory news =
        directory_.journal().ChangesSince(searched).value_or(directory_.known());
    const absl::Status made = co_await founder_.MakeMissing(host(), &news);
    if (made.ok()) {
      searched = revision;
    } else {
      world_.log().Write(runtime::Severity::kWarning, "server.replicas_not_made",
                         {{"why", made.message()}});
    }
  } while ((co_await runtime::SleepFor(kFoundEvery)).ok());
}

Task<void> Node::FollowNodes() {
  uint64_t followed = 0;
  while ((co_await directory_.WaitForNews(followed)).ok()) {
    if (std::exchange(followed, directory_.revision()) >= directory_.journal().nodes_revision()) {
      continue;
    }
    std::vector<NodeId> nodes;
    for (const auto& [node, record] : directory_.known().nodes()) nodes.push_back(node);
    truetime_.SetClusterNodes(nodes.size());
    truetime_.SetNeighbours(cluster::NeighboursOf(directory_.known(), world_.node()));
    relay_.SetNodes(nodes);
    if (cluster_source_ != nullptr) cluster_source_->SetNodes(nodes);
    clock_exchange_.SetPeers(std::move(nodes));
    if (!(co_await runtime::SleepFor(kSavePause)).ok()) co_return;
  }
}

Task<void> Node::SaveDirectory() {
  uint64_t saved = 0;
  while ((co_await directory_.WaitForNews(saved)).ok()) {
    saved = directory_.revision();
    const absl::Status written = co_await runtime::RunBlocking(
        &world_.blocking(), [data = data_.get(), known = directory_.known()] {
          return data->SaveDirectory(ToBytes(known));
        });
    if (!written.ok()) {
      world_.log().Write(runtime::Severity::kWarning, "server.directory_not_saved",
                         {{"why", written.message()}});
    }
    const runtime::MonotonicTime began = runtime::Now();
    const int64_t shards = std::ssize(directory_.known().shards());
    Duration per_shard{};
    do {
      if (!(co_await runtime::SleepFor(kSavePause)).ok()) co_return;
      const bool of_nodes = directory_.journal().nodes_revision() > saved;
      per_shard = of_nodes ? kSaveNodesPausePerShard : kSavePausePerShard;
    } while (runtime::Now() < began + shards * per_shard);
  }
}

}  // namespace server
