// Hash join: builds a hash table of the right rows and probes it with the left rows. If the table
// outgrows work_mem, the join continues on disk (partitioned_join.h).
#ifndef SQL_EXEC_JOIN_HASH_JOIN_H_
#define SQL_EXEC_JOIN_HASH_JOIN_H_

#include "sql/exec/join/join_table.h"
#include "sql/exec/step.h"

namespace sql {

// `left`, if set, takes the place of the plan's left input.
CursorPtr OpenHashJoin(HashJoinRules rules, ExecutionContext* context, CursorPtr left = nullptr);

}  // namespace sql

#endif  // SQL_EXEC_JOIN_HASH_JOIN_H_
