// Which statements can run range by range (BULK-ONCE). The checks fail with 0A000 and the reason.
#ifndef SQL_ENGINE_PLAN_WRITE_BATCH_RULES_H_
#define SQL_ENGINE_PLAN_WRITE_BATCH_RULES_H_

#include "absl/status/status.h"
#include "sql/engine/plan/binding.h"
#include "sql/engine/plan/trees/plan.h"
#include "sql/engine/syntax/trees/statement.h"

namespace sql {

absl::Status CheckFormOfBatch(const syntax::Statement& statement);
// `target` is the first attribute of the row that the statement changes.
absl::Status CheckPlanOfBatch(const Plan& plan, const Binding& binding, Attribute target);

// The error for a change of a row's primary key or partition.
absl::Status BatchMovesRow();

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_WRITE_BATCH_RULES_H_
