#include "sql/services/standby/standby_rows.h"

#include <memory>
#include <utility>

#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/types/error.h"
#include "sql/services/changes/lsn.h"
#include "sql/services/standby/standby_record.pb.h"
#include "storage/key_encoding.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace sql::standby {

using runtime::Task;
using runtime::Timestamp;

namespace {

std::vector<storage::Key> KeysOfRecord() { return {SystemPrefix(SystemRows::kStandby) + "s"}; }

absl::StatusOr<std::optional<StandbyRecord>> RecordIn(const txn::Values& values) {
  if (!values.front()) return std::nullopt;
  isochron::sql::StoredStandby in;
  if (!in.ParseFromString(*values.front())) return absl::DataLossError("invalid standby record");
  StandbyRecord record{in.connection(), in.slot(), in.source(), Timestamp(in.copied_at())};
  if (in.has_pieces()) record.pieces = in.pieces();
  if (in.has_last_commit()) record.last_commit = Timestamp(in.last_commit());
  if (in.has_promoted()) record.promoted = Timestamp(in.promoted());
  record.promoted_as_of = Timestamp(in.promoted_as_of());
  return record;
}

}  // namespace

std::optional<Timestamp> StandbyState::as_of() const {
  if (record.promoted) return record.promoted_as_of;
  if (progress.position == 0) return std::nullopt;
  return changes::TimestampAt(progress.position);
}

Task<absl::StatusOr<std::optional<StandbyState>>> ReadStandby(txn::Gateway* gateway,
                                                              txn::ReadBound bound) {
  const std::unique_ptr<txn::ReadOnly> snapshot = gateway->BeginReadOnly(bound);
  CO_ASSIGN_OR_RETURN(const txn::Values values, co_await snapshot->Get(KeysOfRecord()));
  CO_ASSIGN_OR_RETURN(std::optional<StandbyRecord> record, RecordIn(values));
  if (!record) co_return std::nullopt;
  StandbyState state{*std::move(record), {}, {}};
  CO_ASSIGN_OR_RETURN(state.progress,
                      co_await subscriptions::ReadProgress(kStandbyId, snapshot.get()));
  if (state.as_of()) co_return state;
  const storage::Key prefix = PieceKey("");
  CO_ASSIGN_OR_RETURN(const std::vector<txn::ScannedRow> rows,
                      co_await txn::ReadAllRows(snapshot.get(), storage::PrefixRange(prefix)));
  for (const txn::ScannedRow& row : rows)
    state.pieces.push_back({row.value, row.key.substr(prefix.size())});
  co_return state;
}

Task<absl::StatusOr<std::optional<StandbyRecord>>> LockStandby(txn::Transaction* transaction) {
  CO_ASSIGN_OR_RETURN(const txn::Values values,
                      co_await transaction->Get(KeysOfRecord(), txn::LockMode::kExclusive));
  co_return RecordIn(values);
}

Task<absl::StatusOr<StandbyRecord>> LockUnpromoted(txn::Transaction* transaction) {
  CO_ASSIGN_OR_RETURN(std::optional<StandbyRecord> record, co_await LockStandby(transaction));
  if (!record || record->promoted) co_return NotAStandby();
  co_return *std::move(record);
}

absl::Status PutStandby(const StandbyRecord& record, txn::Transaction* transaction) {
  isochron::sql::StoredStandby out;
  out.set_connection(record.connection);
  out.set_slot(record.slot);
  out.set_source(record.source);
  out.set_copied_at(record.copied_at.nanoseconds());
  if (record.pieces) out.set_pieces(*record.pieces);
  if (record.last_commit) out.set_last_commit(record.last_commit->nanoseconds());
  if (record.promoted) out.set_promoted(record.promoted->nanoseconds());
  out.set_promoted_as_of(record.promoted_as_of.nanoseconds());
  return transaction->Put(KeysOfRecord().front(), out.SerializeAsString());
}

Task<absl::StatusOr<std::string>> TroubleOf(Jobs* jobs, const StandbyState* state) {
  if (state->record.promoted) co_return "";
  const absl::StatusOr<JobRecord> job = co_await jobs->Find(state->progress.job);
  // The record of a job goes some time after its end.
  if (!HasState(job.status(), sqlstate::kUndefinedObject)) CO_RETURN_IF_ERROR(job.status());
  if (job.ok() && job->state == JobState::kRunning) co_return state->progress.error;
  if (job.ok() && job->state == JobState::kPaused) co_return "its job is paused";
  co_return "its job has ended; isochron.start_standby() starts another";
}

absl::Status NotAStandby() {
  return SqlError({.sqlstate = sqlstate::kNotInPrerequisiteState,
                   .message = "recovery is not in progress",
                   .detail = "This cluster is not a standby."});
}

storage::Key PieceKey(const storage::Key& end) {
  return SystemPrefix(SystemRows::kStandby) + "p" + end;
}

storage::Key WaitingRemovalsPrefix() { return SystemPrefix(SystemRows::kStandby) + "r"; }

CatalogChanges ChangeToPhase(const Catalog& catalog, StandbyPhase phase) {
  const auto database =
      std::make_shared<DatabaseDefinition>(*catalog.FindDatabase(kInitialDatabase));
  database->standby = phase;
  return {{kInitialDatabase, database}};
}

}  // namespace sql::standby
