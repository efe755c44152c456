#include "sql/services/standby/promotion.h"

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/sleep.h"
#include "runtime/tasks/when.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/objects/subscription.h"
#include "sql/engine/catalog/records/catalog_records.h"
#include "sql/engine/catalog/records/removals.h"
#include "sql/engine/frame/settings/exact_time.h"
#include "sql/engine/migration/commits.h"
#include "sql/engine/migration/expiry_schedules.h"
#include "sql/engine/migration/transaction_catalog.h"
#include "sql/engine/types/error.h"
#include "sql/services/changes/lsn.h"
#include "sql/services/standby/source.h"
#include "sql/services/standby/standby_rows.h"
#include "storage/key_encoding.h"
#include "truetime/foreign_time.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace sql::standby {

using runtime::Duration;
using runtime::Task;
using runtime::Timestamp;

namespace {

constexpr char kForcedPromotion[] = "force";  // A forced promotion's job has these arguments.

// A host of the first cluster counts as dead if it takes longer to connect or to answer. The limit
// for the answer allows for an election there.
constexpr Duration kSourceConnectMax = std::chrono::seconds(5);
constexpr Duration kSourceAnswerMax = std::chrono::seconds(15);
constexpr Duration kPositionPoll = std::chrono::milliseconds(50);
constexpr Duration kSourcePoll = std::chrono::seconds(2);
// The promotion fails if the standby reports an error and stays at its position for this long.
constexpr Duration kStuckMax = std::chrono::seconds(20);

// --- Catching up ---

absl::Status WouldLoseCommits(const std::string& reason) {
  return SqlError({.sqlstate = sqlstate::kNotInPrerequisiteState,
                   .message = "the first cluster is alive, but the standby cannot catch up with it",
                   .detail = reason,
                   .hint = "Mend that, or force the promotion and lose the later commits."});
}

bool MeansSourceIsDown(const absl::Status& error) {
  const std::string state = ReportOf(error).sqlstate;
  return absl::IsUnavailable(error) || absl::IsDeadlineExceeded(error) || absl::IsUnknown(error) ||
         absl::IsAborted(error) || state.starts_with("08") || state.starts_with("57") ||
         state.starts_with("40");
}

// Asks all hosts at once. Returns nullopt if none of them serves the first cluster.
Task<absl::StatusOr<std::optional<Source>>> FindLiveSource(LoopShared* database,
                                                           const StandbyRecord* record) {
  CO_ASSIGN_OR_RETURN(subscriptions::PublisherAddress address,
                      AddressOfSource(database, record->connection));
  address.target.connect_timeout = kSourceConnectMax;
  std::vector<Task<absl::StatusOr<Source>>> asking;
  asking.reserve(address.target.hosts.size());
  for (size_t host = 0; host < address.target.hosts.size(); ++host)
    asking.push_back(runtime::WithTimeout(kSourceAnswerMax, ConnectToSource(address, host)));
  std::vector<absl::StatusOr<Source>> answers = co_await runtime::WhenAll(std::move(asking));
  CO_RETURN_IF_ERROR(co_await runtime::Yield());  // A cancellation is no sign of death.
  absl::Status refusal;
  for (absl::StatusOr<Source>& answer : answers) {
    if (answer.ok() && answer->identifier == record->source) co_return *std::move(answer);
    if (!answer.ok() && !MeansSourceIsDown(answer.status())) refusal = answer.status();
  }
  if (!refusal.ok()) co_return WouldLoseCommits(ReportOf(refusal).message);
  co_return std::nullopt;
}

// Returns when the standby has reached `target`, or after kSourcePoll.
Task<absl::StatusOr<StandbyState>> AwaitPosition(txn::Gateway* gateway, Timestamp target) {
  for (const runtime::MonotonicTime end = runtime::Now() + kSourcePoll;;) {
    CO_ASSIGN_OR_RETURN(std::optional<StandbyState> state, co_await ReadStandby(gateway));
    if (!state) co_return NotAStandby();
    if (state->as_of() >= target || state->record.promoted || runtime::Now() >= end)
      co_return *std::move(state);
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(kPositionPoll));
  }
}

