// sql-load: a client loads tables and makes a column unique, while leaders change and nodes crash.
//
// A load spills, changes some of its own rows, and rolls some changes back. The table must then
// hold exactly the last values, or nothing if the load failed (TX-STAGE-AHEAD). Each shard gives a
// build one page, whose values may ascend and may repeat a value of another page. The build must
// find a duplicate if and only if there is one, and lose no row (SC-UNIQUE).
#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/experiments.h"
#include "simulation/nodes/scenarios/drawn_buckets.h"
#include "simulation/nodes/scenarios/scenario_list.h"
#include "simulation/nodes/servers/server_cluster.h"
#include "simulation/nodes/servers/session_connection.h"
#include "simulation/protocol/frame/nemesis.h"
#include "simulation/protocol/frame/steering.h"
#include "simulation/protocol/paxos/paxos_harms.h"
#include "sql/engine/types/error.h"

namespace simulation {

namespace {

class TableLoader {
 public:
  explicit TableLoader(simulated::Universe* universe)
      : universe_(*universe), random_(universe->random().Fork()) {}

  runtime::Task<absl::Status> Work() {
    SessionConnector first_node(&universe_);
    first_node.BeSteady();
    CO_ASSIGN_OR_RETURN(const auto connection, co_await first_node.Connect());
    CO_RETURN_IF_ERROR((co_await connection->Run("SET isochron.online_build_rows = 1")).status());
    for (int round = 0; !stopped_; ++round) {
      table_ = absl::StrCat("t", round);
      const absl::Status status = co_await LoadAndBuild(connection.get());
      if (absl::IsDataLoss(status)) co_return status;  // Faults explain the other errors.
      CO_RETURN_IF_ERROR(co_await runtime::SleepFor(std::chrono::milliseconds(100)));
    }
    co_return absl::OkStatus();
  }

  void Stop() { stopped_ = true; }
  size_t builds() const { return builds_; }

 private:
  using Values = std::map<int64_t, int64_t>;  // Column a, by id.
  static constexpr int64_t kRows = 90;

  runtime::Task<absl::Status> LoadAndBuild(workload::SqlConnection* connection) {
    const auto created = co_await connection->Run(
        absl::StrCat("CREATE TABLE ", table_, " (id int PRIMARY KEY", WithBuckets(universe_),
                     ", a int)", WithSplitsUnlessBuckets(universe_, "(30), (60)")));
    CO_RETURN_IF_ERROR(created.status());
    absl::Status loaded;
    for (const std::string& text : DrawLoad()) {
      if (loaded.ok()) loaded = (co_await connection->Run(text)).status();
    }
    if (!loaded.ok()) (co_await connection->Run("ROLLBACK")).IgnoreError();
    CO_ASSIGN_OR_RETURN(const std::string rows, co_await Read(connection));
    if (!loaded.ok() && rows.empty()) co_return loaded;
    if (rows == Expected()) co_return co_await Build(connection);
    co_return absl::DataLossError(
        absl::StrCat("TX-STAGE-AHEAD: a load left ", rows, " instead of ", Expected()));
  }

  // Returns the statements of a load, and sets `values_` to their result.
  std::vector<std::string> DrawLoad() {
    std::vector<std::string> texts = {absl::StrCat(
        "BEGIN; INSERT INTO ", table_, " SELECT n, 4 * n FROM generate_series(1, ", kRows, ") n")};
    for (int64_t id = 1; id <= kRows; ++id) values_[id] = 4 * id;
    for (int64_t i = random_.Uniform(0, 4); i > 0; --i) {
      if (random_.Chance(0.7)) {
        texts.push_back(DrawChange(&values_));
        continue;
      }
      Values undone = values_;
      texts.push_back(absl::StrCat("SAVEPOINT s; ", DrawChange(&undone), "; ROLLBACK TO s"));
    }
    texts.emplace_back("COMMIT");
    return texts;
  }

  std::string DrawChange(Values* values) {
    const int64_t first = random_.Uniform(1, kRows);
    const int64_t last = first + (random_.Chance(0.5) ? 0 : random_.Uniform(1, kRows / 2));
    const std::string where = absl::StrCat(" WHERE id BETWEEN ", first, " AND ", last);
    if (random_.Chance(0.2)) {
      values->erase(values->lower_bound(first), values->upper_bound(last));
      return absl::StrCat("DELETE FROM ", table_, where);
    }
    const int64_t shift = 2 * random_.Uniform(-kRows, kRows);
    for (auto& [id, a] : *values) a += id >= first && id <= last ? shift : 0;
    return absl::StrCat("UPDATE ", table_, " SET a = a + ", shift, where);
  }

