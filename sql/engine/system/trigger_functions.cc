// The built-in functions for triggers.
#include <algorithm>

#include "absl/strings/str_cat.h"
#include "sql/engine/exec/trigger_call.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/system/system_tables.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/value_coding.h"

namespace sql {
namespace {

runtime::Task<absl::StatusOr<Datum>> SuppressRedundantUpdates(const Function* self, Row,
                                                              Frame* frame) {
  const TriggerCall* const call = frame->trigger();
  const auto misused = [self](const char* how) {
    return SqlError("39P01", absl::StrCat(self->name, ": must be called ", how));
  };
  if (call == nullptr) co_return misused("as trigger");
  if (call->event != Trigger::kUpdate) co_return misused("on update");
  if (call->trigger->timing != Trigger::Timing::kBefore) co_return misused("before update");
  if (!call->trigger->for_each_row) co_return misused("for each row");
  const bool same = std::ranges::equal(call->old_row.record().fields, call->new_row.record().fields,
                                       AreIdentical);
  co_return same ? Datum() : call->new_row;
}

int64_t TriggerDepth(const Evaluation& in) { return in.session->trigger_depth(); }

constexpr FunctionEntry kTriggerFunctions[] = {
    {"suppress_redundant_updates_trigger() trigger", SuppressRedundantUpdates, kOnAnyNode,
     runtime::Level::k2},
    {"pg_trigger_depth() int4", Wrap<TriggerDepth>, kStable, runtime::Level::k2},
};

}  // namespace

FunctionEntries TriggerFunctions() { return kTriggerFunctions; }

}  // namespace sql