// Returns false if the first cluster is out of reach, or gets so before the standby has caught up.
Task<absl::StatusOr<bool>> CatchUpWithSource(LoopShared* database, StandbyState state) {
  std::optional<Timestamp> target;
  for (runtime::MonotonicTime moved = runtime::Now();;) {
    CO_ASSIGN_OR_RETURN(const std::optional<Source> source,
                        co_await FindLiveSource(database, &state.record));
    if (!source) co_return false;
    if (!target) target = source->now;
    const std::optional<Timestamp> before = state.as_of();
    CO_ASSIGN_OR_RETURN(state, co_await AwaitPosition(&database->gateway(), *target));
    if (state.as_of() >= target || state.record.promoted) co_return state.as_of() >= target;
    CO_ASSIGN_OR_RETURN(const std::string trouble, co_await TroubleOf(&database->jobs(), &state));
    if (trouble.empty() || state.as_of() != before) moved = runtime::Now();
    if (runtime::Now() > moved + kStuckMax) co_return WouldLoseCommits(trouble);
  }
}

// --- The transaction ---

// Deletes the rows with this prefix, and returns them.
Task<absl::StatusOr<std::vector<txn::ScannedRow>>> TakeRowsUnder(storage::Key prefix,
                                                                 txn::Transaction* transaction) {
  CO_ASSIGN_OR_RETURN(std::vector<txn::ScannedRow> rows,
                      co_await txn::ReadAllRows(transaction, storage::PrefixRange(prefix),
                                                txn::LockMode::kExclusive));
  for (const txn::ScannedRow& row : rows) CO_RETURN_IF_ERROR(transaction->Delete(row.key));
  co_return rows;
}

// No table of a standby has a claim, so the removals of unfinished builds take effect (SC-CLAIM).
// Unfinished restores are discarded (BK-FENCE).
Task<absl::Status> AdoptRemovals(txn::Transaction* transaction) {
  const storage::Key waiting = WaitingRemovalsPrefix();
  CO_ASSIGN_OR_RETURN(const auto removals, co_await TakeRowsUnder(waiting, transaction));
  for (const txn::ScannedRow& row : removals)
    CO_RETURN_IF_ERROR(transaction->Put(row.key.substr(waiting.size()), row.value));
  CO_ASSIGN_OR_RETURN(const auto restores,
                      co_await TakeRowsUnder(SystemPrefix(SystemRows::kRestores), transaction));
  for (const txn::ScannedRow& row : restores) {
    if (row.value.empty()) continue;
    CO_ASSIGN_OR_RETURN(const std::shared_ptr<Object> loaded, DecodeObject(row.value));
    const RemovedIndex removal = RemovalOf(Catalog(0, ObjectSet()), *loaded, kNoIndex);
    CO_RETURN_IF_ERROR(transaction->Put(RemovalKey(removal), EncodeRemoved(removal)));
  }
  co_return absl::OkStatus();
}

// The subscriptions are disabled, because their publishers may have dropped changes that the first
// cluster has applied and the standby lacks.
Task<absl::Status> DisableSubscriptions(const Catalog* catalog, CatalogChanges* changes,
                                        txn::Transaction* transaction) {
  for (const Subscription* subscription : AllSubscriptions(*catalog)) {
    const auto disabled = std::make_shared<Subscription>(*subscription);
    disabled->enabled = false;
    if (subscription->enabled) (*changes)[disabled->id] = disabled;
    CO_ASSIGN_OR_RETURN(subscriptions::Progress progress,
                        co_await subscriptions::LockProgress(disabled->id, transaction));
    progress.job = 0;
    progress.process_id = 0;
    CO_RETURN_IF_ERROR(subscriptions::PutProgress(disabled->id, progress, transaction));
  }
  co_return absl::OkStatus();
}

