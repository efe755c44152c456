// Functions that give rows: generate_series(), unnest() and their kin, and all of schema isochron, which may
// have to ask other nodes.
//
// Those that the executor does not know are made of those that it does.
#ifndef SQL_PLAN_ROW_FUNCTION_H_
#define SQL_PLAN_ROW_FUNCTION_H_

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
  std::string function;  // As FunctionScanPlan has it.
  std::vector<ExpressionPtr> arguments;
  std::vector<Column> columns;
  bool with_ordinality = false;  // Its last column is the row's number.
};

// Whether RowFunction::function is pg_sleep() or a function of schema isochron. Each call of these
// has an effect of its own.
inline bool MayWait(std::string_view function) {
  return function.find('.') != std::string_view::npos;
}

bool IsRowFunction(const syntax::Name& name);
// `name` is one. 42883: it does not take these arguments.
absl::StatusOr<RowFunction> ResolveRowFunction(Binding* binding, const syntax::Name& name,
                                               std::vector<ExpressionPtr> arguments, int position);

// Refuses what only the call of an aggregate may have. 42809
absl::Status CheckPlainCall(const syntax::FunctionCall& node, int position);
// 42883, with the types of the arguments.
absl::Status NoSuchFunction(std::string_view name, const std::vector<ExpressionPtr>& arguments,
                            int position);

// The name of a function, of which the schema has been found to be one of ours. 3F000, 42883
absl::StatusOr<std::string> FunctionName(const Binding& binding, const syntax::Name& name,
                                         int position);

}  // namespace sql

#endif  // SQL_PLAN_ROW_FUNCTION_H_