  runtime::Task<absl::Status> Build(workload::SqlConnection* connection) {
    const std::string with = WithBuckets(universe_);
    const std::array<std::string, 3> changes = {
        absl::StrCat("CREATE UNIQUE INDEX ON ", table_, " (a)", with),
        absl::StrCat("ALTER TABLE ", table_, " ADD UNIQUE (a)", with, " DEFERRABLE"),
        absl::StrCat("ALTER TABLE ", table_, " DROP CONSTRAINT ", table_,
                     "_pkey, ADD PRIMARY KEY (a)", with)};
    const std::string& change = changes.at(random_.Next() % changes.size());
    const absl::Status built = (co_await connection->Run(change)).status();
    if (!built.ok() && !sql::HasState(built, sql::sqlstate::kUniqueViolation)) co_return built;
    ++builds_;
    universe_.node(runtime::NodeId(1))
        .experiments()
        .Probe(built.ok() ? "load.build_committed" : "load.duplicate_found");
    std::set<int64_t> distinct;
    for (const auto& [id, a] : values_) distinct.insert(a);
    if (built.ok() != (distinct.size() == values_.size())) {
      co_return absl::DataLossError(absl::StrCat(
          "SC-UNIQUE: ", change, built.ok() ? " missed" : " invented", " a duplicate"));
    }
    CO_ASSIGN_OR_RETURN(const std::string rows, co_await Read(connection));
    if (rows == Expected()) co_return absl::OkStatus();
    co_return absl::DataLossError(absl::StrCat("SC-UNIQUE: ", change, " changed the rows"));
  }

  // The condition makes the query use an index on a, once there is one.
  runtime::Task<absl::StatusOr<std::string>> Read(workload::SqlConnection* connection) const {
    const std::string query =
        absl::StrCat("SELECT string_agg(id || '=' || a, ' ' ORDER BY id) FROM ", table_,
                     " WHERE a BETWEEN -9999 AND 9999");
    CO_ASSIGN_OR_RETURN(const auto results, co_await connection->Run(query));
    co_return results.at(0).rows.at(0).at(0).value_or("");
  }
  std::string Expected() const { return absl::StrJoin(values_, " ", absl::PairFormatter("=")); }

  simulated::Universe& universe_;
  runtime::Random random_;
  std::string table_;
  Values values_;
  size_t builds_ = 0;
  bool stopped_ = false;
};

void RunSqlLoadScenario(simulated::Universe* universe) {
  using namespace std::chrono_literals;
  ServerCluster cluster(universe);
  TableLoader loader(universe);
  runtime::Random& random = universe->random();
  txn::GatewayOptions& gateway = cluster.node_options().gateway;
  gateway.write_bytes_max = static_cast<size_t>(random.Uniform(600, 2500));
  gateway.part_bytes = static_cast<size_t>(random.Uniform(100, 1000));
  cluster.Open();
  cluster.Begin(loader.Work());
  const Harm crash = Only({"crash"}, ProcessHarms(universe)).front();
  const Harm hand_over = Only({"hand-over"}, LeadHarms(universe)).front();
  for (int round = 0; round < 2; ++round) {
    universe->RunFor(random.Uniform(runtime::Duration(500ms), runtime::Duration(1s)));
    hand_over.inflict(&universe->node(runtime::NodeId(1)));
    universe->RunFor(random.Uniform(runtime::Duration(500ms), runtime::Duration(1s)));
    const runtime::NodeId victim(static_cast<uint32_t>(random.Uniform(2, cluster.nodes())));
    const auto restart = crash.inflict(&universe->node(victim));
    universe->RunFor(random.Uniform(runtime::Duration(100ms), runtime::Duration(2s)));
    if (restart != nullptr) restart();
  }
  loader.Stop();
  cluster.Settle();
  cluster.DemandEnd("a load or a build goes on long after all has healed");
  universe->Note(loader.builds());
}

}  // namespace

Scenario SqlLoadScenario() {
  return {
      "sql-load",
      "loads keep exactly their last writes, and builds find exactly the duplicates",
      RunSqlLoadScenario,
      {"txn.staged_ahead", "txn.file_installed", "load.build_committed", "load.duplicate_found"}};
}

}  // namespace simulation
