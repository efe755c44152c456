#include "sql/services/check/check_job.h"

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/history/holds.h"
#include "sql/engine/migration/build_keys.h"
#include "sql/engine/session/owner_session.h"
#include "sql/engine/types/error.h"
#include "sql/services/check/features.h"
#include "sql/services/check/findings.h"
#include "sql/services/check/replica_check.h"
#include "sql/services/check/table_check.h"

namespace sql {

using runtime::Task;

namespace {

std::string HoldOfCheck(const JobRun& run) { return absl::StrCat("check job ", run.id()); }

absl::StatusOr<CheckScope> ScopeOfCheck(const Catalog& catalog, const check::pb::Request& request) {
  std::vector<const Table*> tables;
  for (const uint64_t id : request.tables()) {
    const Table* const named = catalog.FindTable(TableId(id));
    if (named == nullptr)
      return SqlError(sqlstate::kUndefinedTable, "a table was dropped before its check began");
    for (const Table* const table : catalog.TreeOf(*named)) tables.push_back(table);
  }
  CheckScope scope;
  if (request.database() == 0) scope[ObjectId()] = nullptr;  // The system's rows.
  for (const Object* const database : catalog.databases()) {
    if (!request.tables().empty()) break;
    if (request.database() != 0 && request.database() != database->id.value()) continue;
    scope[database->id] = nullptr;  // Its large objects.
    for (const Table* const table :
         catalog.objects().Listed<Table>(ObjectSet::List::TablesOf(database->id))) {
      if (!table->temporary()) tables.push_back(table);
    }
  }
  for (const Table* const table : tables) {
    if (table->sequence) scope[table->id] = nullptr;
    if (table->kind != Object::Kind::kStored || table->partitioning) continue;
    scope[table->id] = table;
    scope.try_emplace(RootOf(catalog, *table).id, nullptr);
  }
  return scope;
}

class CheckJob {
 public:
  CheckJob(Database* database, JobRun* run) : database_(*database), run_(*run) {}

  Task<absl::StatusOr<std::string>> Run();

 private:
  Task<absl::Status> Open();
  Task<absl::Status> Begin(txn::Transaction* transaction);
  Task<absl::Status> CheckObject(ObjectId id, const Table* table, check::ReplicaCheck* replicas);
  Task<absl::Status> CheckTable(const Table* table, OwnerSession* session);
  // Shows the progress, and saves it now and then.
  Task<absl::Status> NoteStep();
  Task<absl::Status> Finish(const CheckScope* scope, txn::Transaction* transaction);
  runtime::Timestamp at() const { return runtime::Timestamp(progress_.at()); }

  static constexpr runtime::Duration kSaveEvery = std::chrono::seconds(2);

