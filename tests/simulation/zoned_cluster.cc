#include "tests/simulation/zoned_cluster.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "paxos/group.h"
#include "runtime/base/check.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/run_on.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/object_store.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/session/session.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/format.h"
#include "txn/leader/shard_context.h"

namespace simulation {

using runtime::Task;
using namespace std::chrono_literals;

namespace {

constexpr int kZonedNodes = 3;

class LastValue final : public sql::ResultSink {
 public:
  LastValue(const sql::Session* session, std::string* value) : session_(*session), value_(*value) {}

  Task<absl::Status> Columns(sql::ResultColumns columns) override {
    if (!columns->empty()) type_ = columns->front().type;
    co_return absl::OkStatus();
  }
  Task<absl::Status> Rows(std::vector<sql::Row> rows) override {
    value_.clear();
    if (rows.back().empty()) co_return absl::OkStatus();
    const sql::Datum& last = rows.back().front();
    value_ = last.is_null() ? "NULL" : ToText(type_, last, session_.format());
    co_return absl::OkStatus();
  }
  Task<absl::Status> Complete(std::string) override { co_return absl::OkStatus(); }
  Task<absl::Status> BeginCopyIn(CopyFormat) override { co_return sql::NotSupported("COPY"); }
  Task<absl::StatusOr<std::optional<std::string>>> CopyData() override { co_return std::nullopt; }
  Task<absl::Status> BeginCopyOut(CopyFormat) override { co_return sql::NotSupported("COPY"); }
  Task<absl::Status> PutCopyData(std::string) override { co_return sql::NotSupported("COPY"); }
  Task<absl::Status> EndCopyOut() override { co_return sql::NotSupported("COPY"); }

 private:
  const sql::Session& session_;
  std::string& value_;
  sql::Type type_;
};

class MemoryStore final : public runtime::ObjectStore {
 public:
  absl::Status Put(const std::string& name, absl::string_view bytes) override {
    files_[name] = std::string(bytes);
    return absl::OkStatus();
  }
  absl::StatusOr<std::string> Get(const std::string& name) override {
    if (!files_.contains(name)) return absl::NotFoundError("there is no such file");
    return files_.at(name);
  }
  absl::Status Delete(const std::string& name) override {
    files_.erase(name);
    return absl::OkStatus();
  }
  absl::StatusOr<std::vector<runtime::ListedFile>> ListFiles(const std::string& folder) override {
    std::set<std::string> entries;
    for (const auto& [name, bytes] : files_) {
      absl::string_view rest = name;
      if (folder.empty() || absl::ConsumePrefix(&rest, folder + "/"))
        entries.emplace(rest.substr(0, rest.find('/')));
    }
    std::vector<runtime::ListedFile> listed;
    listed.reserve(entries.size());
    for (const std::string& entry : entries) listed.push_back({entry});
    return listed;
  }

