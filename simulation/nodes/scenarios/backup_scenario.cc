// sql-backup: one client changes rows and definitions, one takes increments, and one restores the
// tables to the times of known commits. Every copy must equal the model at that time. An
// index must fit its function, also if that was replaced since. A fourth client runs checks, which
// must find nothing. Two more insert pairs of rows in two shards, so that commits overlap. One
// table holds OIDs, in a shape that the seed draws, and each copy must pass isochron.check().
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/run_on.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/experiments.h"
#include "runtime/world/object_store.h"
#include "simulation/nodes/scenarios/drawn_buckets.h"
#include "simulation/nodes/scenarios/scenario_list.h"
#include "simulation/nodes/servers/schema_leftovers.h"
#include "simulation/nodes/servers/server_cluster.h"
#include "simulation/nodes/servers/session_connection.h"
#include "simulation/protocol/frame/steering.h"
#include "simulation/protocol/paxos/paxos_harms.h"
#include "sql/engine/frame/settings/exact_time.h"
#include "sql/engine/types/error.h"
#include "workload/sql/sql_trouble.h"

namespace simulation {

using runtime::Task;
using namespace std::chrono_literals;

namespace {

// A store that fails one call in ten. A failed write may still have happened.
class FlakyStore final : public runtime::ObjectStore {
 public:
  explicit FlakyStore(runtime::Random random) : random_(random) {}

  absl::Status Put(const std::string& name, absl::string_view bytes) override {
    const absl::Status outcome = Draw();
    if (outcome.ok() || random_.Chance(0.5)) files_[name] = std::string(bytes);
    return outcome;
  }
  absl::StatusOr<std::string> Get(const std::string& name) override {
    RETURN_IF_ERROR(Draw());
    if (!files_.contains(name)) return absl::NotFoundError("there is no such file");
    return files_.at(name);
  }
  absl::Status Delete(const std::string& name) override {
    RETURN_IF_ERROR(Draw());
    files_.erase(name);
    return absl::OkStatus();
  }
  absl::StatusOr<std::vector<runtime::ListedFile>> ListFiles(const std::string& folder) override {
    RETURN_IF_ERROR(Draw());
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
  absl::Status Draw() {
    return random_.Chance(0.1) ? absl::UnavailableError("the store failed") : absl::OkStatus();
  }

  runtime::Random random_;
  std::map<std::string, std::string> files_;
};

std::string DefinitionOfTag(absl::string_view result) {
  return absl::StrCat("CREATE OR REPLACE FUNCTION tag(n int) RETURNS int IMMUTABLE RETURN ", result,
                      ";");
}

// The rows of the table `marks` name the other tables, which get new OIDs in each restore.
std::string DrawMarks(runtime::Random* random) {
  constexpr std::array kParts = {
      "CREATE INDEX IF NOT EXISTS by_names ON marks USING gin (names)",
      "CREATE INDEX IF NOT EXISTS by_tags ON marks USING gin (tags)",
      "CREATE INDEX IF NOT EXISTS by_number ON marks ((name::oid::int8 % 7))",
      "CREATE INDEX IF NOT EXISTS of_items ON marks (n) WHERE name = 'items'::regclass",
      "ALTER TABLE marks ADD IF NOT EXISTS number oid GENERATED ALWAYS AS (name::oid) STORED"};
  std::string text =
      "CREATE TABLE IF NOT EXISTS marks (name regclass, n int, names regclass[], tags int[]) "
      "PARTITION BY ";
  const bool hashes = random->Chance(0.6);
  absl::StrAppend(&text, hashes ? "HASH ((name::oid::int8));" : "LIST (name);");
  for (int part = 0; part < 2; ++part) {
    const std::string listed = part == 0 ? "IN ('steps')" : "IN ('items', 'pairs')";
    absl::StrAppend(&text, "CREATE TABLE IF NOT EXISTS marks", part,
                    " PARTITION OF marks (PRIMARY KEY (name, n)) FOR VALUES ",
                    hashes ? absl::StrCat("WITH (MODULUS 2, REMAINDER ", part, ")") : listed, ";");
  }
  for (const char* const part : kParts) {
    if (random->Chance(0.5)) absl::StrAppend(&text, part, ";");
  }
  return text +
         "INSERT INTO marks SELECT name, n, ARRAY[name], ARRAY[n] FROM generate_series(1, 2) n, "
         "unnest('{steps, pairs, items}'::regclass[]) name ON CONFLICT DO NOTHING";
}

class BackupClients {
 public:
  explicit BackupClients(simulated::Universe* universe)
      : universe_(*universe), random_(universe->random().Fork()), connector_(universe) {
    connector_.BeSteady();
  }

