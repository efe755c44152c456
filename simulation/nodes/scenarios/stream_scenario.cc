// sql-stream: a subscriber copies a table and follows its changes, under all tolerated faults and
// under splits, merges and moves.
//
// Writers move money, swap unique values, change keys, write large rows, let rows pass, emit
// messages, and truncate and rewrite the table. In some runs, an exclusion constraint keeps the
// values unique. The subscriber changes its node often, also within a transaction, and in some runs
// stays away for longer than old versions are kept. In every fourth run, it stays away while large
// passing rows fill a shard's journal (TX-JOURNAL).
// stream_subscriber.h checks each message. In the end the copy equals the table, and each
// acknowledged commit came at its own timestamp, with its events.
#include <algorithm>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/substitute.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "simulation/nodes/scenarios/drawn_buckets.h"
#include "simulation/nodes/scenarios/scenario_list.h"
#include "simulation/nodes/servers/server_cluster.h"
#include "simulation/nodes/servers/stream_subscriber.h"
#include "simulation/protocol/frame/drawn_options.h"
#include "simulation/protocol/paxos/paxos_harms.h"
#include "sql/engine/frame/settings/exact_time.h"
#include "sql/engine/history/snapshot_name.h"
#include "sql/engine/session/session.h"
#include "txn/shard/shard_machine.h"
#include "workload/sql/administration/sql_meddler.h"
#include "workload/sql/sql_trouble.h"

namespace simulation {

using runtime::Task;
using namespace std::chrono_literals;

namespace {

// One connection of the subscriber. Its node and the scenario share it.
struct StreamLine {
  std::shared_ptr<StreamSubscriber> subscriber;
  std::string command;
  int64_t messages_left = 0;  // The connection breaks at 0.
  std::optional<absl::Status> end = {};
};

class StreamSink final : public sql::ResultSink {
 public:
  explicit StreamSink(StreamLine* line) : line_(*line) {}

  Task<absl::Status> PutCopyData(std::string data) override {
    if (--line_.messages_left < 0) co_return absl::UnavailableError("the connection is broken");
    CO_ASSIGN_OR_RETURN(const auto message, sql::changes::ReadServerMessage(data));
    const absl::Status heard = line_.subscriber->Hear(message);
    if (!heard.ok()) line_.end = heard;
    co_return heard;
  }
  Task<absl::StatusOr<std::optional<std::string>>> CopyData() override {
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(300ms));
    co_return sql::changes::StatusUpdate(line_.subscriber->position());
  }

  Task<absl::Status> Columns(sql::ResultColumns) override { return Ignore(); }
  Task<absl::Status> Rows(std::vector<sql::Row>) override { return Ignore(); }
  Task<absl::Status> Complete(std::string) override { return Ignore(); }
  Task<absl::Status> BeginCopyIn(CopyFormat) override { return Ignore(); }
  Task<absl::Status> BeginCopyOut(CopyFormat) override { return Ignore(); }
  Task<absl::Status> EndCopyOut() override { return Ignore(); }

 private:
  static Task<absl::Status> Ignore() { co_return absl::OkStatus(); }

  StreamLine& line_;
};

Task<void> ServeStream(sql::Database* database, std::shared_ptr<StreamLine> line) {
  sql::Session session(
      database, {.user = "simulated", .settings = {{"work_mem", "64kB"}}, .replication = true});
  StreamSink sink(line.get());
  const absl::Status end = co_await session.Run(line->command, &sink);
  if (!line->end) line->end = sql::SqlError(sql::ReportOf(end));
}

// Whether a replica's journal is about as large as it gets, and has joined some of its entries.
bool HasFullJournal(const ServerNode& node) {
  constexpr size_t kFullBytes = 3 << 19;
  if (node.host() == nullptr || node.host()->store() == nullptr) return false;
  for (const std::shared_ptr<paxos::Group>& group : node.groups()) {
    auto* const machine = dynamic_cast<txn::ShardMachine*>(&group->state_machine());
    absl::StatusOr<storage::View> view = node.host()->store()->NewView(group->id());
    if (machine == nullptr || !view.ok()) continue;
    txn::JournalReader journal = machine->journal().ReaderAfter(runtime::Timestamp::Min());
    if (!journal.Load(&*view, runtime::Timestamp::Min()).ok()) continue;
    size_t bytes = 0;
    bool joined = false;
    for (const auto& entry : journal.entries()) {
      bytes += entry->keys.size() + entry->ranges.size();
      joined = joined || !entry->ranges.empty();
    }
    if (joined && bytes >= kFullBytes) return true;
  }
  return false;
}

// With the drawn limits, megabytes of keys would take minutes to commit.
void AllowLargeKeys(server::NodeOptions* options) {
  const server::NodeOptions usual;
  options->host.replica.open_bytes_max = usual.host.replica.open_bytes_max;
  options->host.replica.message_bytes_max = usual.host.replica.message_bytes_max;
  options->host.fetch_bytes_max = usual.host.fetch_bytes_max;
  options->host.snapshot_chunk_bytes_max = usual.host.snapshot_chunk_bytes_max;
  options->gateway.write_bytes_max = usual.gateway.write_bytes_max;
  options->gateway.part_bytes = usual.gateway.part_bytes;
  options->gateway.lock_bytes_max = usual.gateway.lock_bytes_max;
  // Each checkpoint makes one entry of the journal, and one that is too large shrinks at once.
  options->host.checkpoint_pause = 20ms;
}

class StreamWorkload {
 public:
  static constexpr int kRows = 12;