 private:
  std::map<std::string, std::string> files_;
};

Task<absl::Status> RunExtended(sql::Session* session, std::string text, LastValue* sink) {
  CO_RETURN_IF_ERROR(co_await session->Prepare("", std::move(text), {}));
  CO_RETURN_IF_ERROR(co_await session->Revalidate(""));
  CO_RETURN_IF_ERROR(session->Bind("", "", {}));
  CO_RETURN_IF_ERROR((co_await session->Execute("", 0, sink, /*last=*/true)).status());
  co_return co_await session->Sync();
}

Task<ZonedCluster::Answer> RunInSession(sql::Database* database, std::vector<std::string> texts,
                                        ZonedCluster::Protocol protocol) {
  const runtime::MonotonicTime began = runtime::Now();
  ZonedCluster::Answer answer;
  if (protocol == ZonedCluster::Protocol::kLogin) {
    answer.status.Update((co_await database->FindRole("ada")).status());
    answer.status.Update((co_await database->CatalogForLogin()).status());
  }
  sql::Session session(database, {.user = "ada"});
  LastValue sink(&session, &answer.value);
  for (size_t i = 0; i < texts.size() && answer.status.ok(); ++i) {
    answer.status = co_await (protocol == ZonedCluster::Protocol::kExtended
                                  ? RunExtended(&session, texts[i], &sink)
                                  : session.Run(texts[i], &sink));
  }
  answer.took = runtime::Now() - began;
  co_return answer;
}

Task<void> StoreAnswer(sql::Database* database, Task<ZonedCluster::Answer> work,
                       std::optional<ZonedCluster::Answer>* answer) {
  *answer = co_await runtime::RunOn(database->loop(), std::move(work));
}

Task<void> RunAgainAndAgain(sql::Database* database, std::vector<std::string> texts) {
  while ((co_await runtime::SleepFor(20ms)).ok()) {
    co_await runtime::RunOn(database->loop(),
                            RunInSession(database, texts, ZonedCluster::Protocol::kSimple));
  }
}

Task<void> HandOverTo(std::shared_ptr<paxos::Group> group, runtime::NodeId node) {
  const paxos::ReplicaId successor = group->replica().configuration().FindNode(node)->replica;
  (co_await group->Abdicate(successor)).IgnoreError();
}

Task<void> FindFirstKey(sql::Database* database, std::string table, storage::Key* key) {
  const auto catalog = co_await database->NewestCatalog();
  const sql::Table& found = *(*catalog)->FindTable("", table);
  *key = sql::IndexPrefix(found.id, found.primary().id);
}

simulated::UniverseOptions OptionsWithRegions(runtime::Duration round_trip,
                                              const std::vector<std::string>& regions) {
  runtime::RoundTrips round_trips;
  for (const std::string& one : regions) {
    for (const std::string& other : regions) {
      if (one < other) round_trips.Set(one, other, round_trip);
    }
  }
  simulated::UniverseOptions options{.buggify = false};
  options.geography = *runtime::Geography::Of(regions, round_trips);
  return options;
}

}  // namespace

ZonedCluster::ZonedCluster(runtime::Duration round_trip, const shardmaster::Rules& rules,
                           bool caches_rows)
    : round_trip_(round_trip),
      universe_(/*seed=*/1,
                {.buggify = false, .link = {.delay_min = round_trip / 2, .delay_mean = 1us}}) {
  Open(kZonedNodes, rules, caches_rows);
}

ZonedCluster::ZonedCluster(runtime::Duration round_trip, const std::vector<std::string>& regions)
    : round_trip_(round_trip), universe_(/*seed=*/1, OptionsWithRegions(round_trip, regions)) {
  Open(static_cast<int>(regions.size()));
}

void ZonedCluster::Open(int nodes, const shardmaster::Rules& rules, bool caches_rows) {
  founding_.plan = cluster::PlanFounding(&universe_.random(), nodes, 1, kZonedNodes);
  server::NodeOptions options;
  options.master.rules = rules;
  if (!caches_rows) options.shards.machine.row_cache_bytes = 0;
  options.front.clients.secret = std::string(32, 's');
  options.front.database.compute_time = [] { return runtime::Duration(0); };
  options.front.backup.open_store = [store = std::make_shared<MemoryStore>()](const auto&) {
    return store;
  };
  const auto program = [this, options](runtime::World& world) {
    return std::make_unique<ServerNode>(&universe_, static_cast<simulated::NodeWorld*>(&world),
                                        &founding_, options);
  };
  for (const runtime::NodeId id : founding_.plan.nodes) {
    frame_.AddNode(id, {.loops = 2, .program = program});
  }
  CHECK(frame_.Open()) << universe_.violation();
}

simulated::NodeWorld& ZonedCluster::world(int node) {
  return universe_.node(runtime::NodeId(static_cast<uint32_t>(node)));
}

server::Node& ZonedCluster::NodeOf(int node) { return *FindServerNode(world(node))->node(); }

std::shared_ptr<paxos::Group> ZonedCluster::ReplicaOf(int node, const storage::Key& key) {
  const std::optional<txn::ShardLocation> shard = NodeOf(node).directory().Find(key);
  return shard ? NodeOf(node).host()->FindGroup(shard->group) : nullptr;
}

bool ZonedCluster::Leads(int node, const storage::Key& key) {
  const std::shared_ptr<paxos::Group> group = ReplicaOf(node, key);
  return group != nullptr && group->leading();
}

void ZonedCluster::CreateTable(const std::string& definition, int node) {
  const std::vector<std::string>& regions = universe_.options().geography.regions();
  const std::string zone =
      regions.empty() ? absl::StrCat("zone ", node % 3) : regions.at(static_cast<size_t>(node) - 1);
  const Answer made =
      Run(1, {absl::StrCat("CREATE TABLE ", definition, " WITH (leader_zone = '", zone, "')")});
  CHECK(made.status.ok()) << made.status;
  placed_.push_back({definition.substr(0, definition.find(' ')), node});
}

void ZonedCluster::AwaitLeaders() {
  const storage::Key system = sql::SystemPrefix(sql::SystemRows::kCatalogVersion);
  std::vector<std::pair<storage::Key, int>> wanted = {{system, 3}};
  for (const Placed& placed : placed_) {
    storage::Key key;
    FindServerNode(world(1))->SpawnWhileOpen(
        FindFirstKey(&NodeOf(1).front().database(), placed.table, &key));
    CHECK(universe_.RunUntil([&key] { return !key.empty(); }, 10s));
    wanted.emplace_back(key, placed.node);
  }
  const auto met = [this](const auto& one) { return Leads(one.second, one.first); };
  // The master moves the tables, and must then leave the first shard alone for a round.
  for (int seconds = 0, calm = 0; calm < 6; ++seconds) {
    CHECK_LT(seconds, 300) << "the leaders do not reach their zones";
    for (const int node : {1, 2}) {
      if (!Leads(node, system) || !std::all_of(wanted.begin() + 1, wanted.end(), met)) continue;
      FindServerNode(world(node))
          ->SpawnWhileOpen(HandOverTo(ReplicaOf(node, system), runtime::NodeId(3)));
    }
    universe_.RunFor(1s);
    calm = std::ranges::all_of(wanted, met) ? calm + 1 : 0;
  }
}

int ZonedCluster::CountShards(const std::vector<std::string>& tables) {
  const Answer counted = Run(
      1, {absl::StrCat("SELECT count(DISTINCT shard) FROM isochron.tables, unnest(shards) shard ",
                       "WHERE relid = ANY ('{", absl::StrJoin(tables, ","), "}'::regclass[])")});
  CHECK(counted.status.ok()) << counted.status;
  return std::stoi(counted.value);
}

void ZonedCluster::RestartAll() {
  for (const runtime::NodeId id : founding_.plan.nodes) universe_.node(id).Restart();
  universe_.RunFor(1s);
  const auto is_open = [this](runtime::NodeId id) {
    const ServerNode* const node = FindServerNode(universe_.node(id));
    return node != nullptr && node->node() != nullptr;
  };
  CHECK(
      universe_.RunUntil([&] { return std::ranges::all_of(founding_.plan.nodes, is_open); }, 60s));
}

ZonedCluster::Answer ZonedCluster::Run(int node, std::vector<std::string> statements,
                                       Protocol protocol) {
  sql::Database* const database = NodeOf(node).front().session_databases().front();
  std::optional<Answer> answer;
  FindServerNode(world(node))
      ->SpawnWhileOpen(
          StoreAnswer(database, RunInSession(database, std::move(statements), protocol), &answer));
  CHECK(universe_.RunUntil([&answer] { return answer.has_value(); }, 120s))
      << universe_.violation();
  return *std::move(answer);
}

std::string ZonedCluster::Ask(int node, const std::string& text) {
  const Answer answer = Run(node, {text});
  return answer.status.ok() ? answer.value : sql::ReportOf(answer.status).sqlstate;
}

void ZonedCluster::KeepBusy(int node, const std::string& text) {
  FindServerNode(world(node))
      ->SpawnWhileOpen(RunAgainAndAgain(NodeOf(node).front().session_databases().front(), {text}));
}

double ZonedCluster::TripsOf(const Answer& answer) const {
  return std::round(2 * std::chrono::duration<double>(answer.took) / round_trip_) / 2;
}

bool ZonedCluster::VisitsFirstShard(const std::function<void()>& work) {
  std::vector<txn::LoadMeter*> meters;
  for (int node = 1; node <= kZonedNodes; ++node) {
    const auto group = ReplicaOf(node, sql::SystemPrefix(sql::SystemRows::kCatalogVersion));
    meters.push_back(&txn::MachineOf(group).load());
    meters.back()->Restart();
    meters.back()->Look(runtime::MonotonicTime(0));
  }
  work();
  return std::ranges::any_of(meters, [](txn::LoadMeter* meter) {
    meter->Look(runtime::MonotonicTime::Max());
    const bool visited = meter->requests() > 0;
    meter->Restart();
    return visited;
  });
}

}  // namespace simulation
