#include "sql/engine/commands/routines/call.h"

#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/evaluator.h"
#include "sql/engine/frame/routine_call.h"
#include "sql/engine/frame/transact.h"
#include "sql/engine/plan/procedure_call.h"
#include "sql/engine/types/error.h"

namespace sql {

using runtime::Task;

namespace {

absl::StatusOr<BoundProcedureCall> BindCallOfFrame(const Frame& frame) {
  const BoundStatement& bound = frame.statement();
  const auto* const described = bound.described.get();
  const std::vector<Type>& types = described != nullptr ? described->parameters : bound.types;
  return BindProcedureCall(frame.node<syntax::CallProcedure>(), frame.catalog(),
                           PresentTypes(frame.catalog(), types));
}

// A procedure can end its transaction only if it runs outside a step. As in PostgreSQL, one that
// changes the user or a setting cannot.
absl::StatusOr<bool> RunsOutsideStep(plpgsql::Interpreter* interpreter, const Frame& frame,
                                     const Function& procedure) {
  const Routine& routine = *procedure.routine;
  if (routine.language != Routine::Language::kPlpgsql || routine.security_definer ||
      !routine.settings.empty())
    return false;
  return interpreter->ControlsSession(frame, procedure);
}

Task<absl::Status> InvokeProcedure(Frame* frame, const BoundProcedureCall* call, ResultSink* sink) {
  const BoundStatement& bound = frame->statement();
  if (call->parameters.size() > bound.parameters.size()) {
    co_return SqlError(sqlstate::kUndefinedParameter,
                       absl::StrCat("there is no parameter $", call->parameters.size()));
  }
  CO_RETURN_IF_ERROR(bound.CheckColumns(call->columns));
  // The procedure may outlive its transaction, and must keep its definition.
  const std::shared_ptr<const Catalog> catalog = frame->visible_catalog();
  RowEvaluator evaluator(&call->arguments, {.parameters = &bound.parameters, .session = frame});
  if (!evaluator.Run()) co_await evaluator.Finish();
  CO_ASSIGN_OR_RETURN(Row arguments, evaluator.TakeRow());
  CO_ASSIGN_OR_RETURN(const Datum result,
                      co_await RunRoutine(frame, {call->procedure, std::move(arguments)}));
  if (!call->columns.empty()) {
    if (result.is_null())
      co_return SqlError(sqlstate::kInternalError, "procedure returned null record");
    CO_RETURN_IF_ERROR(co_await sink->Columns(ShareColumns(call->columns)));
    CO_RETURN_IF_ERROR(co_await sink->Rows(std::vector<Row>(1, result.record().fields)));
  }
  co_return co_await sink->Complete("CALL");
}

Task<absl::Status> CallWithinStep(Frame* frame, ResultSink* sink) {
  CO_RETURN_IF_ERROR(co_await frame->UseCatalogOfTransaction());
  CO_ASSIGN_OR_RETURN(const BoundProcedureCall call, BindCallOfFrame(*frame));
  co_return co_await InvokeProcedure(frame, &call, sink);
}

}  // namespace

Task<absl::Status> RunCall(plpgsql::Interpreter* interpreter, Frame* frame, ResultSink* sink) {
  if (frame->transaction() == nullptr) {
    CO_ASSIGN_OR_RETURN(const BoundProcedureCall call, BindCallOfFrame(*frame));
    CO_ASSIGN_OR_RETURN(const bool outside, RunsOutsideStep(interpreter, *frame, *call.procedure));
    if (outside) co_return co_await InvokeProcedure(frame, &call, sink);
  }
  BlockStep step{.work = &CallWithinStep, .statement = &frame->statement()};
  co_return co_await Transact(frame, std::move(step), /*writes=*/true, sink);
}

Task<absl::StatusOr<StatementDescription>> DescribeCall(Frame* frame) {
  CO_RETURN_IF_ERROR(co_await LoadCatalog(frame));
  CO_ASSIGN_OR_RETURN(BoundProcedureCall call, BindCallOfFrame(*frame));
  StatementDescription description{.parameters = std::move(call.parameters),
                                   .columns = std::nullopt};
  if (!call.columns.empty()) description.columns = std::move(call.columns);
  co_return description;
}

}  // namespace sql