  StreamWorkload(simulated::Universe* universe, SessionConnector* connector, size_t note_bytes)
      : universe_(*universe),
        connector_(*connector),
        note_bytes_(note_bytes),
        random_(universe->random().Fork()) {}

  void Stop() { stopped_ = true; }
  size_t transactions() const { return subscriber_ ? subscriber_->transactions() : 0; }

  Task<absl::Status> Open() {
    const std::string text = absl::StrCat(
        "CREATE TABLE IF NOT EXISTS streamed (id int PRIMARY KEY", WithBuckets(universe_),
        ", balance int, place int, token int, note text, ",
        random_.Chance(0.3) ? "EXCLUDE (place WITH =)" : "UNIQUE (place)" + WithBuckets(universe_),
        ")", WithSplitsUnlessBuckets(universe_, "(6)"),
        "; DROP PUBLICATION IF EXISTS p; "
        "CREATE PUBLICATION p FOR TABLE streamed;",
        Refill(0));
    co_return (co_await client_.Run(text)).status();
  }

  Task<absl::Status> Write() {
    workload::PatientClient client(&connector_, kPatience);
    while (!stopped_) {
      // All writers rest at the same times, so that their commits overlap in between.
      const runtime::Duration phase = (universe_.now() - runtime::MonotonicTime()) % kBurstEvery;
      const runtime::Duration rest = phase < kBurstEvery / 6 ? 0ms : kBurstEvery - phase;
      CO_RETURN_IF_ERROR(co_await runtime::SleepFor(rest + random_.Exponential(20ms)));
      const int64_t token = ++tokens_;
      CO_RETURN_IF_ERROR(co_await Commit(&client, token, DrawChange(token)));
    }
    co_return absl::OkStatus();
  }

  // Lets large rows pass until a journal is full. Their events are keys, which the journal lists.
  Task<absl::Status> FillJournal() {
    workload::PatientClient client(&connector_, kPatience);
    const auto is_full = [](const auto& entry) {
      const ServerNode* const node = FindServerNode(*entry.second);
      return node != nullptr && HasFullJournal(*node);
    };
    while (!stopped_ && std::ranges::none_of(universe_.nodes(), is_full)) {
      CO_RETURN_IF_ERROR(co_await runtime::SleepFor(50ms));
      const int64_t token = ++tokens_;
      with_events_.insert(token);
      std::string text = absl::Substitute(
          "INSERT INTO streamed VALUES (1000 + $0, 0, 1000 + $0, -$0, repeat('x', 300000));"
          "DELETE FROM streamed WHERE id = 1000 + $0;"
          "SELECT pg_logical_emit_message(true, 'token', '$0');"
          "UPDATE streamed SET token = $0 WHERE place = 1",
          token);
      CO_RETURN_IF_ERROR(co_await Commit(&client, token, std::move(text)));
    }
    if (!stopped_) universe_.experiments().Probe("simulation.journal_filled");
    co_return absl::OkStatus();
  }

  // Creates the slot, and copies the table at its position.
  Task<absl::Status> Subscribe() {
    const auto made =
        co_await client_.Run("SELECT pg_create_logical_replication_slot('s', 'json')");
    if (!sql::HasState(made.status(), sql::sqlstate::kDuplicateObject)) {
      CO_RETURN_IF_ERROR(made.status());
    }
    CO_ASSIGN_OR_RETURN(start_, co_await AskLsn("SELECT restart_lsn FROM pg_replication_slots"));
    CO_ASSIGN_OR_RETURN(StreamSubscriber::Accounts copy, co_await ReadTable(start_));
    subscriber_ = std::make_shared<StreamSubscriber>(std::move(copy), start_);
    co_return absl::OkStatus();
  }

  Task<absl::Status> Follow() {
    while (!stopped_) CO_RETURN_IF_ERROR(co_await FollowAtOneNode());
    co_return absl::OkStatus();
  }