  Task<absl::Status> Open();
  // Runs `step` until Stop().
  Task<absl::Status> Repeat(Task<absl::Status> (BackupClients::*step)(), runtime::Duration pause);
  void Stop() { stopped_ = true; }
  Task<absl::Status> Change();
  Task<absl::Status> InsertPair();
  Task<absl::Status> BackUp();
  // Takes a full backup, which compares the chain's checksums with the tables.
  Task<absl::Status> Recount();
  Task<absl::Status> RestoreSome();
  // Restores a copy that was itself restored while increments were taken.
  Task<absl::Status> RestoreCopy();
  Task<absl::Status> Check() { return CheckTables("steps, items"); }

 private:
  // The model after a change.
  struct State {
    std::map<int64_t, size_t> items = {};
    bool indexed = false;
    std::string committed = {};  // Empty if the reply was lost.
  };

  // A restored schema, the state that it must have, and the last timestamp that it covers.
  struct Copy {
    std::string schema = {};
    size_t step = 0;
    runtime::Timestamp through = runtime::Timestamp::Min();
  };

  Task<absl::StatusOr<std::string>> Ask(std::string query);
  std::string DrawChange(State* state);
  Task<absl::StatusOr<std::string>> StartRestore(std::string from, std::string arguments,
                                                 std::string* schema);
  Task<absl::Status> Compare(Copy copy);
  Task<absl::Status> ComparePairs(Copy copy);
  Task<absl::Status> CompareMarks(std::string schema);
  Task<absl::Status> CheckTables(std::string tables);

