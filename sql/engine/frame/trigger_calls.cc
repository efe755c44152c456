#include "sql/engine/frame/trigger_calls.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "runtime/tasks/sleep.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/exec/usage_tally.h"
#include "sql/engine/expression/evaluator.h"
#include "sql/engine/expression/functions/objects/object_lookup.h"
#include "sql/engine/expression/functions/objects/trigger_text.h"
#include "sql/engine/expression/routine_function.h"
#include "sql/engine/frame/transaction/sql_transaction.h"
#include "sql/engine/plan/definitions/definition_binder.h"
#include "sql/engine/types/altered_types.h"
#include "sql/engine/types/internal_error.h"

namespace sql {

using runtime::Task;

namespace {

bool FiresOnTruncate(const Frame& frame, const Trigger& trigger, Trigger::Timing timing) {
  return trigger.Has(Trigger::kTruncate) && trigger.timing == timing && frame.Fires(trigger);
}

}  // namespace

Task<absl::StatusOr<Datum>> CallTrigger(Frame* caller, const TriggerCall* call) {
  CO_RETURN_IF_ERROR(runtime::CheckInterrupt());
  const std::shared_ptr<const Catalog> catalog = caller->stored_catalog();
  const Function* function = nullptr;
  if (const Routine* const routine = catalog->FindRoutine(call->trigger->function)) {
    CO_ASSIGN_OR_RETURN(function, DeclaredFunction(*catalog, *routine));
  } else {
    function = FindBuiltInWithoutInputs(*catalog, call->trigger->built_in_function);
  }
  if (function == nullptr) co_return InternalError("the function of a trigger does not exist");
  Frame frame(caller, /*statement=*/nullptr, caller->transaction());
  frame.EnterTrigger(call);
  co_return co_await frame.Call(function, {});
}

Task<absl::Status> FireDeferredTriggers(Frame* frame, bool all) {
  PendingChecks& pending = *frame->transaction()->pending_checks();
  while (pending.has_triggers()) {
    CO_RETURN_IF_ERROR(co_await frame->UseCatalogOfTransaction());
    const std::shared_ptr<const Catalog> catalog = frame->visible_catalog();
    std::vector<PendingChecks::DeferredTrigger> due = pending.TakeTriggers(*catalog, all);
    if (due.empty()) break;
    for (PendingChecks::DeferredTrigger& each : due) {
      const CatalogObject found = FindObject(*catalog, each.trigger);
      const Type row_type = TypeDefinedBy(*found.table);
      // A type of the row may have been altered meanwhile.
      Row rows = {std::move(each.old_row), std::move(each.new_row)};
      CO_RETURN_IF_ERROR(UpdateValues({row_type, row_type}, &rows));
      const TriggerCall call{found.table, found.trigger, each.event, row_type, rows[0], rows[1]};
      CO_RETURN_IF_ERROR((co_await CallTrigger(frame, &call)).status());
    }
    // Triggers that defer each other for ever must not block the loop.
    CO_RETURN_IF_ERROR(co_await runtime::Yield());
  }
  co_return absl::OkStatus();
}

bool HasTruncateTriggers(const Frame& frame, const std::vector<TableId>& tables,
                         Trigger::Timing timing) {
  return std::ranges::any_of(tables, [&](TableId id) {
    return std::ranges::any_of(frame.catalog().FindTable(id)->triggers, [&](const Trigger& each) {
      return FiresOnTruncate(frame, each, timing);
    });
  });
}

Task<absl::Status> FireTruncateTriggers(Frame* frame, std::vector<TableId> tables,
                                        Trigger::Timing timing) {
  const std::shared_ptr<const Catalog> catalog = frame->visible_catalog();
  // The triggers must not truncate or alter these tables.
  PlannedStatement truncation;
  truncation.relations = tables;
  Frame running(frame, /*statement=*/nullptr, frame->transaction());
  running.set_plan(&truncation);
  for (const TableId id : tables) {
    const Table& table = *catalog->FindTable(id);
    for (const Trigger& trigger : table.triggers) {
      if (!FiresOnTruncate(running, trigger, timing)) continue;
      if (!trigger.condition.empty()) {
        CO_ASSIGN_OR_RETURN(const ExpressionPtr condition,
                            BindTriggerCondition(*catalog, table, trigger));
        Evaluator evaluator(*condition, {.session = &running}, Evaluator::Use::kFilter);
        if (!evaluator.Run()) co_await evaluator.Finish();
        CO_ASSIGN_OR_RETURN(const bool holds, evaluator.TakeIsTrue());
        if (!holds) continue;
      }
      const TriggerCall call{&table, &trigger, Trigger::kTruncate, TypeDefinedBy(table)};
      CO_RETURN_IF_ERROR((co_await CallTrigger(&running, &call)).status());
    }
  }
  co_return absl::OkStatus();
}

}  // namespace sql
