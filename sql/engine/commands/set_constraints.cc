#include "sql/engine/commands/set_constraints.h"

#include <utility>

#include "runtime/base/status_macros.h"
#include "sql/engine/exec/write/pending_checks.h"
#include "sql/engine/frame/identity.h"
#include "sql/engine/frame/query_run.h"
#include "sql/engine/frame/transact.h"
#include "sql/engine/frame/transaction/transaction_block.h"
#include "sql/engine/frame/trigger_calls.h"
#include "sql/engine/types/error.h"

namespace sql {

using runtime::Task;

namespace {

// Without a transaction that can write, it only checks the names.
Task<absl::Status> ApplyConstraintModes(Frame* frame, ResultSink*) {
  SqlTransaction* const transaction = frame->transaction();
  CO_RETURN_IF_ERROR(co_await SettleRights(frame));
  PendingChecks none;
  const bool writable = transaction != nullptr && !transaction->is_snapshot();
  if (writable) transaction->Begin();
  PendingChecks* const checks = writable ? transaction->pending_checks() : &none;
  CO_RETURN_IF_ERROR(checks->Set(frame->catalog(), frame->node<syntax::SetConstraints>()));
  if (writable) {
    CO_RETURN_IF_ERROR(co_await FireDeferredTriggers(frame, /*all=*/false));
    HideValuesOfPendingChecks(*frame);
  }
  const CheckContext context{
      .rows = transaction, .catalog = &frame->catalog(), .format = &frame->format()};
  co_return co_await checks->Run(context, /*all=*/false);
}

}  // namespace

Task<absl::Status> RunSetConstraints(Frame* frame, ResultSink* sink) {
  if (frame->block().open() || frame->transaction() != nullptr) {
    BlockStep step{.work = &ApplyConstraintModes, .statement = &frame->statement()};
    CO_RETURN_IF_ERROR(co_await Transact(frame, std::move(step), /*writes=*/true, sink));
  } else {
    frame->Warn(sqlstate::kNoActiveTransaction,
                "SET CONSTRAINTS can only be used in transaction blocks");
    CO_RETURN_IF_ERROR(co_await ApplyConstraintModes(frame, sink));
  }
  co_return co_await sink->Complete("SET CONSTRAINTS");
}

}  // namespace sql
