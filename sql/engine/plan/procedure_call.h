// Binds the statement CALL.
#ifndef SQL_ENGINE_PLAN_PROCEDURE_CALL_H_
#define SQL_ENGINE_PLAN_PROCEDURE_CALL_H_

#include <vector>

#include "absl/status/statusor.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/plan/trees/output_column.h"
#include "sql/engine/syntax/trees/statement.h"

namespace sql {

// It points into the catalog in which it was bound.
struct BoundProcedureCall {
  const Function* procedure = nullptr;
  std::vector<ExpressionPtr> arguments;  // One for each input parameter.
  std::vector<Type> parameters;          // The resolved types of $1, $2 and so on.
  std::vector<OutputColumn> columns;     // One for each output parameter.
  // For each of those, the position of its argument as written, or -1 if it has its default.
  std::vector<int> output_arguments;
};

// `parameters` is as for PlanStatement().
absl::StatusOr<BoundProcedureCall> BindProcedureCall(const syntax::CallProcedure& statement,
                                                     const Catalog& catalog,
                                                     std::vector<Type> parameters);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_PROCEDURE_CALL_H_
