// sql-overload: crowds of clients ask more of one node than it has room for (ADMIT-QUEUE).
//
// 1. Short statements flood the node, and then reports do, each beside other roles and classes.
// 2. Long reports fill it, and a quick report with a short timeout must still run.
// 3. Reports flood it under faults.
//
// Blocks write beside each flood. In the end their table is exact, and all room is free.
#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "runtime/admission/throttle.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/run_on.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/experiments.h"
#include "simulation/nodes/overload/queue_history.h"
#include "simulation/nodes/overload/watched_session.h"
#include "simulation/nodes/scenarios/scenario_list.h"
#include "simulation/nodes/servers/node_client.h"
#include "simulation/nodes/servers/server_cluster.h"
#include "simulation/protocol/paxos/paxos_harms.h"
#include "sql/engine/session/database.h"

namespace simulation {

using runtime::Duration;
using runtime::Task;
using namespace std::chrono_literals;

namespace {

class OverloadRun {
 public:
  explicit OverloadRun(simulated::Universe* universe) : universe_(*universe), cluster_(universe) {
    cluster_.node_options().front.database.compute_time = [watcher = watcher_] {
      return watcher->StartBatch();
    };
    universe_.AddWatcher([watcher = watcher_] { watcher->Look(); });
  }

  void Run() {
    cluster_.Open();
    cluster_.Begin(CreateTable());
    cluster_.DemandEnd("the table is not created");
    FloodWithShortStatements();
    FloodWithReports();
    RunBesideLongReports();
    cluster_.Begin(KeepCrowds(CrowdsOfReports(), 5s));
    cluster_.Chaos(
        AllOf({ProcessHarms(&universe_), NetworkHarms(&universe_), LeadHarms(&universe_)}), 5s);
    cluster_.Settle();
    cluster_.DemandEnd("ADMIT-QUEUE: a client waits long after the flood");
    cluster_.Begin(CheckTable());
    cluster_.DemandEnd("the table cannot be read after the flood");
    if (!universe_.RunUntil([this] { return IsAllRoomFree(); }, 10s))
      Fail("an idle node has lost or gained room");
  }

 private:
  using enum runtime::Priority;
  // The throttle of a simulated node assumes this number.
  static constexpr int kCores = 2;
  static constexpr Duration kReportWork = 150ms;

  struct Crowd {
    int clients;
    WatchedSession::Options session;
    Duration work;         // Each query takes this long. With 0, the clients write blocks.
    Duration pause = 1ms;  // The mean time between a client's transactions.
  };
  // The outcomes of one role's transactions.
  struct Tally {
    int done = 0;
    int refused_late = 0;
    int refused_at_once = 0;
  };

  void FloodWithShortStatements() {
    RunCalmly({{DrawCount(50), {"web", kShort, 1s}, 9ms},
               {8, {"shop", kShort}, 9ms},
               {3, {"clerk", kShort}, 0ms},
               {3, {"analyst", kReport}, 20ms},
               {2, {"batch", kJob}, 20ms}},
              800ms);
  }

  std::vector<Crowd> CrowdsOfReports() {
    return {{DrawCount(40), {"flood", kReport, 300ms}, kReportWork, 100ms},
            {2, {"analyst", kReport}, kReportWork},
            {3, {"hasty", kReport, 0ms, 100ms}, kReportWork, 200ms},
            {3, {"loader", kReport, 30ms}, 0ms, 100ms},
            {2, {"clerk", kShort}, 0ms, 100ms},
            {3, {"batch", kJob}, 20ms}};
  }

  void FloodWithReports() {
    constexpr Duration kLength = 4s;
    RunCalmly(CrowdsOfReports(), kLength);
    const Tally flood = tallies_["flood"];
    if (universe_.tracing()) {
      universe_.Trace(absl::StrCat("the flood: ", flood.done, " done, ", flood.refused_late,
                                   " refused after a wait, ", flood.refused_at_once, " at once"));
    }
    // This many reports would end if they had all places for the whole time.
    const int64_t capacity =
        runtime::Throttle::kBacklogPerCore[kReport] * kCores * kLength / kReportWork;
    if (flood.done > 2 * capacity) Fail("far more reports run than the node has room for");
    if (flood.done < capacity / 4) Fail("reports wait although the node has room");
    if (flood.refused_late > flood.refused_at_once) Fail("most refusals come only after a wait");
    if (tallies_["clerk"].done == 0) Fail("nothing commits beside a flood of reports");
  }

  void RunBesideLongReports() {
    RunCalmly({{DrawCount(10), {"analyst", kReport}, 5s},
               {1, {"dashboard", kReport, 30s, 200ms}, 20ms, 50ms}},
              3s);
    const Tally quick = tallies_["dashboard"];
    if (quick.done == 0 || quick.refused_late + quick.refused_at_once > 0)
      Fail("long reports keep a quick one out");
  }

  // Runs the crowds without faults, and judges the history of each loop.
  void RunCalmly(std::vector<Crowd> crowds, Duration length) {
    tallies_.clear();
    histories_.clear();
    cluster_.Begin(KeepCrowds(std::move(crowds), length));
    cluster_.DemandEnd("ADMIT-QUEUE: a client waits long after the flood");
    for (const auto& [loop, history] : histories_) {
      if (const std::string what = FindQueueViolation(history); !what.empty()) Fail(what);
    }
  }

