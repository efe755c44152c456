// sql-schedule: a schedule backs up three tables while an operator harms the place, the schedule
// and the schema, and while nodes fail. After each harm the schedule must succeed again, and the
// operator restores from the place. A dropped table must still come back long after its backups'
// time. At the end, every backup that a job has reported is restored from the place as that job
// left it: to its own time, and to each commit that it covers. Every copy must equal the model.
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "runtime/tasks/when.h"
#include "runtime/world/experiments.h"
#include "simulation/nodes/backup/harmed_place.h"
#include "simulation/nodes/backup/scope_model.h"
#include "simulation/nodes/scenarios/scenario_list.h"
#include "simulation/nodes/servers/server_cluster.h"
#include "simulation/nodes/servers/session_connection.h"
#include "simulation/protocol/paxos/paxos_harms.h"
#include "sql/engine/frame/settings/exact_time.h"
#include "sql/engine/types/error.h"
#include "workload/sql/sql_trouble.h"

namespace simulation {

using runtime::Task;
using namespace std::chrono_literals;

namespace {

constexpr char kScheduleKeeps[] = "'8 s'";
// After this time, the chain of a backup has a successor that is older than the schedule keeps.
constexpr runtime::Duration kChainExpiresAfter = 21s;

class ScheduleOperator {
 public:
  ScheduleOperator(simulated::Universe* universe, HarmedPlace* place)
      : universe_(*universe),
        place_(*place),
        random_(universe->random().Fork()),
        connector_(universe) {
    connector_.BeSteady();
  }

  Task<absl::Status> Open();
  // Runs rounds until Stop().
  Task<absl::Status> Work();
  void Stop() { stopped_ = true; }
  // Lets the chain of a dropped table pass its time, and then stops the schedule.
  Task<absl::Status> EndSchedule();
  Task<absl::Status> RestoreDropped();
  Task<absl::Status> RestoreEachSuccess();

 private:
  // The model at a time, as an argument of isochron.restore().
  struct Moment {
    std::string argument;
    std::string time;
    ScopeModel model;
    std::string place = "/b";
  };
  // The model after a commit. The time is unknown if the reply was lost.
  struct Version {
    std::optional<runtime::Timestamp> time;
    ScopeModel model;
  };

  // Returns the first value of the last result, or "".
  Task<absl::StatusOr<std::string>> Ask(std::string query);
  // Repeats the query until it returns something. `what` is the violation if it never does.
  Task<absl::StatusOr<std::string>> AwaitAnswer(std::string query, const char* what);
  Task<absl::Status> AwaitJobs(std::string condition);
  // Runs the statements once. Returns their commit timestamp, or "" if the reply was lost.
  Task<absl::StatusOr<std::string>> Commit(std::string statements);
  // Inserts rows. Returns a time at which the tables equal the model.
  Task<absl::StatusOr<Moment>> Insert();
  Task<absl::Status> Schedule();
  Task<absl::Status> Round();
  Task<absl::Status> HarmPlace();
  Task<absl::Status> ChangeSchema();
  // Returns the schema of the copy.
  Task<absl::StatusOr<std::string>> Restore(Moment moment);
  // Returns the rows of each table in the schema, as ScopeModel::Contents() does.
  Task<absl::StatusOr<std::map<std::string, std::string>>> ReadCopy(std::string schema);
  Task<absl::Status> Compare(std::string schema, Moment moment, const char* rule);
  Task<absl::Status> RestoreSuccess(std::string backup);
  Task<absl::Status> RestoreClaimed(std::string place, runtime::Timestamp time);
  Task<absl::Status> RestoreAndCompare(Moment moment);
  void Probe(const char* name) { universe_.experiments().Probe(name); }