  simulated::Universe& universe_;
  runtime::Random random_;
  SessionConnector connector_;
  std::vector<State> states_ = {{}};
  size_t backed_up_ = 0;  // The backups cover the states up to this one.
  size_t schemas_ = 0;
  Copy copy_;  // The last one.
  int64_t last_pair_ = 0;
  std::map<int64_t, runtime::Timestamp> pairs_;  // The commits that were acknowledged.
  bool stopped_ = false;
};

// Returns the first value of the last result, or "".
Task<absl::StatusOr<std::string>> BackupClients::Ask(std::string query) {
  workload::PatientClient client(&connector_, 300s);
  CO_ASSIGN_OR_RETURN(const auto results, co_await client.Run(std::move(query)));
  co_return results.back().rows.empty() ? "" : results.back().rows[0][0].value_or("");
}

Task<absl::Status> BackupClients::Open() {
  CO_RETURN_IF_ERROR(
      (co_await Ask(DefinitionOfTag("-n") +
                    "CREATE TABLE IF NOT EXISTS steps (n int PRIMARY KEY);"
                    "CREATE UNIQUE INDEX IF NOT EXISTS by_tag ON steps (tag(n))" +
                    WithBuckets(universe_) +
                    ";"
                    "CREATE TABLE IF NOT EXISTS pairs (n int PRIMARY KEY) WITH (split_at = '(0)');"
                    "CREATE TABLE IF NOT EXISTS items (id int PRIMARY KEY" +
                    WithBuckets(universe_) + ", n int)" +
                    WithSplitsUnlessBuckets(universe_, "(20)")))
          .status());
  CO_RETURN_IF_ERROR((co_await Ask(DrawMarks(&random_))).status());
  CO_RETURN_IF_ERROR(co_await BackUp());
  for (int i = 0; i < 5; ++i) CO_RETURN_IF_ERROR(co_await Change());
  // A restore to an earlier time must build the index again.
  CO_RETURN_IF_ERROR((co_await Ask(DefinitionOfTag("n + 1") + "REINDEX TABLE steps")).status());
  co_return co_await BackUp();
}

Task<absl::Status> BackupClients::Repeat(Task<absl::Status> (BackupClients::*step)(),
                                         runtime::Duration pause) {
  while (!stopped_) {
    CO_RETURN_IF_ERROR(co_await (this->*step)());
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(random_.Exponential(pause)));
  }
  co_return absl::OkStatus();
}

std::string BackupClients::DrawChange(State* state) {
  if (random_.Chance(0.1)) {
    state->indexed = !state->indexed;
    return state->indexed ? "CREATE INDEX by_n ON items (n)" + WithBuckets(universe_)
                          : "DROP INDEX by_n";
  }
  if (random_.Chance(0.03)) {
    state->items.clear();
    return "TRUNCATE items";
  }
  const int64_t low = random_.Uniform(0, 30);
  const int64_t high = low + random_.Uniform(0, 12);
  if (random_.Chance(0.25)) {
    state->items.erase(state->items.lower_bound(low), state->items.upper_bound(high));
    return absl::StrCat("DELETE FROM items WHERE id BETWEEN ", low, " AND ", high);
  }
  for (int64_t id = low; id <= high; ++id) state->items[id] = states_.size();
  return absl::StrCat("INSERT INTO items SELECT generate_series(", low, ", ", high, "), ",
                      states_.size(), " ON CONFLICT (id) DO UPDATE SET n = excluded.n");
}

// The row in `steps` makes each change happen once.
Task<absl::Status> BackupClients::Change() {
  State next = states_.back();
  const auto committed =
      co_await Ask(absl::StrCat("ROLLBACK; BEGIN; INSERT INTO steps VALUES (", states_.size(), ");",
                                DrawChange(&next), "; COMMIT; SHOW isochron.commit_timestamp"));
  if (!committed.ok() && !sql::HasState(committed.status(), sql::sqlstate::kUniqueViolation))
    co_return committed.status();
  next.committed = committed.value_or("");
  states_.push_back(std::move(next));
  co_return absl::OkStatus();
}

// No row of a pair is ever replaced, so a version that an increment misses stays missing.
Task<absl::Status> BackupClients::InsertPair() {
  const int64_t n = ++last_pair_;
  const auto committed =
      co_await Ask(absl::StrCat("ROLLBACK; BEGIN; INSERT INTO pairs VALUES (", n, "), (", -n,
                                "); COMMIT; SHOW isochron.commit_timestamp"));
  if (sql::HasState(committed.status(), sql::sqlstate::kUniqueViolation))
    co_return absl::OkStatus();
  CO_RETURN_IF_ERROR(committed.status());
  CO_ASSIGN_OR_RETURN(pairs_[n], sql::ParseExactTime(*committed));
  co_return absl::OkStatus();
}

Task<absl::Status> BackupClients::BackUp() {
  const size_t known = states_.size() - 1;
  CO_ASSIGN_OR_RETURN(
      const std::string job,
      co_await Ask(
          "SELECT isochron.backup('/b', incremental => true, hurry => true, detached => true)"));
  CO_RETURN_IF_ERROR((co_await Ask("SELECT isochron.await_job(" + job + ")")).status());
  backed_up_ = known;
  co_return absl::OkStatus();
}

Task<absl::Status> BackupClients::Recount() {
  CO_ASSIGN_OR_RETURN(const std::string result,
                      co_await Ask("SELECT isochron.backup('/b', hurry => true)"));
  if (!absl::StrContains(result, "differs from")) co_return absl::OkStatus();
  co_return absl::DataLossError("BK-CHAIN: " + result);
}

// Each try has a schema of its own, because one whose reply is lost may have started a job.
Task<absl::StatusOr<std::string>> BackupClients::StartRestore(std::string from,
                                                              std::string arguments,
                                                              std::string* schema) {
  for (;;) {
    *schema = absl::StrCat("copy", ++schemas_);
    workload::PatientClient client(&connector_, {});
    const auto job = co_await client.RunOnce(
        absl::StrCat("SELECT isochron.restore('/b', tables => '{", from, ".steps,", from, ".pairs,",
                     from, ".items,", from, ".marks}', into_schema => '", *schema,
                     "', detached => true", arguments, ")"));
    if (job.ok()) co_return *job->front().rows[0][0];
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(1s));
  }
}

Task<absl::Status> BackupClients::RestoreSome() {
  const auto step = static_cast<size_t>(random_.Uniform(1, static_cast<int64_t>(backed_up_)));
  if (states_[step].committed.empty()) co_return absl::OkStatus();
  const bool before = random_.Chance(0.5);
  const std::string time =
      absl::StrCat(before ? ", before" : ", as_of", " => '", states_[step].committed, "'");
  std::string schema;
  CO_ASSIGN_OR_RETURN(const std::string job, co_await StartRestore("public", time, &schema));
  if (!stopped_ && random_.Chance(0.25)) {
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(random_.Exponential(500ms)));
    workload::PatientClient client(&connector_, {});  // The job may have ended already.
    if ((co_await client.RunOnce("SELECT isochron.cancel_job(" + job + ")")).ok())
      universe_.experiments().Probe("simulation.restore_cancelled");
    co_return absl::OkStatus();
  }
  CO_RETURN_IF_ERROR((co_await Ask("SELECT isochron.await_job(" + job + ")")).status());
  CO_ASSIGN_OR_RETURN(const runtime::Timestamp at, sql::ParseExactTime(states_[step].committed));
  copy_ = before ? Copy{schema, step - 1, at - 1ns} : Copy{schema, step, at};
  co_return co_await Compare(copy_);
}