  // Starts the clients, and again after each restart of the node. Returns when all have ended.
  Task<absl::Status> KeepCrowds(std::vector<Crowd> crowds, Duration length) {
    // Each client holds this until it ends or crashes.
    const auto end = std::make_shared<runtime::MonotonicTime>(universe_.now() + length);
    while (universe_.now() < *end || end.use_count() > 1) {
      ServerNode* const server = FindServerNode(node());
      if (end.use_count() == 1 && server != nullptr && server->node() != nullptr) {
        const std::vector<sql::Database*>& databases = server->node()->front().session_databases();
        for (const Crowd& crowd : crowds) {
          for (int i = 0; i < crowd.clients; ++i) {
            const size_t loop = random_.Next() % databases.size();
            server->SpawnWhileOpen(
                RunOnLoopOf(databases[loop], RunClient(databases[loop], loop, crowd, end)));
          }
        }
      }
      CO_RETURN_IF_ERROR(co_await runtime::SleepFor(100ms));
    }
    co_return absl::OkStatus();
  }

  static Task<void> RunOnLoopOf(sql::Database* database, Task<absl::Status> client) {
    (co_await runtime::RunOn(database->loop(), std::move(client))).IgnoreError();
  }

  Task<absl::Status> RunClient(sql::Database* database, size_t loop, Crowd crowd,
                               std::shared_ptr<runtime::MonotonicTime> end) {
    WatchedSession session(watcher_, database, crowd.session);
    // The gate takes a query for a report if others of its kind were, so each role has its own.
    const std::string query = absl::StrCat("SELECT 1 AS ", crowd.session.role);
    while (universe_.now() < *end) {
      CO_RETURN_IF_ERROR(co_await runtime::SleepFor(random_.Exponential(crowd.pause)));
      absl::Status status;
      if (crowd.work == 0ms) {
        status = co_await WriteBlock(&session, loop);
        if (!status.ok()) CO_RETURN_IF_ERROR(co_await session.Run("ROLLBACK"));
      } else {
        status = co_await session.Run(query, random_.Uniform(crowd.work * 9 / 10, crowd.work));
        Record(loop, session.passage());
      }
      if (status.ok()) ++tallies_[crowd.session.role].done;
    }
    co_return absl::OkStatus();
  }

  Task<absl::Status> WriteBlock(WatchedSession* session, size_t loop) {
    const int64_t id = ++last_id_;
    CO_RETURN_IF_ERROR(co_await session->Run("BEGIN"));
    absl::Status status =
        co_await session->Run(absl::StrCat("INSERT INTO orders VALUES (", id, ")"));
    Record(loop, session->passage());
    CO_RETURN_IF_ERROR(status);
    perhaps_committed_.insert(id);
    status = co_await session->Run(
        absl::StrCat("UPDATE orders SET paid = true WHERE id = ", id, "; COMMIT"));
    if (session->passage().queued || session->passage().refused) Fail("a holder of locks queues");
    if (status.ok()) committed_.insert(id);
    co_return status;
  }

  void Record(size_t loop, const GatePassage& passage) {
    histories_[loop].push_back(passage);
    if (passage.refused && passage.queued) {
      ++tallies_[passage.role].refused_late;
      node().experiments().Probe("simulation.refused_after_wait");
    } else if (passage.refused) {
      ++tallies_[passage.role].refused_at_once;
      node().experiments().Probe("simulation.refused_at_once");
    } else if (passage.queued && !passage.started) {
      node().experiments().Probe("simulation.cancelled_in_queue");
    }
  }

  Task<absl::Status> CreateTable() {
    NodeClient client(&universe_, 0);
    co_await client.Insist("CREATE TABLE IF NOT EXISTS orders (id bigint PRIMARY KEY, paid bool)");
    co_return absl::OkStatus();
  }

  Task<absl::Status> CheckTable() {
    NodeClient client(&universe_, 0);
    const std::vector<int64_t> ids = co_await client.Insist("SELECT id FROM orders ORDER BY id");
    if (!std::ranges::includes(perhaps_committed_, ids)) Fail("a refused block has written");
    if (!std::ranges::includes(ids, committed_)) Fail("a commit is lost");
    co_return absl::OkStatus();
  }

  // Fills the room of each class, and counts the places.
  bool IsAllRoomFree() {
    if (!node().running()) return false;
    runtime::Throttle& throttle = runtime::ThrottleOf(&node().blocking());
    return std::ranges::all_of(runtime::kPriorities, [&throttle](runtime::Priority priority) {
      std::deque<runtime::Account> accounts;
      std::deque<runtime::Throttle::InBacklog> places;
      while (throttle.HasRoom(priority))
        places.emplace_back(&throttle, &accounts.emplace_back(priority));
      return std::ssize(places) == runtime::Throttle::kBacklogPerCore[priority] * kCores;
    });
  }

  int DrawCount(int least) { return static_cast<int>(random_.Uniform(least, least * 3 / 2)); }
  simulated::NodeWorld& node() { return universe_.node(runtime::NodeId(1)); }
  void Fail(absl::string_view what) { universe_.Fail(absl::StrCat("ADMIT-QUEUE: ", what)); }

  simulated::Universe& universe_;
  ServerCluster cluster_;
  runtime::Random random_ = universe_.random().Fork();
  const std::shared_ptr<GateWatcher> watcher_ = std::make_shared<GateWatcher>(&universe_);
  std::map<size_t, QueueHistory> histories_;  // By loop.
  std::map<std::string, Tally> tallies_;      // By role.
  int64_t last_id_ = 0;
  std::set<int64_t> committed_;
  std::set<int64_t> perhaps_committed_;
};

}  // namespace

Scenario SqlOverloadScenario() {
  return {"sql-overload",
          "floods of statements queue by class and role, or are refused early",
          [](simulated::Universe* universe) { OverloadRun(universe).Run(); },
          {"simulation.refused_after_wait", "simulation.refused_at_once",
           "simulation.cancelled_in_queue"}};
}

}  // namespace simulation
