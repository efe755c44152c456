#include "sql/engine/expression/functions/times/commit_timestamp.h"

#include "sql/engine/rows/column_coding.h"
#include "sql/engine/types/error.h"

namespace sql {
namespace {

absl::Status RefuseMisplacedStamp(const Function&, Arguments, const Evaluation&, Datum*) {
  return SqlError(
      {.sqlstate = sqlstate::kFeatureNotSupported,
       .message = "pending_commit_timestamp() can only be the whole value that a statement writes "
                  "to a column of type timestamptz without a precision",
       .hint =
           "To add such a column to a table with rows, add it first and then set its default."});
}

absl::Status YieldPendingStamp(const Function&, Arguments, const Evaluation&, Datum* result) {
  *result = Datum(kPendingCommitTimestamp);
  return absl::OkStatus();
}

constexpr FunctionEntry kCommitTimestampFunctions[] = {
    {"pending_commit_timestamp() timestamptz", RefuseMisplacedStamp, kVolatile | kForEveryRole},
};

}  // namespace

FunctionEntries CommitTimestampFunctions() { return kCommitTimestampFunctions; }

ExpressionPtr AsPendingCommitTimestamp(const ExpressionPtr& value) {
  const Call* const call = As<Call>(value);
  if (call == nullptr || call->function->plain() != RefuseMisplacedStamp) return nullptr;
  static const Function* const assigned = [written = call->function] {
    auto* const copy = new Function(*written);
    copy->body = YieldPendingStamp;
    return copy;
  }();
  return MakeExpression(value->type, Call{assigned, {}}, value->position);
}

}  // namespace sql
