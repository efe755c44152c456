#include "server/monitor/monitor.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <utility>

#include "cluster/directory/neighbours.h"
#include "runtime/admission/memory_gauge.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/metrics/log.h"
#include "runtime/metrics/metrics.h"
#include "runtime/tasks/sleep.h"
#include "runtime/tasks/when.h"
#include "runtime/world/blocking.h"
#include "runtime/world/clocks.h"
#include "runtime/world/rpc.h"
#include "server/features.h"
#include "server/monitor/history.h"
#include "server/off_loop.h"
#include "sql/engine/exec/spill/workspace.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/services/check/findings.h"
#include "storage/store/guards/whole_file.h"

namespace server {

namespace wire = ::isochron::server;

using runtime::NodeId;
using runtime::Task;
using namespace std::chrono_literals;

namespace {

constexpr runtime::Method<wire::FiguresRequest, wire::NodeFigures> kReadFigures{
    "/isochron.server.Node/Figures"};
constexpr runtime::Method<wire::SurveyRequest, wire::Survey> kReadSurvey{
    "/isochron.server.Node/Survey"};
// A surveyor may wait a second for the leaders, and another for the figures.
constexpr runtime::Duration kSurveyTimeout = 3s;
constexpr char kHistoryFile[] = "metrics-history";
constexpr runtime::Duration kSampleEvery = std::chrono::seconds(History::kResolutions[0].step);
constexpr runtime::Duration kSaveHistoryEvery = 5min;
// Each further thousand shards skip one sample before the leaders are asked again. A surveyor asks
// for all nodes, and so can afford more.
constexpr int64_t kShardsPerSample = 1000;
constexpr int64_t kShardsPerSharedSample = 10'000;

Task<absl::StatusOr<wire::NodeFigures>> FiguresMessage(NodeId node, std::vector<float> values) {
  if (values.empty()) co_return absl::UnavailableError("the node has no figures yet");
  wire::NodeFigures figures;
  figures.set_node(node.value());
  figures.mutable_values()->Add(values.begin(), values.end());
  co_return figures;
}

// Returns the shards' part of a survey.
wire::Survey SumUpShards(const shardmaster::Picture& picture, const cluster::ShardTable& known) {
  using shardmaster::Picture;
  std::set<NodeId> live;
  for (const Picture::Node& node : picture.nodes) {
    if (node.standing == Picture::Standing::kAlive) live.insert(node.node);
  }
  std::map<storage::GroupId, const Picture::Shard*> led;
  for (const Picture::Shard& shard : picture.shards) led[shard.group] = &shard;
  const auto is_missing = [&live](const paxos::Member& member) {
    return !member.learner() && !live.contains(member.node);
  };
  Heat heat;
  int shards = 0;
  int leaderless = 0;
  int incomplete = 0;
  for (const auto& [group, record] : known.by_group()) {
    if (record.descriptor.keys.empty()) continue;  // The shard was merged away.
    ++shards;
    const Picture::Shard* const shard = led[group];
    leaderless += shard == nullptr;
    incomplete += std::ranges::any_of(record.configuration.members(), is_missing) ||
                  (shard != nullptr && !shard->absent.empty());
    // A shard does not count its requests by range, so each gets an equal part.
    const auto ranges = static_cast<double>(record.descriptor.keys.size());
    for (const storage::KeyRange& range : record.descriptor.keys) {
      heat.push_back({range.start});
      if (shard == nullptr) continue;
      heat.back().requests = static_cast<float>(shard->load.requests / ranges);
      heat.back().writes = static_cast<float>(shard->load.writes / ranges);
    }
  }
  wire::Survey survey;
  survey.set_silent_nodes(static_cast<uint32_t>(picture.nodes.size() - live.size()));
  survey.set_shards(shards);
  survey.set_leaderless(leaderless);
  survey.set_missing_replicas(incomplete);
  std::ranges::sort(heat, {}, &HeatCell::start);
  survey.set_heat(EncodeHeat(std::move(heat)));
  return survey;
}

bool IsEventful(const wire::Survey& survey) {
  const absl::Span<const Figure> figures = Figures();
  const auto requests = static_cast<int>(
      std::ranges::find(figures, absl::string_view("requests"), &Figure::name) - figures.begin());
  const auto has_requests = [requests](const wire::NodeFigures& node) {
    return node.values_size() > requests && node.values(requests) > 0;
  };
  return survey.silent_nodes() + survey.leaderless() + survey.missing_replicas() > 0 ||
         std::any_of(survey.nodes().begin(), survey.nodes().end(), has_requests);
}

}  // namespace

struct Monitor::Gauges {
  explicit Gauges(runtime::Metrics* of_node) : metrics(*of_node) {}