  Task<absl::Status> Close() {
    CO_ASSIGN_OR_RETURN(const Lsn end, co_await AskLsn("SELECT pg_current_wal_lsn()"));
    while (subscriber_->position() < end) CO_RETURN_IF_ERROR(co_await FollowAtOneNode());
    CO_ASSIGN_OR_RETURN(const auto table, co_await ReadTable(subscriber_->position()));
    if (table != subscriber_->accounts()) {
      co_return absl::DataLossError("CS-WINDOW: the subscriber's copy differs from the table");
    }
    for (const auto& commit : acknowledged_) {
      const auto [token, committed] = commit;
      const Lsn lsn = sql::changes::LsnAfter(committed);
      if (lsn <= start_) continue;
      const std::string commit_name = "the commit at " + sql::ExactText(committed);
      if (!subscriber_->HasApplied(token, lsn))
        co_return absl::DataLossError("CS-WINDOW: the stream lacks " + commit_name);
      if (with_events_.contains(token) && !subscriber_->HasEvents(token, lsn))
        co_return absl::DataLossError("CS-EVENT: the stream lacks an event of " + commit_name);
    }
    co_return absl::OkStatus();
  }

 private:
  using Lsn = sql::changes::Lsn;
  static constexpr runtime::Duration kPatience = 150s;
  static constexpr runtime::Duration kBurstEvery = 1s;

  static bool IsExpected(const absl::Status& error) {
    return workload::IsPassing(error) || workload::IsBroken(error) ||
           sql::HasState(error, sql::sqlstate::kObjectInUse);
  }

  Task<absl::Status> Commit(workload::PatientClient* client, int64_t token, std::string text) {
    const auto done = co_await client->RunOnce(std::move(text));
    if (!done.ok()) co_return IsExpected(done.status()) ? absl::OkStatus() : done.status();
    const auto shown = co_await client->RunOnce("SHOW isochron.commit_timestamp");
    if (!shown.ok()) co_return absl::OkStatus();
    CO_ASSIGN_OR_RETURN(acknowledged_[token], sql::ParseExactTime(*shown->at(0).rows[0][0]));
    co_return absl::OkStatus();
  }

  static std::string Refill(int64_t token) {
    return absl::Substitute(
        "TRUNCATE streamed; INSERT INTO streamed SELECT n, 0, n, $0 FROM generate_series(1, $1) n",
        token, kRows);
  }

  std::string DrawChange(int64_t token) {
    const int64_t a = random_.Uniform(1, kRows);
    const int64_t b = (a + random_.Uniform(0, kRows - 2)) % kRows + 1;
    const auto update = [token](int64_t place, const std::string& set) {
      return absl::Substitute("UPDATE streamed SET token = $0, $1 WHERE place = $2;", token, set,
                              place);
    };
    if (random_.Chance(0.02)) return Refill(token);
    if (random_.Chance(0.1)) return update(a, "id = -id");
    if (random_.Chance(0.02))
      return update(a, absl::Substitute("note = repeat('x', $0)", note_bytes_));
    if (random_.Chance(0.2)) {
      return update(a, "place = 0") + update(b, absl::StrCat("place = ", a)) +
             update(0, absl::StrCat("place = ", b));
    }
    if (random_.Chance(0.15)) {
      // The passing row borrows a's place. Row b is only updated before it is replaced.
      with_events_.insert(token);
      return update(a, "place = 0") +
             absl::Substitute(
                 "INSERT INTO streamed VALUES (1000 + $0, 0, $1, -$0);"
                 "DELETE FROM streamed WHERE id = 1000 + $0;"
                 "SELECT pg_logical_emit_message(true, 'token', '$0');",
                 token, a) +
             update(0, absl::StrCat("place = ", a)) + update(b, "note = 'updated'") +
             absl::Substitute(
                 "WITH gone AS (DELETE FROM streamed WHERE place = $0 "
                 "RETURNING id, balance, place, token) INSERT INTO streamed TABLE gone",
                 b);
    }
    const char* const between =
        random_.Chance(0.04) ? "ALTER TABLE streamed ALTER balance TYPE int USING balance + 0;"
                             : "";
    return update(a, "balance = balance - 7, note = NULL") + between +
           update(b, "balance = balance + 7");
  }

  Task<absl::StatusOr<Lsn>> AskLsn(std::string query) {
    CO_ASSIGN_OR_RETURN(const auto results, co_await client_.Run(std::move(query)));
    co_return sql::changes::ParseLsn(*results.at(0).rows.at(0)[0]);
  }

