// Binds calls of set-returning functions, in FROM and in a select list.
#ifndef SQL_ENGINE_PLAN_BIND_ROW_FUNCTION_H_
#define SQL_ENGINE_PLAN_BIND_ROW_FUNCTION_H_

#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/engine/expression/expression.h"
#include "sql/engine/plan/binding.h"
#include "sql/engine/syntax/trees/expression.h"

namespace sql {

// What a FunctionScanPlan needs.
struct RowFunction {
  struct Column {
    std::string_view name;
    Type type;
  };
  const Function* function = nullptr;
  std::vector<ExpressionPtr> arguments;
  std::vector<Column> columns;
  bool named_columns = false;  // A table alias does not rename its only column.
};

// `call` is a resolved call of a set-returning function.
RowFunction RowFunctionOf(Binding* binding, const ExpressionPtr& call);
// Turns such a call into the value of its only row. More rows are an error when it runs.
ExpressionPtr OnlyRowOf(const ExpressionPtr& call);

// Fails with 42809 if the call uses syntax that only aggregates allow, such as DISTINCT.
absl::Status CheckPlainCall(const syntax::FunctionCall& node, int position);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_BIND_ROW_FUNCTION_H_