  runtime::Metrics& metrics;
  runtime::Counter& processor =
      metrics.GetCounter("isochron_cpu_seconds_total", "Processor time of the process", {});
  runtime::Gauge& disk_size = metrics.GetGauge("isochron_disk_size_bytes",
                                               "Size of the file system of the data directory", {});
  runtime::Gauge& disk_free = metrics.GetGauge(
      "isochron_disk_free_bytes", "Free space on the file system of the data directory", {});
  runtime::Gauge& data =
      metrics.GetGauge("isochron_data_bytes", "Size of all files in the data directory", {});
  runtime::Gauge& memory = metrics.GetGauge(
      "isochron_memory_resident_bytes", "Resident memory of the process, without mapped files", {});
  runtime::Gauge& memory_limit = metrics.GetGauge(
      "isochron_memory_limit_bytes", "Memory of the machine, or the limit of the container", {});
  runtime::Gauge& memory_pressure = metrics.GetGauge(
      "isochron_memory_pressure",
      "0 if memory is ample, 1 if tight, 2 if full, 3 if exhausted, 4 if critical", {});
  runtime::Gauge& sql_memory = metrics.GetGauge(
      "isochron_sql_memory_bytes", "The part of --sql-memory that statements have reserved", {});
  runtime::Gauge& sql_memory_limit =
      metrics.GetGauge("isochron_sql_memory_limit_bytes", "The value of --sql-memory", {});
  runtime::Gauge& oldest_transaction =
      metrics.GetGauge("isochron_oldest_transaction_seconds",
                       "Age of the oldest open transaction of this node's sessions", {});
  runtime::Gauge& waiting =
      metrics.GetGauge("isochron_lock_waiters",
                       "Transactions that wait for a lock in the shards that this node leads", {});
  runtime::Gauge& longest_wait =
      metrics.GetGauge("isochron_longest_lock_wait_seconds",
                       "How long the first of the present lock waiters has waited", {});
  runtime::Gauge& silent_nodes =
      metrics.GetGauge("isochron_nodes_silent", "Nodes that do not answer this node", {});
  runtime::Gauge& shards = metrics.GetGauge("isochron_shards", "Shards of the cluster", {});
  runtime::Gauge& leaderless = metrics.GetGauge("isochron_shards_without_leader",
                                                "Shards that no node within reach leads", {});
  runtime::Gauge& missing_replicas =
      metrics.GetGauge("isochron_shards_missing_replicas",
                       "Shards with a replica that is lost or on a silent node", {});
};

Monitor::Monitor(runtime::World* world, cluster::ShardDirectory* directory,
                 shardmaster::ShardMaster* master, ClusterViews* views)
    : world_(*world),
      directory_(*directory),
      master_(*master),
      views_(*views),
      history_(std::make_shared<History>()),
      survey_(std::make_unique<Survey>()) {}

Monitor::~Monitor() = default;

void Monitor::Start(MonitorOptions options, sql::Database* database) {
  if (!options.read_machine) return;
  options_ = std::move(options);
  database_ = database;
  gauges_ = std::make_unique<Gauges>(&world_.metrics());
  answering_.push_back(runtime::Serve<wire::FiguresRequest, wire::NodeFigures>(
      &world_.network(), kReadFigures, &runtime::Executor::Current(),
      [this](NodeId, const wire::FiguresRequest&) {
        return FiguresMessage(world_.node(), figures_);
      }));
  answering_.push_back(runtime::Serve<wire::SurveyRequest, wire::Survey>(
      &world_.network(), kReadSurvey, &runtime::Executor::Current(),
      [this](NodeId, const wire::SurveyRequest&) { return OwnSurvey(); }));
  scope_.Spawn(Run());
  scope_.Spawn(sql::WatchCheckFindings(database));
}

Task<void> Monitor::Close() {
  answering_.clear();
  co_await scope_.Close();
  co_await Save();
}

int64_t Monitor::Now() const {
  return runtime::Duration(world_.clocks().Realtime().nanoseconds()) / 1s;
}

Task<void> Monitor::Run() {
  co_await MeasureMachine();
  history_ = co_await runtime::RunBlocking(&world_.blocking(), [this] {
    const auto bytes =
        storage::ReadWholeFile(&world_.files(), options_.directory + "/" + kHistoryFile);
    return std::make_shared<History>(bytes.ok() && *bytes ? History::Decode(**bytes) : History());
  });
  co_await DeriveFigures();
  runtime::MonotonicTime saved = runtime::Now();
  while (true) {
    // All nodes derive their figures at the same moment, and fetch each other's a little later.
    const runtime::Duration now(world_.clocks().Realtime().nanoseconds());
    if (!(co_await runtime::SleepFor(kSampleEvery - now % kSampleEvery + 10ms)).ok()) co_return;
    const int64_t time = Now() - 1;  // The sample describes the step that has just ended.
    co_await MeasureMachine();
    co_await MeasureTransactions();
    co_await DeriveFigures();
    if (!(co_await runtime::SleepFor(200ms)).ok()) co_return;
    absl::StatusOr<Survey> survey = co_await FetchSurvey();
    if (!survey.ok()) co_return;
    co_await Record(time, *std::move(survey));
    if (runtime::Now() - saved < kSaveHistoryEvery) continue;
    saved = runtime::Now();
    surveyor_ = {};  // The first node may be back.
    if (std::exchange(eventful_, false)) co_await Save();
  }
}

// --- The gauges ---

Task<void> Monitor::MeasureMachine() {
  const MachineUse use = co_await runtime::RunBlocking(&world_.blocking(), options_.read_machine);
  gauges_->disk_size.Set(static_cast<double>(use.disk_size));
  gauges_->disk_free.Set(static_cast<double>(use.disk_free));
  gauges_->data.Set(static_cast<double>(use.data));
  gauges_->memory.Set(static_cast<double>(use.memory));
  gauges_->memory_limit.Set(static_cast<double>(use.memory_limit));
  gauges_->memory_pressure.Set(static_cast<double>(runtime::LastMemoryPressure()));
  gauges_->processor.Add(std::max(
      0.0, std::chrono::duration<double>(use.processor).count() - gauges_->processor.value()));
  if (const sql::Workspace* const workspace = database_->options().workspace) {
    gauges_->sql_memory.Set(static_cast<double>(workspace->reserved()));
    gauges_->sql_memory_limit.Set(static_cast<double>(workspace->bytes_max()));
  }
}

Task<void> Monitor::MeasureTransactions() {
  std::vector<sql::SessionRecord> sessions =
      co_await database_->core().shared().SessionsWhere([](const sql::SessionRecord& session) {
        return session.state != "idle" && session.began != runtime::Timestamp::Min();
      });
  const size_t count = sessions.size();
  auto find_oldest = [sessions = std::move(sessions), now = database_->core().Now()] {
    runtime::Duration oldest{};
    for (const sql::SessionRecord& session : sessions)
      oldest = std::max(oldest, now - session.began);
    return oldest;
  };
  const runtime::Duration oldest = co_await OffLoop(&world_, count, std::move(find_oldest));
  gauges_->oldest_transaction.Set(std::chrono::duration<double>(oldest).count());

  const LockWaiters waiters = co_await views_.own().CountLockWaiters();
  gauges_->waiting.Set(static_cast<double>(waiters.transactions));
  gauges_->longest_wait.Set(std::chrono::duration<double>(waiters.longest_wait).count());
}

// --- Surveys ---

Task<absl::StatusOr<wire::Survey>> Monitor::FetchSurvey() {
  const auto& nodes = directory_.known().nodes();
  const auto first = nodes.lower_bound(surveyor_);
  if (first != nodes.end() && first->first < world_.node() &&
      !cluster::AllAreNeighbours(directory_.known()) &&
      world_.level().Allows(runtime::feature::kMonitorCalls)) {
    const NodeId asked = first->first;
    absl::StatusOr<Survey> survey = co_await runtime::Call(&world_.network(), kReadSurvey, asked,
                                                           wire::SurveyRequest(), kSurveyTimeout);
    if (survey.ok()) co_return survey;
    surveyor_ = NodeId(asked.value() + 1);
  }
  co_return co_await OwnSurvey();
}

Task<absl::StatusOr<wire::Survey>> Monitor::OwnSurvey() {
  CO_ASSIGN_OR_RETURN(const paxos::Permits::Permit turn, co_await surveying_.Take());
  const runtime::MonotonicTime began = runtime::Now();
  if (began < survey_due_) co_return *survey_;
  if (began >= shards_due_) co_await SurveyShards();
  co_await SurveyNodes();
  // A caller that gave up has cut the calls short, so their silence means nothing.
  const runtime::CancelScope* const cancel = co_await runtime::CurrentCancelScope();
  if (cancel != nullptr && cancel->cancelled()) {
    shards_due_ = began;
    co_return cancel->reason();
  }
  survey_due_ = began + kSampleEvery / 2;
  co_return *survey_;
}

Task<void> Monitor::SurveyShards() {
  const int64_t per_sample =
      cluster::AllAreNeighbours(directory_.known()) ? kShardsPerSample : kShardsPerSharedSample;
  const int64_t skipped = std::ssize(directory_.known().shards()) / per_sample;
  shards_due_ = runtime::Now() + skipped * kSampleEvery + kSampleEvery / 2;
  shardmaster::Picture picture = co_await master_.TakePicture();
  *survey_ = co_await runtime::RunBlocking(
      &world_.blocking(), [picture = std::move(picture), known = directory_.known().table()] {
        return SumUpShards(picture, known);
      });
}

Task<void> Monitor::SurveyNodes() {
  std::vector<Task<absl::StatusOr<wire::NodeFigures>>> asking;
  for (const auto& [node, record] : directory_.known().nodes()) {
    if (node != world_.node() && !world_.level().Allows(runtime::feature::kMonitorCalls)) continue;
    asking.push_back(
        runtime::Call(&world_.network(), kReadFigures, node, wire::FiguresRequest(), 1s));
  }
  survey_->clear_nodes();
  for (auto& reply : co_await runtime::WhenAll(std::move(asking))) {
    if (reply.ok()) *survey_->add_nodes() = *std::move(reply);
  }
}

// --- The history ---

Task<void> Monitor::DeriveFigures() {
  const std::chrono::duration<double> elapsed = runtime::Now() - read_at_;
  read_at_ = runtime::Now();
  figures_ = co_await runtime::RunBlocking(&world_.blocking(), [this, elapsed] {
    const MetricsReading before =
        std::exchange(reading_, ParseMetrics(world_.metrics().PrometheusText()));
    return before.empty() ? std::vector<float>()
                          : FiguresBetween(before, reading_, elapsed.count());
  });
}

Task<void> Monitor::Record(int64_t time, Survey survey) {
  gauges_->silent_nodes.Set(survey.silent_nodes());
  gauges_->shards.Set(static_cast<double>(survey.shards()));
  gauges_->leaderless.Set(static_cast<double>(survey.leaderless()));
  gauges_->missing_replicas.Set(static_cast<double>(survey.missing_replicas()));
  eventful_ = eventful_ || IsEventful(survey);
  history_ = co_await runtime::RunBlocking(&world_.blocking(), [old = history_, time,
                                                                survey = std::move(survey)] {
    auto longer = std::make_shared<History>(*old);
    longer->Add(time, {survey.nodes().begin(), survey.nodes().end()}, DecodeHeat(survey.heat()));
    return longer;
  });
  unsaved_ = true;
}

Task<void> Monitor::Save() {
  if (!std::exchange(unsaved_, false) || !world_.level().Allows(runtime::feature::kMetricsHistory))
    co_return;
  const absl::Status written =
      co_await runtime::RunBlocking(&world_.blocking(), [this, history = history_] {
        return storage::WriteWholeFile(&world_.files(), options_.directory, kHistoryFile,
                                       history->Encode());
      });
  if (written.ok()) co_return;
  world_.log().Write(runtime::Severity::kWarning, "server.metrics_history_not_saved",
                     {{"why", written.message()}});
}

}  // namespace server
