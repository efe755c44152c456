// Runs the functions of triggers. Write steps fire most of them
// (sql/engine/exec/write/table_triggers.h). Those of TRUNCATE and the deferred ones fire from here.
//
// A trigger is a part of its statement, or of the commit if it is deferred, and is repeated with it
// (TX-TRIGGERS). All frames here must have a transaction.
#ifndef SQL_ENGINE_FRAME_TRIGGER_CALLS_H_
#define SQL_ENGINE_FRAME_TRIGGER_CALLS_H_

#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/exec/trigger_call.h"
#include "sql/engine/frame/frame.h"

namespace sql {

runtime::Task<absl::StatusOr<Datum>> CallTrigger(Frame* caller, const TriggerCall* call);

// Fires the triggers that are no longer deferred, or `all`, and those that they add in turn.
runtime::Task<absl::Status> FireDeferredTriggers(Frame* frame, bool all);

bool HasTruncateTriggers(const Frame& frame, const std::vector<TableId>& tables,
                         Trigger::Timing timing);
runtime::Task<absl::Status> FireTruncateTriggers(Frame* frame, std::vector<TableId> tables,
                                                 Trigger::Timing timing);

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_TRIGGER_CALLS_H_
