// Hash join: builds a table of the right rows and probes it with the left rows, all by column. If
// the table outgrows work_mem, the join continues on disk (partitioned_join.h).
#ifndef SQL_ENGINE_EXEC_JOIN_HASH_JOIN_H_
#define SQL_ENGINE_EXEC_JOIN_HASH_JOIN_H_

#include "sql/engine/exec/step.h"
#include "sql/engine/plan/trees/plan.h"

namespace sql {

struct HashJoinRules {
  HashJoinPlan plan;
  // A null key equals a null key, as in INTERSECT and EXCEPT.
  bool nulls_match = false;
  // A right row matches only one left row, as in INTERSECT ALL and EXCEPT ALL. It is only for semi
  // and anti joins without a condition.
  bool matches_once = false;
};

// `left`, if set, takes the place of the plan's left input.
CursorPtr OpenHashJoin(HashJoinRules rules, ExecutionContext* context, CursorPtr left = nullptr);

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_JOIN_HASH_JOIN_H_
