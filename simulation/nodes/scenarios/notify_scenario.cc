// sql-notify: senders and listeners on all nodes, under faults, splits and a finalize
// (NOTIFY-ORDER).
//
// Each transaction inserts a row with its commit timestamp, and sends a pair of messages with the
// row's id. Listeners come and go. In the end, what each has heard must be a stretch of the table
// in the order of those timestamps. It starts at its LISTEN, and lasts as long as its session.
#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/sleep.h"
#include "simulation/nodes/scenarios/scenario_list.h"
#include "simulation/nodes/servers/server_cluster.h"
#include "simulation/nodes/servers/session_connection.h"
#include "simulation/protocol/frame/nemesis.h"
#include "simulation/protocol/paxos/paxos_harms.h"
#include "sql/engine/session/session.h"
#include "workload/sql/sql_trouble.h"

namespace simulation {

namespace {

using namespace std::chrono_literals;

// What one session has heard. Senders take ascending ids, each just before its transaction.
struct Hearing {
  std::set<int64_t> earlier;  // These were acknowledged before LISTEN was sent.
  int64_t first_due = 0;      // The ids from here on were taken after LISTEN had returned.
  std::vector<std::string> payloads = {};
  absl::Status loss = {};
  bool is_whole = false;  // It has lasted until the last message.
};

using CommitTimes = std::map<int64_t, int64_t>;  // By id, in microseconds.

// Returns what is wrong with the hearing, or an empty text.
std::string FaultOfHearing(const Hearing& hearing, const CommitTimes& commits) {
  std::set<int64_t> heard;
  int64_t first = INT64_MAX, last = 0;
  for (size_t i = 0; i < hearing.payloads.size(); i += 2) {
    const std::string& payload = hearing.payloads[i];
    int64_t id = 0;
    if (!absl::SimpleAtoi(payload, &id) ||
        (i + 1 < hearing.payloads.size() && hearing.payloads[i + 1] != payload + " again"))
      return absl::StrCat("has not heard the messages of ", payload, " as they were sent");
    if (!commits.contains(id)) return absl::StrCat("has heard ", id, ", which has not committed");
    if (hearing.earlier.contains(id)) return absl::StrCat("has heard ", id, " from before LISTEN");
    if (!heard.insert(id).second) return absl::StrCat("has heard ", id, " twice");
    if (commits.at(id) < last) return absl::StrCat("has heard ", id, " after a later commit");
    last = commits.at(id);
    first = std::min(first, last);
  }
  for (const auto& [id, time] : commits) {
    const bool is_due =
        (id >= hearing.first_due || time > first) && (hearing.is_whole || time < last);
    if (is_due && !heard.contains(id)) return absl::StrCat("has missed ", id);
  }
  return "";
}

runtime::Task<absl::Status> AwaitListenAnswer(std::shared_ptr<SessionLine> line) {
  CO_RETURN_IF_ERROR(co_await line->answer.Wait());
  co_return line->answer.Take().status();
}

// Runs on the session's loop.
void TakeMessagesOf(const std::shared_ptr<SessionLine>& line,
                    const std::shared_ptr<Hearing>& hearing) {
  if (line->session == nullptr) return;
  const auto messages = line->session->TakeNotifications();
  hearing->loss.Update(messages.status());
  if (!messages.ok()) return;
  for (const sql::ChannelMessage& message : *messages) {
    if (message.channel == "last") {
      hearing->is_whole = true;
    } else {
      hearing->payloads.push_back(message.payload);
    }
  }
}

class NotifyingClients {
 public:
  NotifyingClients(simulated::Universe* universe, bool keeps_history)
      : universe_(*universe),
        connector_(universe),
        random_(universe->random().Fork()),
        keeps_history_(keeps_history) {}