Task<absl::Status> BackupClients::RestoreCopy() {
  if (copy_.schema.empty()) co_return absl::OkStatus();
  std::string schema;
  CO_ASSIGN_OR_RETURN(const std::string job, co_await StartRestore(copy_.schema, "", &schema));
  CO_RETURN_IF_ERROR((co_await Ask("SELECT isochron.await_job(" + job + ")")).status());
  CO_RETURN_IF_ERROR(co_await Compare({schema, copy_.step, copy_.through}));
  co_return (co_await Ask("SELECT isochron.verify_backup('/b')")).status();
}

// A replica that cannot be read is no damage.
Task<absl::Status> BackupClients::CheckTables(std::string tables) {
  CO_ASSIGN_OR_RETURN(const std::string job,
                      co_await Ask("SELECT isochron.start_check('{" + tables + "}')"));
  CO_ASSIGN_OR_RETURN(
      const std::string problem,
      co_await Ask(
          absl::StrCat("SELECT concat_ws(', ', object, key, problem) FROM isochron.check_problems(",
                       job, ") WHERE problem NOT LIKE '%not compared'")));
  universe_.experiments().Probe("simulation.check_ended");
  if (problem.empty()) co_return absl::OkStatus();
  co_return absl::DataLossError("a check reports damage in a sound table: " + problem);
}

Task<absl::Status> BackupClients::ComparePairs(Copy copy) {
  CO_ASSIGN_OR_RETURN(
      const std::string found,
      co_await Ask("SELECT string_agg(n::text, ' ') FROM " + copy.schema + ".pairs"));
  const std::set<std::string> rows = absl::StrSplit(found, ' ');
  for (int64_t n = 1; n <= last_pair_; ++n) {
    const bool there = rows.contains(absl::StrCat(n));
    const auto known = pairs_.find(n);
    const bool due = known == pairs_.end() ? there : known->second <= copy.through;
    if (there == due && rows.contains(absl::StrCat(-n)) == due) continue;
    co_return absl::DataLossError(
        absl::StrCat("BK-CHAIN: ", copy.schema, due ? " lacks" : " has", " a row of pair ", n));
  }
  co_return absl::OkStatus();
}

Task<absl::Status> BackupClients::CompareMarks(std::string schema) {
  CO_ASSIGN_OR_RETURN(
      const std::string found,
      co_await Ask(absl::StrCat("SELECT count(*) FROM ", schema, ".marks WHERE name = '", schema,
                                ".items'::regclass AND names @> '{", schema,
                                ".items}' AND tags && '{1, 2}'")));
  if (found != "2") {
    co_return absl::DataLossError(
        absl::StrCat("BK-CHAIN: ", schema, " has ", found, " marks of its items, but the model 2"));
  }
  const absl::Status checked =
      co_await CheckTables(absl::StrCat(schema, ".steps,", schema, ".items,", schema, ".marks"));
  if (!absl::IsDataLoss(checked)) co_return checked;
  co_return absl::DataLossError(absl::StrCat("BK-CHAIN: in ", schema, ", ", checked.message()));
}

