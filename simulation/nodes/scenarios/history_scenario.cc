// sql-history: old versions are kept for two seconds, while a writer leaves runs of deleted rows
// with live ones between them, and the table's shards split, merge and move.
//
// A read of any time returns exactly the rows of that time, or is refused (TX-STALE). It is never
// refused under a hold, nor in an open snapshot while the cluster is healthy (TX-HOLD).
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/substitute.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/experiments.h"
#include "simulation/nodes/scenarios/scenario_list.h"
#include "simulation/nodes/servers/server_cluster.h"
#include "simulation/protocol/paxos/paxos_harms.h"
#include "sql/engine/frame/settings/exact_time.h"
#include "sql/engine/history/holds.h"
#include "sql/engine/types/error.h"

namespace simulation {

using runtime::Task;
using namespace std::chrono_literals;

namespace {

class HistoryReaders {
 public:
  static constexpr runtime::Duration kRetention = 2s;

  HistoryReaders(simulated::Universe* universe, int nodes) : universe_(*universe), nodes_(nodes) {
    connector_.BeSteady();
  }

  // The nodes' own first commits can fill a drawn log window, and the shard then refuses others.
  Task<absl::Status> Create() {
    for (;;) {
      const Answer created = co_await Run(
          "CREATE TABLE churn (k int PRIMARY KEY, round int); INSERT INTO churn VALUES (-1, 0)");
      if (created.ok() || !sql::ReportOf(created.status()).sqlstate.starts_with("53"))
        co_return created.status();
      CO_RETURN_IF_ERROR(co_await runtime::SleepFor(20ms));
    }
  }

  // Row -1 counts the rounds. RowsAfter() is the model of this transaction.
  Task<void> WriteRound() {
    std::ignore =
        co_await Run(absl::Substitute("UPDATE churn SET round = round + 1 WHERE k = -1;"
                                      "DELETE FROM churn WHERE k >= 0 AND (k / 10 + $0) % 3 = 0;"
                                      "INSERT INTO churn SELECT k, $0 FROM generate_series(0, $1) k"
                                      " WHERE (k / 10 + $0) % 3 = 0 AND (k + $0) % 5 = 0",
                                      "(SELECT round FROM churn WHERE k = -1)", kLastKey));
  }

  Task<void> Reshape() {
    const char* const function = random_.Chance(0.6) ? "split_at" : "merge_at";
    std::ignore = co_await Run(absl::StrCat("SELECT isochron.", function, "('churn', '",
                                            15 * random_.Uniform(1, 3), "')"));
  }

  Task<void> ReadWithoutHold() {
    const Answer read = co_await Run(
        absl::StrCat("SET isochron.read_staleness = ", random_.Uniform(1, 9000)), kRead);
    if (Judge(read)) Reach("sql.history_collected");
  }

  Task<void> TakeHold() {
    const runtime::NodeId id(static_cast<uint32_t>(random_.Uniform(1, nodes_)));
    ServerNode* const server = FindServerNode(universe_.node(id));
    if (server == nullptr || server->node() == nullptr) co_return;
    server->SpawnWhileOpen(HoldPresent(server->node(), runtime::Now()));
  }

  Task<void> ReadAtOldestHold() {
    holds_.erase(holds_.begin(), holds_.upper_bound(runtime::Now()));
    if (holds_.empty()) co_return;
    const auto [ends, at] = *holds_.begin();
    const Answer read = co_await Run(
        absl::StrCat("SET isochron.read_timestamp = '", sql::ExactText(at), "'"), kRead);
    if (Judge(read) && runtime::Now() < ends)
      universe_.Fail("TX-HOLD: a read at a held timestamp was refused");
    if (read.ok() && ends - runtime::Now() < kRetention) Reach("sql.history_held");
  }

  Task<absl::Status> KeepSnapshotOpen() {
    CO_ASSIGN_OR_RETURN(const auto connection, co_await connector_.Connect());
    const Answer first = co_await connection->Run(absl::StrCat("BEGIN READ ONLY;", kRead));
    if (!first.ok()) co_return absl::OkStatus();
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(kHoldLength));
    if (Judge(co_await connection->Run(kRead)))
      universe_.Fail("TX-HOLD: an open snapshot lost its versions");
    co_return absl::OkStatus();
  }