  simulated::Universe& universe_;
  HarmedPlace& place_;
  runtime::Random random_;
  SessionConnector connector_;
  ScopeModel model_;
  std::vector<Version> history_ = {{runtime::Timestamp::Min(), model_}};
  size_t step_ = 0;
  size_t copies_ = 0;
  std::optional<Moment> before_drop_;
  std::optional<runtime::MonotonicTime> drop_backed_up_;
  bool has_bad_sector_ = false;  // A verification would wait for that file.
  bool stopped_ = false;
};

Task<absl::StatusOr<std::string>> ScheduleOperator::Ask(std::string query) {
  workload::PatientClient client(&connector_, 300s);
  CO_ASSIGN_OR_RETURN(const auto results, co_await client.Run(std::move(query)));
  co_return results.back().rows.empty() ? "" : results.back().rows[0][0].value_or("");
}

Task<absl::StatusOr<std::string>> ScheduleOperator::AwaitAnswer(std::string query,
                                                                const char* what) {
  for (const runtime::MonotonicTime end = runtime::Now() + 200s; runtime::Now() < end;) {
    CO_ASSIGN_OR_RETURN(std::string answer, co_await Ask(query));
    if (!answer.empty()) co_return answer;
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(700ms));
  }
  co_return absl::UnavailableError(what);
}

Task<absl::Status> ScheduleOperator::AwaitJobs(std::string condition) {
  co_return (co_await AwaitAnswer("SELECT 1 WHERE NOT EXISTS (SELECT FROM isochron.jobs "
                                  "WHERE kind = 'backup' AND finished IS NULL AND " +
                                      condition + ")",
                                  "a backup does not end"))
      .status();
}

Task<absl::StatusOr<std::string>> ScheduleOperator::Commit(std::string statements) {
  const auto committed =
      co_await Ask(absl::StrCat("ROLLBACK; BEGIN; INSERT INTO steps VALUES (", step_, ");",
                                statements, "COMMIT; SHOW isochron.commit_timestamp"));
  history_.push_back({std::nullopt, model_});
  if (sql::HasState(committed.status(), sql::sqlstate::kUniqueViolation)) co_return "";
  CO_RETURN_IF_ERROR(committed.status());
  CO_ASSIGN_OR_RETURN(history_.back().time, sql::ParseExactTime(*committed));
  co_return committed;
}

Task<absl::StatusOr<ScheduleOperator::Moment>> ScheduleOperator::Insert() {
  for (;;) {
    CO_ASSIGN_OR_RETURN(const std::string time, co_await Commit(model_.Insert(++step_)));
    if (!time.empty()) co_return Moment{"as_of", time, model_};
  }
}

Task<absl::Status> ScheduleOperator::Schedule() {
  const std::string call =
      absl::StrCat("SELECT isochron.schedule_backup('/b', '2 s', '7 s', ", kScheduleKeeps,
                   ", tables => '", model_.TakePresentNames(), "')");
  CO_RETURN_IF_ERROR((co_await Ask(call)).status());
  // A job of the earlier schedule has the earlier names.
  CO_ASSIGN_OR_RETURN(const std::string last,
                      co_await Ask("SELECT coalesce(max(id), 0) FROM isochron.jobs"));
  co_return co_await AwaitJobs("id <= " + last);
}

Task<absl::Status> ScheduleOperator::Open() {
  CO_RETURN_IF_ERROR((co_await Ask(ScopeModel::Creation() +
                                   "CREATE TABLE IF NOT EXISTS steps (n int PRIMARY KEY)"))
                         .status());
  CO_RETURN_IF_ERROR(co_await Schedule());
  co_return (co_await AwaitAnswer("SELECT 1 FROM isochron.backups", "the schedule does not begin"))
      .status();
}

Task<absl::Status> ScheduleOperator::Work() {
  while (!stopped_) CO_RETURN_IF_ERROR(co_await Round());
  co_return absl::OkStatus();
}

Task<absl::Status> ScheduleOperator::HarmPlace() {
  HarmedPlace::Faults& faults = place_.faults();
  const int64_t harm = random_.Uniform(0, 8);
  if (harm == 0 && place_.DeleteBackup(&random_)) Probe("simulation.backup_deleted");
  if (harm == 1 && place_.DeleteFile(&random_)) Probe("simulation.backup_file_deleted");
  if (harm == 2 && !has_bad_sector_ && random_.Chance(0.3)) {
    has_bad_sector_ = place_.SpoilSector(&random_);
  } else if (harm == 2 && !has_bad_sector_ && place_.Rot(&random_)) {
    // Only a reading of all files is sure to find the bit.
    (co_await Ask("SELECT isochron.verify_backup('/b')")).IgnoreError();
  }
  if (harm == 3) {
    faults.full = true;
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(3s));
    faults.full = false;
  }
  faults.keeps_files = harm == 4;
  if ((harm == 5 || harm == 6) && place_.FlipBit(&random_)) Probe("simulation.backup_bit_flipped");
  if (harm < 7) co_return absl::OkStatus();
  // The node that ran the last job is likely to take the next one.
  CO_ASSIGN_OR_RETURN(const std::string node,
                      co_await Ask("SELECT node FROM isochron.jobs WHERE schedule IS NOT NULL "
                                   "AND node IS NOT NULL ORDER BY id DESC LIMIT 1"));
  if (uint32_t id = 0; universe_.nodes().size() > 1 && absl::SimpleAtoi(node, &id))
    faults.unmounted = runtime::NodeId(id);
  co_return absl::OkStatus();
}

