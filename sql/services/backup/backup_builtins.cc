#include "sql/services/backup/backup_builtins.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/sleep.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/frame/settings/exact_time.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/frame/shared/services.h"
#include "sql/engine/frame/transaction/transaction_block.h"
#include "sql/engine/jobs/jobs.h"
#include "sql/engine/types/error.h"
#include "sql/engine/views/view_rows.h"
#include "sql/services/audit/auditing.h"
#include "sql/services/backup/backup_job.h"
#include "sql/services/backup/backup_service.h"
#include "sql/services/backup/features.h"
#include "sql/services/backup/inspection.h"
#include "sql/services/backup/known_place.h"
#include "sql/services/backup/reach.h"
#include "sql/services/backup/selection.h"
#include "sql/services/backup/system_rows.h"

namespace sql {

using runtime::Task;
using runtime::Timestamp;

namespace {

// One call of a function. Its arguments are found by name, and those at the end may be left out.
class BackupCall {
 public:
  BackupCall(const Function* function, Row arguments, Frame* frame)
      : function_(*function), arguments_(std::move(arguments)), frame_(*frame) {}

  // Checks the arguments that all functions share.
  absl::Status Open();
  Task<absl::StatusOr<Datum>> Backup();
  Task<absl::StatusOr<Datum>> Schedule();
  Task<absl::StatusOr<Datum>> Restore();
  Task<absl::StatusOr<Datum>> Verify();
  Task<absl::StatusOr<Datum>> List();

 private:
  Datum Get(absl::string_view name) const;
  std::string TextOf(absl::string_view name) const {
    return Get(name).is_null() ? "" : Get(name).text();
  }
  bool Is(absl::string_view name) const { return !Get(name).is_null() && Get(name).boolean(); }
  // Returns an interval in nanoseconds.
  absl::StatusOr<int64_t> LengthOf(absl::string_view name, int32_t default_days) const;
  absl::StatusOr<backup::pb::RestoreRequest> MakeRestoreRequest() const;
  // Adds the place and the scope to the request.
  void Complete(backup::pb::BackupRequest* request);
  JobSpec MakeBackupJob(const backup::pb::BackupRequest& request, const std::string& place) const;
  // Fails unless the schedule can use its place, and marks it.
  Task<absl::Status> ClaimPlace(const backup::pb::BackupRequest* request,
                                const backup::KnownPlace* known);
  // Any node may run the job, so all must understand its place.
  Task<absl::Status> RequireLevelOfPlace();
  Task<absl::StatusOr<Datum>> RunJob(JobSpec spec);
  // Also adds the warning to `warnings_`, because the command prints only the result.
  void WarnOfSchedule(const std::string& warning) {
    frame_.Warn(sqlstate::kWarning, warning);
    absl::StrAppend(&warnings_, backup::kWarningInResult, warning);
  }
  // Records the request. The job records its own end.
  Task<absl::Status> Audit(JobSpec spec) const {
    return AuditRequest(&frame_, {.event = spec.kind == "restore" ? "restore" : "backup",
                                  .command = function_.name + "()",
                                  .detail = std::move(spec.description)});
  }
  std::string place() const { return backup::NameOfPlace(archive_->place()); }

