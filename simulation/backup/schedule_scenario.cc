// sql-schedule: a schedule backs up three tables while an operator harms the place, the schedule
// and the schema, and while nodes fail. After each harm the schedule must succeed again. The
// operator then restores the backups that it has reported, and a moment between two of them. Every
// copy must equal the model. A dropped table must still come back long after its backups' time.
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
#include "runtime/experiments.h"
#include "runtime/sleep.h"
#include "runtime/status_macros.h"
#include "simulation/backup/harmed_place.h"
#include "simulation/backup/scope_model.h"
#include "simulation/paxos/paxos_harms.h"
#include "simulation/scenarios/scenario_list.h"
#include "simulation/servers/session_connection.h"
#include "simulation/transactions/server_cluster.h"
#include "sql/types/error.h"
#include "workload/sql_trouble.h"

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
  Task<absl::Status> RestoreDropped();

 private:
  // The model at a time, as an argument of isochron.restore().
  struct Moment {
    std::string argument;
    std::string time;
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
  Task<absl::Status> Compare(std::string schema, Moment moment, const char* rule);
  Task<absl::Status> RestoreAndCompare(Moment moment);
  void Probe(const char* name) { universe_.experiments().Probe(name); }

  simulated::Universe& universe_;
  HarmedPlace& place_;
  runtime::Random random_;
  SessionConnector connector_;
  ScopeModel model_;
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
  if (sql::HasState(committed.status(), sql::sqlstate::kUniqueViolation)) co_return "";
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
  const int64_t harm = random_.Uniform(0, 6);
  if (harm == 0 && place_.DeleteBackup(&random_)) Probe("simulation.backup_deleted");
  if (harm == 1 && place_.DeleteFile(&random_)) Probe("simulation.backup_file_deleted");
  if (harm == 2 && !has_bad_sector_ && random_.Chance(0.3)) {
    has_bad_sector_ = place_.SpoilSector(&random_);
  } else if (harm == 2 && !has_bad_sector_ && place_.FlipBit(&random_)) {
    // Only a reading of all files is sure to find the bit.
    (co_await Ask("SELECT isochron.verify_backup('/b')")).IgnoreError();
  }
  if (harm == 3) {
    faults.full = true;
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(3s));
    faults.full = false;
  }
  faults.keeps_files = harm == 4;
  if (harm < 5) co_return absl::OkStatus();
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
  CO_ASSIGN_OR_RETURN(
      const std::string reported,
      co_await AwaitAnswer("SELECT string_agg(as_of::text, ',') FROM isochron.backups "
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
  const std::vector<std::string> times = absl::StrSplit(reported, ',');
  for (const std::string& time : times)
    CO_RETURN_IF_ERROR(co_await RestoreAndCompare({"as_of", time, model_}));
  co_return absl::OkStatus();
}

// Each try has a schema of its own, because one whose reply is lost may have started a job.
Task<absl::StatusOr<std::string>> ScheduleOperator::Restore(Moment moment) {
  for (;;) {
    const std::string schema = absl::StrCat("copy", ++copies_);
    workload::PatientClient client(&connector_, {});
    const auto job = co_await client.RunOnce(
        absl::StrCat("SELECT isochron.restore('/b', into_schema => '", schema,
                     "', detached => true, ", moment.argument, " => '", moment.time, "')"));
    if (job.ok()) {
      CO_RETURN_IF_ERROR(
          (co_await Ask("SELECT isochron.await_job(" + *job->front().rows[0][0] + ")")).status());
      co_return schema;
    }
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(1s));
  }
}

Task<absl::Status> ScheduleOperator::Compare(std::string schema, Moment moment, const char* rule) {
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

Task<absl::Status> ScheduleOperator::RestoreDropped() {
  if (!before_drop_ || before_drop_->time.empty()) co_return absl::OkStatus();
  CO_RETURN_IF_ERROR(co_await runtime::SleepUntil(*drop_backed_up_ + kChainExpiresAfter));
  CO_RETURN_IF_ERROR(
      (co_await Ask("SELECT isochron.drop_schedule(name) FROM isochron.schedules")).status());
  CO_RETURN_IF_ERROR(co_await AwaitJobs("true"));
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
      .open_store = [&place](const auto&) { return place.Open(); }};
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
  cluster.Begin(clients.RestoreDropped());
  cluster.DemandEnd("a restore does not end in a healthy cluster");
}

}  // namespace

Scenario SqlScheduleScenario() {
  return {"sql-schedule",
          "harms to a schedule, its place and its tables: what it reports can be restored",
          RunSqlSchedule,
          {"simulation.schedule_restored", "backup.chain_broken", "backup.place_not_seen",
           "backup.expired", "simulation.last_copy_restored"}};
}

}  // namespace simulation