 private:
  using Answer = absl::StatusOr<std::vector<workload::SqlResult>>;
  static constexpr runtime::Duration kHoldLength = 9s;
  static constexpr int kLastKey = 59;
  static constexpr char kRead[] = "SELECT k, round FROM churn ORDER BY k";

  static auto RowsAfter(int rounds) {
    workload::SqlResult expected;
    expected.rows.push_back({"-1", absl::StrCat(rounds)});
    for (int k = 0; k <= kLastKey; ++k) {
      const int round = rounds - (k / 10 + rounds) % 3;
      if (round > 0 && (k + round) % 5 == 0)
        expected.rows.push_back({absl::StrCat(k), absl::StrCat(round)});
    }
    return expected.rows;
  }

  // Compares any rows with the model. Returns whether the read was refused as too old.
  bool Judge(const Answer& read) {
    if (!read.ok()) return sql::ReportOf(read.status()).sqlstate == sql::sqlstate::kSnapshotTooOld;
    const auto& rows = read->back().rows;
    int rounds = 0;
    if (rows.empty() || !absl::SimpleAtoi(*rows[0][1], &rounds) || rows != RowsAfter(rounds)) {
      universe_.Fail("TX-STALE: a read of the past returned rows that never existed together");
    }
    return false;
  }

  Task<Answer> Run(std::string first, std::string second = "") {
    CO_ASSIGN_OR_RETURN(const auto connection, co_await connector_.Connect());
    Answer answer = co_await connection->Run(first);
    if (answer.ok() && !second.empty()) answer = co_await connection->Run(second);
    co_return answer;
  }

  // Runs on the node. `asked` is on the universe's clock.
  Task<void> HoldPresent(server::Node* node, runtime::MonotonicTime asked) {
    if (!node->truetime().TimeSafe()) co_return;
    const runtime::Timestamp at = node->truetime().Now().latest;
    const sql::HistoryHold hold{absl::StrCat(at.nanoseconds()), "test", at, at + kHoldLength + 1s};
    const absl::Status held = co_await sql::SetHold(&node->gateway(), hold);
    if (held.ok() && node->truetime().TimeSafe() &&
        node->truetime().Now().latest < at + kRetention) {
      holds_[asked + kHoldLength] = at;
    }
  }

  void Reach(const char* probe) { universe_.node(runtime::NodeId(1)).experiments().Probe(probe); }

  simulated::Universe& universe_;
  const int nodes_;
  runtime::Random random_ = universe_.random().Fork();
  SessionConnector connector_{&universe_};
  std::map<runtime::MonotonicTime, runtime::Timestamp>
      holds_;  // By the time until which they last.
};

}  // namespace

void RunSqlHistoryScenario(simulated::Universe* universe) {
  ServerCluster cluster(universe);
  cluster.node_options().shards.machine.version_retention = HistoryReaders::kRetention;
  cluster.node_options().host.collect_period = 500ms;
  HistoryReaders readers(universe, cluster.nodes());
  cluster.Open();
  cluster.Begin(readers.Create());
  cluster.DemandEnd("the table cannot be made although nothing has happened");
  cluster.Repeat(std::bind_front(&HistoryReaders::WriteRound, &readers), 250ms);
  cluster.Repeat(std::bind_front(&HistoryReaders::Reshape, &readers), 500ms);
  cluster.Begin(readers.KeepSnapshotOpen());
  universe->RunFor(10s);
  cluster.Repeat(std::bind_front(&HistoryReaders::ReadWithoutHold, &readers), 100ms);
  universe->RunFor(5s);
  cluster.Repeat(std::bind_front(&HistoryReaders::TakeHold, &readers), 3s);
  cluster.Repeat(std::bind_front(&HistoryReaders::ReadAtOldestHold, &readers), 300ms);
  cluster.Chaos(AllOf({ProcessHarms(universe), ClockHarms(universe), NetworkHarms(universe),
                       DiskHarms(universe), LeadHarms(universe)}),
                15s);
  cluster.Settle();
  universe->RunFor(5s);
  cluster.StopRepeating();
  cluster.DemandEnd("a client waits for an answer long after all has healed");
}

}  // namespace simulation
