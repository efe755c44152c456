#include "sql/frame/routine_call.h"

#include <utility>

#include "runtime/status_macros.h"
#include "sql/catalog/routine.h"
#include "sql/frame/frame.h"
#include "sql/types/error.h"
#include "sql/types/stack_depth.h"

namespace sql {

runtime::Task<absl::StatusOr<Datum>> RunRoutine(Frame* caller, RoutineCall call) {
  const Routine& routine = *call.function->routine;
  Frame frame(caller, /*statement=*/nullptr);
  if (frame.depth() > Frame::kDepthMax) {
    co_return SqlError(sqlstate::kStatementTooComplex, "stack depth limit exceeded");
  }
  CO_RETURN_IF_ERROR(CheckStackDepth());
  if (frame.transaction() != nullptr) frame.transaction()->Use(routine.id);
  co_return co_await frame.session().commands->RunBody(&frame, &call);
}

}  // namespace sql