// It reads the items by their key, and again by the index if there is one. It counts the steps by
// their index too.
Task<absl::Status> BackupClients::Compare(Copy copy) {
  CO_RETURN_IF_ERROR(co_await ComparePairs(copy));
  CO_RETURN_IF_ERROR(co_await CompareMarks(copy.schema));
  const std::string& schema = copy.schema;
  const size_t step = copy.step;
  const std::string items =
      "(SELECT coalesce(string_agg(id || '=' || n, ',' ORDER BY id), '') FROM " + schema + ".items";
  CO_ASSIGN_OR_RETURN(
      const std::string found,
      co_await Ask(absl::StrCat(
          "SELECT concat_ws(' ', count(*), to_regclass('", schema, ".by_n') IS NOT NULL, ", items,
          "), ", items, " WHERE n BETWEEN 0 AND 1000000), (SELECT count(*) FROM ", schema,
          ".steps WHERE tag(n) BETWEEN 0 AND 1000000)) FROM ", schema, ".steps")));
  const std::string pairs = absl::StrJoin(states_[step].items, ",", absl::PairFormatter("="));
  const std::string expected =
      absl::StrCat(step, states_[step].indexed ? " t " : " f ", pairs, " ", pairs, " ", step);
  universe_.experiments().Probe("simulation.restore_compared");
  if (found == expected) co_return absl::OkStatus();
  co_return absl::DataLossError(
      absl::StrCat("BK-CHAIN: ", schema, " has \"", found, "\", but the model \"", expected, "\""));
}

void RunSqlBackup(simulated::Universe* universe) {
  runtime::Random& random = universe->random();
  ServerCluster cluster(universe, random.Chance(0.5) ? ServerCluster::Master::kRestless
                                                     : ServerCluster::Master::kUsual);
  cluster.node_options().front.backup = {
      .open_store =
          [store = std::make_shared<FlakyStore>(random.Fork())](const auto&) { return store; },
      .file_bytes = static_cast<size_t>(random.Uniform(400, 3000)),
      .save_every = 0s,
      // The tables are small, so a restore needs short rounds to be interrupted half-way.
      .round_size = static_cast<size_t>(random.Uniform(0, 2))};
  BackupClients clients(universe);
  const auto finish = [&cluster](Task<absl::Status> work) {
    cluster.Begin(std::move(work));
    cluster.DemandEnd("a backup or a restore does not end in a healthy cluster");
  };
  cluster.Open();
  finish(clients.Open());
  const std::vector<Harm> faults =
      AllOf({ProcessHarms(universe), NetworkHarms(universe), DiskHarms(universe)});
  Steering steering(
      universe,
      {{{"backup.wait.reads", "backup.wait.loads", "backup.wait.rebuild", "backup.wait.publish"},
        Only({"crash", "deaf", "mute"}, faults),
        /*every=*/8s}});
  cluster.Begin(clients.Repeat(&BackupClients::Change, 300ms));
  for (int i = 0; i < 2; ++i) cluster.Begin(clients.Repeat(&BackupClients::InsertPair, 500ms));
  cluster.Begin(clients.Repeat(&BackupClients::BackUp, 1s));
  cluster.Begin(clients.Repeat(&BackupClients::RestoreSome, 2s));
  cluster.Begin(clients.Repeat(&BackupClients::Check, 4s));
  universe->RunFor(10s);
  cluster.Chaos(faults, 12s);
  steering.Stop();
  clients.Stop();
  cluster.Settle();
  cluster.DemandEnd("a client waits for an answer long after all has healed");
  finish(clients.BackUp());
  finish(clients.RestoreCopy());
  finish(clients.RestoreSome());
  finish(clients.Recount());
  DemandNoLeftovers(universe);
}

}  // namespace

Scenario SqlBackupScenario() {
  return {"sql-backup",
          "increments and restores under faults: each copy equals the model at its time",
          RunSqlBackup,
          {"simulation.restore_compared", "backup.step_taken_back", "backup.backup_resumed",
           "backup.restore_resumed", "backup.wait.rebuild", "simulation.check_ended",
           "txn.file_installed"}};
}

}  // namespace simulation
