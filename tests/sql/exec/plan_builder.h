// Builds plans without the planner, for tests of single steps.
#ifndef TESTS_SQL_EXEC_PLAN_BUILDER_H_
#define TESTS_SQL_EXEC_PLAN_BUILDER_H_

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "runtime/base/check.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/plan/trees/plan.h"

namespace sql {

inline PlanPtr MakePlan(Plan::Node node, const std::vector<Type>& types) {
  std::vector<OutputColumn> output;
  for (const Type& type : types) output.push_back({.name = "", .type = type});
  return std::make_shared<const Plan>(Plan{.node = std::move(node), .output = std::move(output)});
}

// Builds a VALUES plan of integer columns.
inline PlanPtr MakeValues(const std::vector<Row>& rows, size_t width) {
  ValuesPlan values;
  for (const Row& row : rows) {
    std::vector<ExpressionPtr>& expressions = values.rows.emplace_back();
    for (const Datum& value : row) expressions.push_back(MakeConstant(kIntegerType, value));
  }
  return MakePlan(std::move(values), std::vector<Type>(width, kIntegerType));
}

// Returns a reference to an integer column.
inline ExpressionPtr Slot(size_t slot) { return MakeColumnRef(kIntegerType, slot, ""); }

inline ExpressionPtr MakeOperation(const std::string& name, ExpressionPtr a, ExpressionPtr b) {
  ParameterTypes parameters;
  absl::StatusOr<ExpressionPtr> made =
      Resolver(&parameters).MakeOperator(name, {std::move(a), std::move(b)}, -1);
  CHECK(made.ok()) << made.status();
  return *std::move(made);
}

}  // namespace sql

#endif  // TESTS_SQL_EXEC_PLAN_BUILDER_H_