Task<absl::Status> ScheduleOperator::ChangeSchema() {
  ++step_;
  if (before_drop_ || random_.Chance(0.75))
    co_return (co_await Commit(model_.Reshape(step_, &random_))).status();
  before_drop_ = Moment{"before", "", model_};
  CO_ASSIGN_OR_RETURN(before_drop_->time, co_await Commit(model_.Drop()));
  co_return absl::OkStatus();
}

Task<absl::Status> ScheduleOperator::Round() {
  const bool harms_schedule = !before_drop_ && random_.Chance(0.35);
  const bool by_hand = harms_schedule && random_.Chance(0.6);
  if (!harms_schedule) CO_RETURN_IF_ERROR(co_await HarmPlace());
  if (harms_schedule && !by_hand) CO_RETURN_IF_ERROR(co_await Schedule());
  CO_ASSIGN_OR_RETURN(const Moment between, co_await Insert());
  if (by_hand) {
    ScopeModel renamed = model_;
    CO_RETURN_IF_ERROR((co_await Ask("SELECT isochron.backup('/b', detached => true, tables => '" +
                                     renamed.TakePresentNames() + "')"))
                           .status());
    CO_RETURN_IF_ERROR(co_await AwaitJobs("schedule IS NULL"));
    Probe("simulation.backup_by_hand");
  }
  CO_RETURN_IF_ERROR(co_await ChangeSchema());
  CO_ASSIGN_OR_RETURN(const Moment last, co_await Insert());
  CO_ASSIGN_OR_RETURN(const std::string reported,
                      co_await AwaitAnswer("SELECT max(as_of) FROM isochron.backups "
                                           "WHERE as_of > '" +
                                               last.time + "'::timestamptz + '1 ms'",
                                           "BK-WHOLE: the schedule does not succeed again"));
  place_.faults() = {};
  if (place_.has_stray_files())
    co_return absl::DataLossError("BK-PLACE: a node without the mount wrote to its own disk");
  if (before_drop_ && !drop_backed_up_) {
    drop_backed_up_ = runtime::Now();
    place_.SparePresentChains();
  }
  CO_RETURN_IF_ERROR(co_await RestoreAndCompare(between));
  co_return co_await RestoreAndCompare({"as_of", reported, model_});
}

// Each try has a schema of its own, because one whose reply is lost may have started a job.
Task<absl::StatusOr<std::string>> ScheduleOperator::Restore(Moment moment) {
  for (;;) {
    const std::string schema = absl::StrCat("copy", ++copies_);
    workload::PatientClient client(&connector_, {});
    const auto job = co_await client.RunOnce(
        absl::StrCat("SELECT isochron.restore('", moment.place, "', into_schema => '", schema,
                     "', detached => true, ", moment.argument, " => '", moment.time, "')"));
    if (job.ok()) {
      CO_RETURN_IF_ERROR(
          (co_await Ask("SELECT isochron.await_job(" + *job->front().rows[0][0] + ")")).status());
      co_return schema;
    }
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(1s));
  }
}

