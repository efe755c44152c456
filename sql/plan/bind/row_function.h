// Resolves set-returning functions, such as generate_series() and unnest(), and the functions of
// schema isochron, which may call other nodes.
//
// Functions that the executor lacks are expressed in terms of those that it implements.
#ifndef SQL_PLAN_BIND_ROW_FUNCTION_H_
#define SQL_PLAN_BIND_ROW_FUNCTION_H_

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/expression/expression.h"
#include "sql/plan/binding.h"
#include "sql/syntax/expression.h"

namespace sql {

struct RowFunction {
  struct Column {
    std::string_view name;
    Type type;
  };
  std::string function;  // The name for FunctionScanPlan::function.
  std::vector<ExpressionPtr> arguments;
  std::vector<Column> columns;
  bool with_ordinality = false;  // Its last column is the row's number.
  bool named_columns = false;    // A table alias does not rename its only column.
};

// Whether RowFunction::function belongs to schema isochron. Each such call has its own effect.
inline bool MayWait(std::string_view function) {
  return function.find('.') != std::string_view::npos;
}

// Calls a function of schema isochron where only one value can stand. The first argument is the
// function's qualified name.
const Function& ClusterCall();
bool IsClusterFunction(const syntax::Name& name);
absl::StatusOr<ExpressionPtr> MakeSleep(Binding* binding, std::vector<ExpressionPtr> arguments,
                                        int position);

bool IsRowFunction(const syntax::Name& name);
// Requires IsRowFunction(name). Fails with 42883 if the arguments do not fit.
absl::StatusOr<RowFunction> ResolveRowFunction(Binding* binding, const syntax::Name& name,
                                               std::vector<ExpressionPtr> arguments, int position);

// Fails with 42809 if the call uses syntax that only aggregates allow, such as DISTINCT.
absl::Status CheckPlainCall(const syntax::FunctionCall& node, int position);
// Returns the error 42883 (undefined function), listing the argument types.
absl::Status NoSuchFunction(std::string_view name, const std::vector<ExpressionPtr>& arguments,
                            int position);

// Checks a function name's schema and returns the bare name. Fails with 3F000 or 42883.
absl::StatusOr<std::string> FunctionName(const Binding& binding, const syntax::Name& name,
                                         int position);

}  // namespace sql

#endif  // SQL_PLAN_BIND_ROW_FUNCTION_H_