  // The second table has shards of its own, which contain no stripe.
  runtime::Task<absl::Status> Open() {
    workload::PatientClient client(&connector_, 50s);
    constexpr char kColumns[] =
        "(id int PRIMARY KEY, at timestamptz DEFAULT isochron.pending_commit_timestamp())";
    const std::string text =
        absl::StrCat("CREATE TABLE IF NOT EXISTS sent0 ", kColumns,
                     "; CREATE TABLE IF NOT EXISTS sent1 ", kColumns, " WITH (split_at = '(50)')");
    co_return (co_await client.Run(text)).status();
  }

  runtime::Task<absl::Status> Send() {
    workload::PatientClient client(&connector_, {});
    ++senders_;
    while (!senders_stop_) {
      CO_RETURN_IF_ERROR(co_await runtime::SleepFor(random_.Exponential(150ms)));
      const int64_t id = next_id_++;
      const bool commits = random_.Chance(0.9);
      const std::string text = absl::StrCat("BEGIN; NOTIFY c, '", id, "'; INSERT INTO sent", id % 2,
                                            " VALUES (", id, "); SELECT pg_notify('c', '", id,
                                            " again'); ", commits ? "COMMIT" : "ROLLBACK");
      const absl::Status sent = (co_await client.RunOnce(text)).status();
      if (sent.ok()) {
        if (commits) acknowledged_.insert(id);
        continue;
      }
      if (!workload::IsPassing(sent) && !workload::IsBroken(sent)) co_return sent;
      (co_await client.RunOnce("ROLLBACK")).IgnoreError();
    }
    --senders_;
    co_return absl::OkStatus();
  }

  // Listens at the node in one session after the other, until one has heard the last message.
  runtime::Task<absl::Status> Listen(runtime::NodeId node, bool stays) {
    ++listeners_;
    for (bool whole = false; !whole;) {
      CO_RETURN_IF_ERROR(co_await runtime::SleepFor(random_.Exponential(500ms)));
      ServerNode* const server = FindServerNode(universe_.node(node));
      const auto line = std::make_shared<SessionLine>();
      if (server == nullptr || !server->Connect(line)) continue;
      const absl::StatusOr<bool> heard = co_await Hear(line, stays);
      HangUp(line);
      CO_ASSIGN_OR_RETURN(whole, heard);
    }
    --listeners_;
    co_return absl::OkStatus();
  }

  runtime::Task<absl::Status> Finalize() {
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(random_.Exponential(4s)));
    workload::PatientClient client(&connector_, {});
    while (!senders_stop_ && !(co_await client.RunOnce("SELECT isochron.finalize()")).ok())
      CO_RETURN_IF_ERROR(co_await runtime::SleepFor(500ms));
    if (!senders_stop_) universe_.experiments().Probe("simulation.finalized_while_notifying");
    co_return absl::OkStatus();
  }

  void StopSending() { senders_stop_ = true; }
  int senders() const { return senders_; }
  size_t acknowledged() const { return acknowledged_.size(); }

  // Call it when no transaction of a sender can commit any more.
  runtime::Task<absl::Status> Check() {
    workload::PatientClient client(&connector_, 50s);
    CO_ASSIGN_OR_RETURN(const CommitTimes due, co_await ReadCommits(&client));
    while (listeners_ > 0) {
      CO_RETURN_IF_ERROR((co_await client.Run("NOTIFY last")).status());
      CO_RETURN_IF_ERROR(co_await runtime::SleepFor(500ms));
    }
    for (const std::shared_ptr<Hearing>& hearing : hearings_) {
      const std::string fault = FaultOfHearing(*hearing, due);
      if (!fault.empty()) co_return absl::DataLossError("NOTIFY-ORDER: a listener " + fault);
    }
    co_return absl::OkStatus();
  }