Task<absl::StatusOr<std::map<std::string, std::string>>> ScheduleOperator::ReadCopy(
    std::string schema) {
  CO_ASSIGN_OR_RETURN(const std::string listed,
                      co_await Ask("SELECT string_agg(tablename, ',') FROM pg_tables "
                                   "WHERE schemaname = '" +
                                   schema + "'"));
  const std::vector<std::string> tables = absl::StrSplit(listed, ',', absl::SkipEmpty());
  std::map<std::string, std::string> found;
  for (const std::string& table : tables) {
    CO_ASSIGN_OR_RETURN(found[table],
                        co_await Ask(absl::StrCat("SELECT string_agg(n::text, ' ' ORDER BY n) "
                                                  "FROM ONLY ",
                                                  schema, ".", table)));
  }
  co_return found;
}

Task<absl::Status> ScheduleOperator::Compare(std::string schema, Moment moment, const char* rule) {
  CO_ASSIGN_OR_RETURN(const auto found, co_await ReadCopy(std::move(schema)));
  Probe("simulation.schedule_restored");
  const std::map<std::string, std::string> expected = moment.model.Contents();
  if (found == expected) co_return absl::OkStatus();
  co_return absl::DataLossError(
      absl::StrCat(rule, ": the copy of ", moment.time, " has ",
                   absl::StrJoin(found, ", ", absl::PairFormatter("=")), ", but the model ",
                   absl::StrJoin(expected, ", ", absl::PairFormatter("="))));
}

Task<absl::Status> ScheduleOperator::RestoreAndCompare(Moment moment) {
  const absl::StatusOr<std::string> schema = co_await Restore(moment);
  if (schema.ok()) co_return co_await Compare(*schema, std::move(moment), "BK-SCOPE");
  // Faults can delay a restore until the schedule has given its time up for a newer full backup.
  CO_ASSIGN_OR_RETURN(const std::string expired,
                      co_await Ask(absl::StrCat(
                          "SELECT 1 FROM isochron.backups WHERE kind = 'full' AND as_of >= '",
                          moment.time, "' AND as_of < now() + '1 s' - interval ", kScheduleKeeps)));
  if (!expired.empty()) co_return absl::OkStatus();
  co_return absl::DataLossError(absl::StrCat("BK-WHOLE: the reported backups do not restore ",
                                             moment.time, ": ", schema.status().message()));
}

Task<absl::Status> ScheduleOperator::RestoreClaimed(std::string place, runtime::Timestamp time) {
  size_t version = 0;
  for (size_t i = 0; i < history_.size(); ++i) {
    if (history_[i].time.value_or(runtime::Timestamp::Max()) <= time) version = i;
  }
  Moment moment{"as_of", sql::ExactText(time), history_[version].model, std::move(place)};
  const absl::StatusOr<std::string> schema = co_await Restore(moment);
  if (!schema.ok()) {
    co_return absl::DataLossError(absl::StrCat("BK-WHOLE: a reported backup does not restore ",
                                               moment.time, ": ", schema.status().message()));
  }
  // A commit whose reply was lost may lie before the time or after it.
  for (++version; version < history_.size() && !history_[version].time; ++version) {
    CO_ASSIGN_OR_RETURN(const auto found, co_await ReadCopy(*schema));
    if (found == history_[version].model.Contents()) co_return absl::OkStatus();
  }
  co_return co_await Compare(*schema, std::move(moment), "BK-SCOPE");
}

Task<absl::Status> ScheduleOperator::RestoreSuccess(std::string backup) {
  const std::string place = HarmedPlace::kCopies + backup;
  CO_ASSIGN_OR_RETURN(
      const std::string claim,
      co_await Ask(absl::StrCat("SELECT since || ',' || as_of FROM isochron.list_backups('", place,
                                "') WHERE state = 'whole' AND name = '", backup, "'")));
  if (claim.empty())
    co_return absl::DataLossError("BK-WHOLE: a job reported the broken backup " + backup);
  const std::pair<std::string, std::string> ends = absl::StrSplit(claim, ',');
  CO_ASSIGN_OR_RETURN(const runtime::Timestamp since, sql::ParseExactTime(ends.first));
  CO_ASSIGN_OR_RETURN(const runtime::Timestamp as_of, sql::ParseExactTime(ends.second));
  // The state after the last commit is that of `as_of`, so each commit adds the state before it.
  for (const Version& version : history_) {
    if (version.time && since < *version.time && *version.time <= as_of)
      CO_RETURN_IF_ERROR(co_await RestoreClaimed(place, *version.time - 1ns));
  }
  Probe("simulation.success_restored");
  co_return co_await RestoreClaimed(place, as_of);
}

