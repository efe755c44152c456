// Visits the inputs and the expressions of a step of the logical tree, whatever its kind.
#ifndef SQL_PLAN_LOGICAL_PARTS_H_
#define SQL_PLAN_LOGICAL_PARTS_H_

#include "absl/functional/function_ref.h"
#include "sql/expression/expression.h"
#include "sql/plan/logical.h"

namespace sql::logical {

// Visits the inputs of the step and its own expressions. Each expression comes after the inputs
// that it reads. The visitors may replace what they get.
void VisitParts(Relation::Node* node, absl::FunctionRef<void(RelationPtr*)> visit_input,
                absl::FunctionRef<void(ExpressionPtr*)> visit_expression);

// Whether `test` holds for an expression of any step of the tree.
bool AnyExpression(const RelationPtr& relation, absl::FunctionRef<bool(const ExpressionPtr&)> test);

}  // namespace sql::logical

#endif  // SQL_PLAN_LOGICAL_PARTS_H_
