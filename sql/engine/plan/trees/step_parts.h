// StepParts: what one step of a plan runs, for code that asks what a whole plan can do.
#ifndef SQL_ENGINE_PLAN_TREES_STEP_PARTS_H_
#define SQL_ENGINE_PLAN_TREES_STEP_PARTS_H_

#include <vector>

#include "sql/engine/expression/expression.h"
#include "sql/engine/plan/trees/plan.h"

namespace sql {

// It points into the plan. Several steps may share a part, as the readers of a WITH query do.
struct StepParts {
  std::vector<const Plan*> plans = {};  // Inputs, subqueries and WITH queries.
  std::vector<const Call*> calls = {};  // Only those that wait.

  // `expression` may be null.
  void Add(const ExpressionPtr& expression);
};

// The parts of a step that writes are only its input.
StepParts PartsOfStep(const Plan& step);

// Whether the step is an INSERT, UPDATE, DELETE or MERGE.
bool IsWriteStep(const Plan& step);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_TREES_STEP_PARTS_H_