Task<absl::Status> ScheduleOperator::RestoreEachSuccess() {
  const std::string successes = "FROM isochron.jobs WHERE kind = 'backup' AND state = 'succeeded'";
  CO_ASSIGN_OR_RETURN(const std::string doubt, co_await Ask("SELECT result " + successes +
                                                            " AND result LIKE '%differs from%'"));
  if (!doubt.empty()) co_return absl::DataLossError("BK-CHAIN: " + doubt);
  CO_ASSIGN_OR_RETURN(
      const std::string names,
      co_await Ask("SELECT string_agg(split_part(result, ' ', 3), ',' ORDER BY id) " + successes));
  std::vector<Task<absl::Status>> restores;
  for (const absl::string_view backup : absl::StrSplit(names, ','))
    restores.push_back(RestoreSuccess(std::string(backup)));
  for (const absl::Status& restored : co_await runtime::WhenAll(std::move(restores)))
    CO_RETURN_IF_ERROR(restored);
  co_return absl::OkStatus();
}

Task<absl::Status> ScheduleOperator::EndSchedule() {
  if (drop_backed_up_)
    CO_RETURN_IF_ERROR(co_await runtime::SleepUntil(*drop_backed_up_ + kChainExpiresAfter));
  CO_RETURN_IF_ERROR(
      (co_await Ask("SELECT isochron.drop_schedule(name) FROM isochron.schedules")).status());
  co_return co_await AwaitJobs("true");
}

Task<absl::Status> ScheduleOperator::RestoreDropped() {
  if (!before_drop_ || before_drop_->time.empty()) co_return absl::OkStatus();
  const absl::StatusOr<std::string> schema = co_await Restore(*before_drop_);
  Probe("simulation.last_copy_restored");
  if (schema.ok()) co_return co_await Compare(*schema, *before_drop_, "BK-KEEP");
  co_return absl::DataLossError(absl::StrCat("BK-KEEP: the last copy of a dropped table is gone: ",
                                             schema.status().message()));
}

void RunSqlSchedule(simulated::Universe* universe) {
  HarmedPlace place;
  ServerCluster cluster(universe);
  cluster.node_options().front.backup = {
      .open_store = [&place](const auto& address) { return place.Open(address.url); },
      // An increment then reads few files in turn, so it must find damage by the stamps.
      .file_bytes = 2000};
  ScheduleOperator clients(universe, &place);
  cluster.Open();
  cluster.Begin(clients.Open());
  cluster.DemandEnd("a schedule does not begin in a healthy cluster");
  cluster.Begin(clients.Work());
  universe->RunFor(20s);
  cluster.Chaos(AllOf({ProcessHarms(universe), NetworkHarms(universe)}), 8s);
  clients.Stop();
  cluster.Settle();
  cluster.DemandEnd("BK-WHOLE: a schedule or a restore does not end long after all has healed");
  cluster.Begin(clients.EndSchedule());
  cluster.DemandEnd("a backup does not end in a healthy cluster");
  cluster.Begin(clients.RestoreDropped());
  cluster.Begin(clients.RestoreEachSuccess());
  cluster.DemandEnd("a restore does not end in a healthy cluster");
}

}  // namespace

Scenario SqlScheduleScenario() {
  return {"sql-schedule",
          "harms to a schedule, its place and its tables: what it reports can be restored",
          RunSqlSchedule,
          {"simulation.schedule_restored", "backup.chain_broken", "backup.place_not_seen",
           "backup.expired", "simulation.last_copy_restored", "simulation.success_restored"}};
}

}  // namespace simulation
