// Visits the inputs and the expressions of a step of the logical tree, whatever its kind, and
// answers questions about whole trees.
#ifndef SQL_ENGINE_PLAN_TREES_LOGICAL_PARTS_H_
#define SQL_ENGINE_PLAN_TREES_LOGICAL_PARTS_H_

#include "absl/functional/function_ref.h"
#include "sql/engine/expression/expression.h"
#include "sql/engine/plan/trees/logical.h"

namespace sql::logical {

// Visits the inputs of the step and its own expressions. Each expression comes after the inputs
// that it reads. The visitors may replace what they get.
void VisitParts(Relation::Node* node, absl::FunctionRef<void(RelationPtr*)> visit_input,
                absl::FunctionRef<void(ExpressionPtr*)> visit_expression);

// Whether `test` holds for an expression of any step of the tree.
bool AnyExpression(const RelationPtr& relation, absl::FunctionRef<bool(const ExpressionPtr&)> test);
// Whether `test` holds for any step of the tree.
bool AnyStep(const RelationPtr& relation, absl::FunctionRef<bool(const Relation&)> test);

// Returns a tree that shares no step with `relation`. Its attributes are the same.
RelationPtr CopyOf(const RelationPtr& relation);

// Whether two runs of the tree may differ, or a run may have effects besides the locks of scans.
bool HasVolatileStep(const RelationPtr& relation);
// Whether a scan of the tree serves a write or a locking clause.
bool HasLockingScan(const RelationPtr& relation);
// Whether a join tests all conditions of the relation before its own, even if it takes them over.
bool IsPlainSource(const RelationPtr& relation);

}  // namespace sql::logical

#endif  // SQL_ENGINE_PLAN_TREES_LOGICAL_PARTS_H_
