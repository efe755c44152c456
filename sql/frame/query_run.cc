#include "sql/frame/query_run.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/interrupt.h"
#include "runtime/pacer.h"
#include "runtime/sleep.h"
#include "runtime/status_macros.h"

namespace sql {

QueryRun::QueryRun(PlannedPtr plan, SqlTransaction* transaction,
                   const QueryEnvironment& environment, Row parameters)
    : plan_(std::move(plan)),
      compute_time_(environment.compute_time),
      transaction_(*transaction),
      snapshot_(transaction->query_snapshot()),
      rows_(transaction),
      views_(environment.views),
      memory_(environment.memory),
      context_{.rows = &rows_,
               .views = &views_,
               .session = environment.facts,
               .parameters = std::move(parameters),
               .memory = &memory_} {}

absl::Status QueryRun::Open(std::unique_ptr<Cursor> source) {
  if (source != nullptr) {
    ASSIGN_OR_RETURN(cursor_, OpenCopyFrom(*plan_, std::move(source), &context_));
  } else {
    ASSIGN_OR_RETURN(cursor_, sql::Open(*plan_, &context_));
  }
  return absl::OkStatus();
}

runtime::Task<absl::StatusOr<Batch>> QueryRun::Next() {
  started_ = true;
  if (compute_time_ != nullptr && *compute_time_) {
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor((*compute_time_)()));
  }
  const runtime::Timestamp outer = transaction_.ReadAt(snapshot_);
  runtime::CancelScope scope(co_await runtime::CurrentCancelScope());
  scope.MarkSelfContained();
  absl::StatusOr<Batch> batch = co_await runtime::Under(&scope, cursor_->Next());
  runtime::ReturnToLoop();
  transaction_.ReadAt(outer);
  // Interrupted code may have stopped early without an error.
  if (batch.ok()) CO_RETURN_IF_ERROR(runtime::CheckInterrupt());
  co_return batch;
}

void QueryRun::Measure() {
  figures_.resize(plan_->steps);
  context_.figures = &figures_;
}

std::string QueryRun::Tag(uint64_t rows_given) const {
  switch (plan_->kind) {
    case PlannedStatement::Kind::kInsert:
      return absl::StrCat("INSERT 0 ", rows_changed());
    case PlannedStatement::Kind::kUpdate:
      return absl::StrCat("UPDATE ", rows_changed());
    case PlannedStatement::Kind::kDelete:
      return absl::StrCat("DELETE ", rows_changed());
    case PlannedStatement::Kind::kSelect:
      break;
  }
  return absl::StrCat("SELECT ", rows_given);
}

}  // namespace sql