  Task<absl::StatusOr<StreamSubscriber::Accounts>> ReadTable(Lsn at) {
    workload::PatientClient client(&connector_, kPatience);
    const std::string text = absl::StrCat(
        "ROLLBACK; BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SET TRANSACTION SNAPSHOT '",
        sql::SnapshotName(sql::changes::TimestampAt(at)),
        "'; SELECT id, balance, place, token FROM streamed");
    CO_ASSIGN_OR_RETURN(const auto results, co_await client.Run(text));
    StreamSubscriber::Accounts accounts;
    for (const auto& row : results.back().rows) {
      accounts[std::stol(*row[0])] = {std::stol(*row[1]), std::stol(*row[2]), std::stol(*row[3])};
    }
    co_return accounts;
  }

  Task<absl::Status> FollowAtOneNode() {
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(random_.Exponential(100ms)));
    const auto& nodes = universe_.nodes();
    ServerNode* const node = FindServerNode(
        *std::next(nodes.begin(), random_.Uniform(0, std::ssize(nodes) - 1))->second);
    if (node == nullptr || node->node() == nullptr) co_return absl::OkStatus();
    // With 0, the stream starts at the position in the slot.
    const Lsn from = random_.Chance(0.5) ? 0 : subscriber_->position();
    const auto line =
        std::make_shared<StreamLine>(subscriber_,
                                     "START_REPLICATION SLOT s LOGICAL " +
                                         sql::changes::LsnText(from) + " (publication_names 'p')",
                                     OneOf<int64_t>(&random_, {10, 30, 100, 1000}));
    subscriber_->Reconnect();
    node->SpawnWhileOpen(ServeStream(&node->node()->front().database(), line));
    for (int waits = 0; waits < 50 && !line->end; ++waits) {
      CO_RETURN_IF_ERROR(co_await runtime::SleepFor(100ms));
    }
    line->messages_left = 0;
    if (!line->end) co_return absl::OkStatus();
    // Test this first, because the errors of class 55 count as passing.
    if (sql::HasState(*line->end, sql::sqlstate::kNotInPrerequisiteState))
      co_return absl::DataLossError(absl::StrCat("CS-SLOT: ", line->end->message()));
    co_return IsExpected(*line->end) ? absl::OkStatus() : *line->end;
  }

  simulated::Universe& universe_;
  SessionConnector& connector_;
  const size_t note_bytes_;  // The size of a large row.
  runtime::Random random_;
  workload::PatientClient client_{&connector_, kPatience};
  std::shared_ptr<StreamSubscriber> subscriber_;
  Lsn start_ = 0;
  bool stopped_ = false;
  int64_t tokens_ = 0;
  std::map<int64_t, runtime::Timestamp> acknowledged_;
  std::set<int64_t> with_events_;
};

Task<absl::Status> SubscribeAndFollow(StreamWorkload* stream, runtime::Duration away) {
  CO_RETURN_IF_ERROR(co_await runtime::SleepFor(1s));
  CO_RETURN_IF_ERROR(co_await stream->Subscribe());
  CO_RETURN_IF_ERROR(co_await runtime::SleepFor(away));
  co_return co_await stream->Follow();
}

}  // namespace

void RunSqlStreamScenario(simulated::Universe* universe) {
  ServerCluster cluster(universe);
  cluster.node_options().shards.machine.version_retention = 15s;
  const bool fills_journal = universe->seed() % 4 == 0;
  if (fills_journal) AllowLargeKeys(&cluster.node_options());
  SessionConnector connector(universe);
  runtime::Random& random = universe->random();
  // On slow links, a commit of a thousand parts lasts so long that it looks like a standstill.
  const bool has_tiny_parts = cluster.node_options().gateway.part_bytes < 400;
  StreamWorkload stream(universe, &connector, has_tiny_parts ? 25'000 : 100'000);
  workload::SqlMeddler meddler(
      random.Fork(), &connector,
      {.table = "streamed", .keys = StreamWorkload::kRows, .nodes = cluster.nodes()});
  cluster.Open();
  cluster.Begin(stream.Open());
  cluster.DemandEnd("the publication cannot be made although nothing has happened");
  for (int i = 0; i < 3; ++i) cluster.Begin(stream.Write());
  cluster.Begin(meddler.Work());
  const runtime::Duration least_away = fills_journal ? 12s : 0s;
  cluster.Begin(SubscribeAndFollow(&stream, random.Chance(0.25) ? 40s : least_away));
  if (fills_journal) cluster.Begin(stream.FillJournal());
  universe->RunFor(6s);
  cluster.Chaos(AllOf({ProcessHarms(universe), ClockHarms(universe), NetworkHarms(universe),
                       DiskHarms(universe), LeadHarms(universe)}),
                15s);
  cluster.Settle();
  universe->RunFor(3s);
  stream.Stop();
  meddler.Stop();
  cluster.DemandEnd("a client waits for an answer long after all has healed");
  if (!universe->violation().ok()) return;
  cluster.Begin(stream.Close());
  cluster.DemandEnd("the subscriber does not catch up");
  universe->Note(stream.transactions());
}

}  // namespace simulation