  const Function& function_;
  const Row arguments_;
  Frame& frame_;
  LoopShared& shared_ = frame_.session().database;
  const backup::BackupService& service_ = *shared_.services().Find<const backup::BackupService>();
  std::optional<backup::Archive> archive_;
  backup::pb::Scope scope_;
  std::string warnings_;
};

Datum BackupCall::Get(absl::string_view name) const {
  for (size_t i = 0; i < arguments_.size(); ++i) {
    if (function_.parameters[i].name == name) return arguments_[i];
  }
  return {};
}

absl::Status BackupCall::Open() {
  // A grant is not enough: these read all data, and write to any directory of the nodes.
  RETURN_IF_ERROR(Rights(frame_.catalog()).RequireSuperuser("back up or restore"));
  const std::string name = QualifiedName(function_) + "()";
  if (frame_.block().is_explicit())
    return SqlError(sqlstate::kActiveTransaction, name + " cannot run inside a transaction block");
  const Row tables = Get("tables").is_null() ? Row() : Get("tables").array().elements;
  if (std::ranges::any_of(arguments_, &Datum::is_null) ||
      std::ranges::any_of(tables, &Datum::is_null))
    return SqlError(sqlstate::kNullNotAllowed, name + " takes no null");
  scope_.set_database(TextOf("database"));
  std::set<std::string> sorted;
  for (const Datum& table : tables) sorted.insert(table.text());
  scope_.mutable_tables()->Add(sorted.begin(), sorted.end());
  backup::pb::Place place;
  place.set_url(TextOf("place"));
  place.set_passphrase(frame_.settings().Get("backup.passphrase").value_or(""));
  place.set_access_key_id(frame_.settings().Get("backup.access_key_id").value_or(""));
  place.set_secret_access_key(frame_.settings().Get("backup.secret_access_key").value_or(""));
  if (place.url().starts_with("s3://"))
    place.set_session_token(frame_.settings().Get("backup.session_token").value_or(""));
  ASSIGN_OR_RETURN(archive_,
                   backup::Archive::Open(&shared_.world(), service_.options().open_store, place));
  return absl::OkStatus();
}

absl::StatusOr<int64_t> BackupCall::LengthOf(absl::string_view name, int32_t default_days) const {
  constexpr double kDay = 86'400;
  const Interval length =
      Get(name).is_null() ? Interval{.days = default_days} : Get(name).interval();
  const double seconds =
      (30.0 * length.months + length.days) * kDay + static_cast<double>(length.microseconds) / 1e6;
  if (seconds >= 1 && seconds <= 36'500 * kDay) return static_cast<int64_t>(seconds * 1e9);
  return SqlError(sqlstate::kInvalidParameter,
                  absl::StrCat("\"", name, "\" must be between a second and 100 years"));
}

Task<absl::Status> BackupCall::RequireLevelOfPlace() {
  const backup::pb::Place& given = archive_->place();
  const bool has_style =
      given.url().starts_with("s3://") &&
      (absl::StrContains(given.url(), "?style=") || absl::StrContains(given.url(), "&style="));
  if (given.session_token().empty() && !has_style) co_return absl::OkStatus();
  co_return co_await shared_.world().level().Require(runtime::feature::kStoreAddresses);
}

Task<absl::StatusOr<Datum>> BackupCall::RunJob(JobSpec spec) {
  Jobs& jobs = shared_.jobs();
  CO_RETURN_IF_ERROR(co_await RequireLevelOfPlace());
  // A job waits for its store, so it would hide a mistyped endpoint from the caller for long.
  if (!Is("detached")) CO_RETURN_IF_ERROR(co_await archive_->CheckAnswers());
  CO_RETURN_IF_ERROR(co_await Audit(spec));
  CO_ASSIGN_OR_RETURN(const JobId id, co_await jobs.Start(std::move(spec)));
  if (Is("detached")) co_return Datum(absl::StrCat(id));
  absl::StatusOr<std::string> result = co_await jobs.Await(id);
  if (result.ok()) co_return Datum(*std::move(result));
  // The job ends with a statement that is cancelled, but outlives a node that stops.
  if (const absl::Status stop = co_await runtime::Yield();
      !stop.ok() && HasState(stop, sqlstate::kQueryCancelled))
    (co_await runtime::Shielded(runtime::WithTimeout(std::chrono::seconds(2), jobs.Cancel(id))))
        .IgnoreError();
  co_return result.status();
}

void BackupCall::Complete(backup::pb::BackupRequest* request) {
  if (scope_.database().empty() && !scope_.tables().empty()) scope_.set_database(frame_.database());
  *request->mutable_scope() = scope_;
  *request->mutable_place() = archive_->place();
}

JobSpec BackupCall::MakeBackupJob(const backup::pb::BackupRequest& request,
                                  const std::string& place) const {
  return {"backup", backup::DescribeScope(scope_) + " to " + place, frame_.user(),
          request.SerializeAsString()};
}

Task<absl::StatusOr<Datum>> BackupCall::Backup() {
  backup::pb::BackupRequest request;
  request.set_incremental(Is("incremental"));
  request.set_hurry(Is("hurry"));
  Complete(&request);
  CO_ASSIGN_OR_RETURN(Datum result, co_await RunJob(MakeBackupJob(request, place())));
  const std::vector<std::string> parts = absl::StrSplit(result.text(), backup::kWarningInResult);
  for (size_t i = 1; i < parts.size(); ++i) frame_.Warn(sqlstate::kWarning, parts[i]);
  co_return result;
}

Task<absl::Status> BackupCall::ClaimPlace(const backup::pb::BackupRequest* request,
                                          const backup::KnownPlace* known) {
  archive_->DoubtUnreadableFiles();
  CO_ASSIGN_OR_RETURN(const backup::Predecessor last,
                      co_await backup::ReadPredecessor(&*archive_, known, service_.cluster()));
  if (last.manifest) {
    CO_RETURN_IF_ERROR(
        backup::CheckSameScope(*archive_, *last.manifest, *request, frame_.catalog()));
  }
  if (!last.obstacle.empty()) WarnOfSchedule("the next backup is a full one: " + last.obstacle);
  if (last.manifest && !known->schedule && known->name != place() && known->backups.empty()) {
    WarnOfSchedule(
        absl::StrCat("the place has backups that were taken through another endpoint, so drop "
                     "the schedule and release the hold \"",
                     place(), "\" if both reach one store"));
  }
  CO_RETURN_IF_ERROR(co_await archive_->EnsureKey(
      absl::StrCat(service_.cluster(), known->name, request->marked())));
  co_return co_await backup::MarkPlace(&*archive_, request->marked());
}

Task<absl::StatusOr<Datum>> BackupCall::Schedule() {
  CO_ASSIGN_OR_RETURN(const int64_t every, LengthOf("every", 0));
  CO_ASSIGN_OR_RETURN(const int64_t full_every, LengthOf("full_every", 1));
  CO_ASSIGN_OR_RETURN(const int64_t keep, LengthOf("keep", 7));
  backup::pb::BackupRequest request;
  request.set_incremental(true);
  request.set_full_every(full_every);
  request.set_keep(keep);
  Complete(&request);
  CO_RETURN_IF_ERROR(co_await RequireLevelOfPlace());
  // A mistake shows now, and not only in the jobs.
  CO_RETURN_IF_ERROR(backup::CheckScope(frame_.catalog(), scope_));
  if (shared_.world().level().Allows(runtime::feature::kBackupScopes)) {
    backup::ScopeFollower follower(scope_, {});
    follower.Advance(frame_.catalog());
    *request.mutable_reach() = follower.reach();
    request.set_marked(shared_.jobs().Now().nanoseconds());
  }
  const backup::PlaceSearch search{&shared_.world(), &shared_.jobs(), &service_.options(),
                                   /*needs_proof=*/true};
  CO_ASSIGN_OR_RETURN(const backup::KnownPlace known,
                      co_await backup::RecognizePlace(search, &*archive_));
  if (known.schedule && request.marked() != 0) {
    // The rows of isochron.backups keep the endpoint through which each backup was taken.
    *request.mutable_earlier_endpoints() = known.schedule->earlier_endpoints();
    if (std::ranges::count(request.earlier_endpoints(), known.endpoint) == 0)
      request.add_earlier_endpoints(known.endpoint);
  }
  CO_RETURN_IF_ERROR(co_await ClaimPlace(&request, &known));
  const JobSpec spec = MakeBackupJob(request, known.name);
  CO_RETURN_IF_ERROR(co_await Audit(spec));
  CO_RETURN_IF_ERROR(
      co_await shared_.jobs().SetSchedule({known.name, spec, runtime::Duration(every)}));
  const char* const remark = archive_->place().session_token().empty()
                                 ? ""
                                 : "; they will fail once the session token expires, so give the "
                                   "nodes AWS_SHARED_CREDENTIALS_FILE instead";
  co_return Datum("scheduled backups of " + spec.description + remark + warnings_);
}

absl::StatusOr<backup::pb::RestoreRequest> BackupCall::MakeRestoreRequest() const {
  constexpr size_t kNameBytesMax = 63;
  backup::pb::RestoreRequest request;
  *request.mutable_place() = archive_->place();
  *request.mutable_scope() = scope_;
  request.set_session_database(frame_.database());
  request.set_into_database(TextOf("into_database"));
  request.set_into_schema(TextOf("into_schema"));
  const std::string& schema = request.into_schema();
  if (std::max(schema.size(), request.into_database().size()) > kNameBytesMax)
    return SqlError(sqlstate::kInvalidName, "a name has at most 63 bytes");
  if (schema.starts_with("pg_") || (OidOfSchema(schema) != 0 && schema != "public"))
    return SqlError(sqlstate::kReservedName,
                    absl::StrCat("unacceptable schema name \"", schema, "\""));
  const std::string as_of = TextOf("as_of");
  const std::string before = TextOf("before");
  if (as_of.empty() && before.empty()) return request;
  if (!as_of.empty() && !before.empty())
    return SqlError(sqlstate::kInvalidParameter, "give either as_of or before");
  ASSIGN_OR_RETURN(const Timestamp time, ParseExactTime(as_of + before));
  request.set_as_of((time - runtime::Duration(before.empty() ? 0 : 1)).nanoseconds());
  return request;
}

Task<absl::StatusOr<Datum>> BackupCall::Restore() {
  CO_ASSIGN_OR_RETURN(const backup::pb::RestoreRequest request, MakeRestoreRequest());
  co_return co_await RunJob(
      {"restore", "from " + place(), frame_.user(), request.SerializeAsString()});
}

Task<absl::StatusOr<Datum>> BackupCall::Verify() {
  CO_ASSIGN_OR_RETURN(const backup::pb::RestoreRequest request, MakeRestoreRequest());
  co_return co_await RunJob({"verify", place(), frame_.user(), request.SerializeAsString()});
}

Task<absl::StatusOr<Datum>> BackupCall::List() {
  CO_ASSIGN_OR_RETURN(const auto listed, co_await backup::ListPlace(&*archive_));
  Array rows;
  for (const std::vector<std::string>& texts : listed) {
    Row row;
    for (const std::string& text : texts) row.push_back(TextOrNull(text));
    if (int64_t bytes = 0; absl::SimpleAtoi(texts[backup::kListedBytes], &bytes))
      row[backup::kListedBytes] = Number(bytes);
    rows.elements.emplace_back(Record{function_.result, std::move(row)});
  }
  co_return Datum(std::move(rows));
}

template <auto kMethod>
Task<absl::StatusOr<Datum>> CallBackup(const Function* function, Row arguments, Frame* frame) {
  BackupCall call(function, std::move(arguments), frame);
  CO_RETURN_IF_ERROR(call.Open());
  co_return co_await (call.*kMethod)();
}

Task<absl::Status> FillBackups(Frame* frame, ViewRows* rows) {
  CO_ASSIGN_OR_RETURN(const auto summaries,
                      co_await backup::ReadSummaries(&frame->session().database.gateway()));
  const auto moment = [](int64_t nanoseconds) {
    return Datum(ToTimestamptz(Timestamp(nanoseconds)));
  };
  for (const backup::pb::Summary& backup : summaries) {
    rows->Add({{"name", Text(backup.name())},
               {"place", Text(backup.place())},
               {"kind", Text(backup.name().substr(backup.name().rfind('-') + 1))},
               {"scope", Text(backup.scope())},
               {"since", backup.has_since() ? moment(backup.since()) : Datum()},
               {"as_of", moment(backup.as_of())},
               {"finished", moment(backup.finished())},
               {"files", Number(static_cast<int64_t>(backup.files()))},
               {"rows", Number(static_cast<int64_t>(backup.rows()))},
               {"bytes", Number(static_cast<int64_t>(backup.bytes()))},
               {"encrypted", Datum(backup.encrypted())},
               {"warning", TextOrNull(backup.warning())}});
  }
  co_return absl::OkStatus();
}

constexpr unsigned kStartsJob = kUnrepeatable | kLastingEffect | kTakesNulls | kAuditsItself;
// A read-only transaction refuses these.
constexpr unsigned kStartsWrites = kStartsJob | kWritesRows | kInTransaction;
constexpr FunctionEntry kBackupFunctions[] = {
    {"backup(place text, database text = '', tables text[] = {}, incremental bool = false, "
     "hurry bool = false, detached bool = false) text",
     CallBackup<&BackupCall::Backup>, kStartsJob, runtime::Level::k2},
    {"schedule_backup(place text, every interval, full_every interval = 1day, "
     "keep interval = 7days, database text = '', tables text[] = {}) text",
     CallBackup<&BackupCall::Schedule>, kStartsWrites, runtime::Level::k2},
    {"restore(place text, database text = '', tables text[] = {}, as_of any = '', "
     "before text = '', into_database text = '', into_schema text = '', "
     "detached bool = false) text",
     CallBackup<&BackupCall::Restore>, kStartsWrites, runtime::Level::k2},
    {"verify_backup(place text, as_of any = '', detached bool = false) text",
     CallBackup<&BackupCall::Verify>, kStartsJob, runtime::Level::k2},
    {"list_backups(place text) setof name text, state text, scope text, since text, as_of text, "
     "bytes int8, problem text",
     CallBackup<&BackupCall::List>, kUnrepeatable | kTakesNulls, runtime::Level::k3},
};

constexpr SystemView kBackupViews[] = {
    {15043,
     "isochron",
     "backups",
     "name text, place text, kind text, scope text, since timestamptz, as_of timestamptz, "
     "finished timestamptz, files int8, rows int8, bytes int8, encrypted bool, warning text",
     FillBackups,
     0,
     {},
     runtime::Level::k2,
     {{1, runtime::Level::k3}}},
};

}  // namespace

FunctionTable BackupFunctions() { return {"Schema isochron", kBackupFunctions, "isochron"}; }
SystemViews BackupViews() { return kBackupViews; }

}  // namespace sql