Task<absl::Status> StorePromotion(LoopShared* database, JobRun* run, TransactionCatalog* catalog,
                                  txn::Transaction* transaction) {
  CO_ASSIGN_OR_RETURN(const subscriptions::Progress progress,
                      co_await subscriptions::LockProgress(kStandbyId, transaction));
  CO_ASSIGN_OR_RETURN(std::optional<StandbyRecord> record, co_await LockStandby(transaction));
  if (!record || record->promoted) co_return absl::OkStatus();
  // The lock on the progress keeps the standby from following any further meanwhile.
  const Timestamp as_of = changes::TimestampAt(progress.position);
  CO_RETURN_IF_ERROR(
      co_await truetime::WaitForForeignTime(&database->catalogs().truetime(), as_of));
  CO_RETURN_IF_ERROR(co_await run->Fence(transaction));
  CO_RETURN_IF_ERROR(co_await CancelJobIn(progress.job, transaction));
  CO_RETURN_IF_ERROR(subscriptions::DeleteProgress(kStandbyId, transaction));
  record->promoted = database->Now();
  record->promoted_as_of = as_of;
  record->connection = subscriptions::WithoutPassword(record->connection);
  CO_RETURN_IF_ERROR(PutStandby(*record, transaction));
  CO_RETURN_IF_ERROR(co_await AdoptRemovals(transaction));
  CO_RETURN_IF_ERROR(co_await catalog->Refresh());
  const std::shared_ptr<const Catalog> before = catalog->current();
  CatalogChanges expiring;
  for (const Table* table : before->tables()) {
    if (table->expiry) expiring[table->id] = before->Share(table->id);
  }
  CO_RETURN_IF_ERROR(
      co_await WriteExpirySchedules(before, std::move(expiring), *record->promoted, transaction));
  CatalogChanges changes = ChangeToPhase(*before, StandbyPhase::kNone);
  CO_RETURN_IF_ERROR(co_await DisableSubscriptions(before.get(), &changes, transaction));
  catalog->AllowOnStandby();
  catalog->Change(changes);
  co_return (co_await catalog->PrepareCommit(transaction)).status();
}

// --- The job ---

Task<absl::Status> DropSlotInSource(LoopShared* database, const StandbyRecord* record) {
  CO_ASSIGN_OR_RETURN(const std::optional<Source> source,
                      co_await FindLiveSource(database, record));
  if (!source) co_return absl::UnavailableError("the first cluster is out of reach");
  const std::string command = "DROP_REPLICATION_SLOT " + record->slot + " WAIT";
  co_return (co_await runtime::WithTimeout(kSourceAnswerMax, source->connection->Query(command)))
      .status();
}

Task<absl::StatusOr<std::string>> RunPromotion(LoopShared* database, JobRun* run) {
  txn::Gateway& gateway = database->gateway();
  CO_ASSIGN_OR_RETURN(const std::optional<StandbyState> before, co_await ReadStandby(&gateway));
  if (!before) co_return NotAStandby();
  const bool asks = !before->record.promoted && run->spec().arguments != kForcedPromotion;
  bool caught_up = false;
  if (asks) {
    run->progress().phase = "catching up";
    CO_ASSIGN_OR_RETURN(caught_up, co_await CatchUpWithSource(database, *before));
  }
  run->progress().phase = "promoting";
  CO_RETURN_IF_ERROR(co_await RunChangeExactlyOnce(&gateway, &database->catalogs(),
                                                   std::bind_front(StorePromotion, database, run)));
  database->schema().removals().Wake();
  CO_ASSIGN_OR_RETURN(const std::optional<StandbyState> after, co_await ReadStandby(&gateway));
  if (!after) co_return NotAStandby();
  std::string result = absl::StrCat("promoted with the first cluster's data as of ",
                                    ExactText(after->record.promoted_as_of));
  if (asks) {
    result += caught_up ? ", which has all its commits from before the promotion"
                        : "; it was out of reach, and any later commits are missing";
  }
  if (!caught_up || !(co_await DropSlotInSource(database, &before->record)).ok())
    absl::StrAppend(&result, "; if it goes on, drop its slot ", after->record.slot);
  if (!AllSubscriptions(*database->catalogs().LastKnown()).empty())
    result += "; all subscriptions are disabled";
  result +=
      truetime::WarningOfForeignTime(database->catalogs().truetime(), after->record.promoted_as_of);
  co_return result;
}

}  // namespace

JobKind PromotionJobKind(Database* database) {
  return {.run = std::bind_front(RunPromotion, &database->core()), .urgent = true};
}

Task<absl::StatusOr<JobId>> StartPromotion(LoopShared* database, bool force, std::string user) {
  CO_ASSIGN_OR_RETURN(const std::optional<StandbyState> state,
                      co_await ReadStandby(&database->gateway()));
  if (!state || state->record.promoted) co_return NotAStandby();
  if (!state->as_of()) {
    co_return SqlError(sqlstate::kNotInPrerequisiteState,
                       "a standby cannot be promoted before it has finished its first copy");
  }
  JobSpec spec{kPromotionJob, force ? "forced" : "", std::move(user),
               force ? kForcedPromotion : ""};
  co_return co_await database->jobs().Start(std::move(spec));
}

}  // namespace sql::standby