 private:
  // Returns whether the session has heard the last message.
  runtime::Task<absl::StatusOr<bool>> Hear(std::shared_ptr<SessionLine> line, bool stays) {
    const auto hearing = std::make_shared<Hearing>(Hearing{.earlier = acknowledged_});
    line->question.Set("LISTEN c; LISTEN last");
    if (!(co_await runtime::WithTimeout(15s, AwaitListenAnswer(line))).ok()) co_return false;
    hearing->first_due = next_id_;
    hearings_.push_back(hearing);
    while (line->session != nullptr && hearing->loss.ok() && !hearing->is_whole &&
           (stays || !random_.Chance(0.1))) {
      line->session_loop->Post([line, hearing] { TakeMessagesOf(line, hearing); });
      CO_RETURN_IF_ERROR(co_await runtime::SleepFor(200ms));
    }
    if (hearing->loss.ok() || !keeps_history_) co_return hearing->is_whole;
    co_return absl::DataLossError("NOTIFY-ORDER: a listener has lost versions that are kept");
  }

  static runtime::Task<absl::StatusOr<CommitTimes>> ReadCommits(workload::PatientClient* client) {
    CO_ASSIGN_OR_RETURN(const auto results,
                        co_await client->Run("SELECT id, (extract(epoch FROM at) * 1000000)::int8 "
                                             "FROM (TABLE sent0 UNION ALL TABLE sent1) sent"));
    CommitTimes commits;
    for (const auto& row : results.at(0).rows)
      commits[std::stoll(row.at(0).value_or(""))] = std::stoll(row.at(1).value_or(""));
    co_return commits;
  }

  simulated::Universe& universe_;
  SessionConnector connector_;
  runtime::Random random_;
  const bool keeps_history_;  // For longer than the run.
  int64_t next_id_ = 1;
  std::set<int64_t> acknowledged_;
  std::vector<std::shared_ptr<Hearing>> hearings_;
  int senders_ = 0;
  int listeners_ = 0;
  bool senders_stop_ = false;
};

void RunSqlNotifyScenario(simulated::Universe* universe) {
  constexpr int kSenders = 4;
  constexpr size_t kCommitsAfterFaults = 20;
  using Master = ServerCluster::Master;
  ServerCluster cluster(universe,
                        universe->random().Chance(0.5) ? Master::kRestless : Master::kUsual);
  const bool finalizes = universe->random().Chance(0.5);
  if (finalizes) cluster.founding().plan.level = runtime::Level::k3;
  NotifyingClients clients(universe,
                           cluster.node_options().shards.machine.version_retention >= 3600s);
  cluster.Open();
  cluster.Begin(clients.Open());
  cluster.DemandEnd("the tables cannot be made although nothing has happened");
  for (const runtime::NodeId node : cluster.founding().plan.nodes)
    cluster.Begin(clients.Listen(node, /*stays=*/node.value() != 2));
  cluster.Begin(clients.Listen(runtime::NodeId(1), /*stays=*/false));
  for (int i = 0; i < kSenders; ++i) cluster.Begin(clients.Send());
  if (finalizes) cluster.Begin(clients.Finalize());
  universe->RunFor(3s);
  cluster.Chaos(AllOf({ProcessHarms(universe), ClockHarms(universe), NetworkHarms(universe),
                       LeadHarms(universe)}),
                8s);
  cluster.Settle();
  const size_t enough = clients.acknowledged() + kCommitsAfterFaults;
  cluster.Demand([&] { return clients.acknowledged() >= enough; }, 120s,
                 "the senders do not commit");
  clients.StopSending();
  cluster.Demand([&] { return clients.senders() == 0; }, 120s, "a sender waits for an answer");
  universe->RunFor(2s);  // A query still runs if its connection has just broken.
  cluster.DemandRest();
  cluster.Begin(clients.Check());
  cluster.DemandEnd("a listener does not hear the last message (NOTIFY-ORDER)");
  universe->Note(clients.acknowledged());
}

}  // namespace

Scenario SqlNotifyScenario() {
  return {"sql-notify",
          "each listener hears each commit once, in the order of the timestamps",
          RunSqlNotifyScenario,
          {"simulation.finalized_while_notifying"}};
}

}  // namespace simulation