  Database& database_;
  LoopShared& node_ = database_.core();
  JobRun& run_;
  check::pb::Progress progress_;  // The job's checkpoint.
  std::shared_ptr<const Catalog> catalog_;
  std::optional<check::Problems> problems_;
  runtime::MonotonicTime next_save_ = runtime::Now() + kSaveEvery;
};

Task<absl::StatusOr<std::string>> CheckJob::Run() {
  check::pb::Request request;
  if (!request.ParseFromString(run_.spec().arguments))
    co_return absl::DataLossError("the arguments of a job are damaged");
  CO_RETURN_IF_ERROR(co_await Open());
  CO_ASSIGN_OR_RETURN(const CheckScope scope, ScopeOfCheck(*catalog_, request));
  check::ReplicaCheck replicas(&node_.world(), &node_.gateway(), catalog_.get(), &progress_,
                               &*problems_);
  for (const auto& [id, table] : scope) {
    if (id.value() < progress_.object()) continue;
    CO_RETURN_IF_ERROR(co_await CheckObject(id, table, &replicas));
    progress_.set_object(id.value() + 1);
    progress_.clear_position();
    CO_RETURN_IF_ERROR(co_await NoteStep());
  }
  CO_RETURN_IF_ERROR(
      (co_await node_.gateway().Run(std::bind_front(&CheckJob::Finish, this, &scope))).status());
  co_return progress_.report().SerializeAsString();
}

Task<absl::Status> CheckJob::Open() {
  CO_ASSIGN_OR_RETURN(const std::string checkpoint, co_await run_.ReadCheckpoint());
  if (!progress_.ParseFromString(checkpoint))
    co_return absl::DataLossError("the checkpoint of a job is damaged");
  if (checkpoint.empty()) {
    CO_RETURN_IF_ERROR(
        (co_await node_.gateway().Run(std::bind_front(&CheckJob::Begin, this))).status());
  }
  CO_ASSIGN_OR_RETURN(catalog_, co_await node_.catalogs().At(at()));
  problems_.emplace(catalog_.get(), progress_.mutable_report());
  co_return absl::OkStatus();
}

Task<absl::Status> CheckJob::Begin(txn::Transaction* transaction) {
  const truetime::TrueTime& truetime = node_.catalogs().truetime();
  progress_.set_at(truetime.Now().latest.nanoseconds());
  CO_RETURN_IF_ERROR(truetime.CheckSafe());
  CO_RETURN_IF_ERROR(co_await run_.PutCheckpoint(progress_.SerializeAsString(), transaction));
  co_return PutHold({HoldOfCheck(run_), check::kJobKind, at()}, transaction);
}

Task<absl::Status> CheckJob::CheckObject(ObjectId id, const Table* table,
                                         check::ReplicaCheck* replicas) {
  // An object that was dropped meanwhile needs no remedy, and may have lost its database.
  CO_ASSIGN_OR_RETURN(const std::shared_ptr<const Catalog> newest,
                      co_await database_.NewestCatalog());
  if (id != ObjectId() && newest->Find(id) == nullptr) co_return absl::OkStatus();
  if (table != nullptr) {
    CO_RETURN_IF_ERROR(
        co_await OwnerSession::Run({&database_, run_.id(), catalog_, at()}, table,
                                   std::bind_front(&CheckJob::CheckTable, this, table)));
  }
  for (;;) {
    CO_ASSIGN_OR_RETURN(const bool last, co_await replicas->Step(id));
    if (last) co_return absl::OkStatus();
    CO_RETURN_IF_ERROR(co_await NoteStep());
  }
}

Task<absl::Status> CheckJob::CheckTable(const Table* table, OwnerSession* session) {
  const std::unique_ptr<txn::ReadOnly> snapshot =
      node_.gateway().BeginReadOnly(txn::ReadBound::At(at()));
  SnapshotRows rows(snapshot.get());
  const check::Subject subject{table, session->context(), &rows, &*problems_};
  check::TableCheck check(&subject, &progress_);
  CO_RETURN_IF_ERROR(check.Bind());
  while (!check.done()) {
    CO_RETURN_IF_ERROR(co_await check.Step());
    session->DropNotices();
    CO_RETURN_IF_ERROR(co_await NoteStep());
  }
  co_return absl::OkStatus();
}

Task<absl::Status> CheckJob::NoteStep() {
  run_.progress() = {.phase = absl::StrCat("problems found: ", problems_->count()),
                     .done = static_cast<int64_t>(progress_.rows())};
  if (runtime::Now() < next_save_) co_return absl::OkStatus();
  CO_RETURN_IF_ERROR(co_await run_.SaveCheckpoint(progress_.SerializeAsString()));
  next_save_ = runtime::Now() + kSaveEvery;
  co_return absl::OkStatus();
}

Task<absl::Status> CheckJob::Finish(const CheckScope* scope, txn::Transaction* transaction) {
  CO_RETURN_IF_ERROR(co_await run_.Succeed(progress_.report().SerializeAsString(), transaction));
  if (node_.world().level().Allows(runtime::feature::kCheckFindings)) {
    const EndedCheck check{at(), catalog_.get(), scope, &progress_.report()};
    CO_RETURN_IF_ERROR(co_await StoreCheckFindings(check, transaction));
  }
  co_return DeleteHold(HoldOfCheck(run_), transaction);
}

Task<absl::StatusOr<std::string>> RunCheckJob(Database* database, JobRun* run) {
  CheckJob job(database, run);
  co_return co_await job.Run();
}

Task<absl::Status> CleanUpCheckJob(Database* database, JobRun* run) {
  return ReleaseHold(&database->core().gateway(), HoldOfCheck(*run));
}

}  // namespace

JobKind CheckJobKind(Database* database) {
  return {std::bind_front(RunCheckJob, database), std::bind_front(CleanUpCheckJob, database)};
}

}  // namespace sql
