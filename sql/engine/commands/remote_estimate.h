// The estimates that postgres_fdw reads from EXPLAIN under use_remote_estimate. A cost counts the
// rows that a step and its inputs handle, each at PostgreSQL's default cpu_tuple_cost.
#ifndef SQL_ENGINE_COMMANDS_REMOTE_ESTIMATE_H_
#define SQL_ENGINE_COMMANDS_REMOTE_ESTIMATE_H_

#include <string>

#include "sql/engine/plan/estimates/table_sizes.h"
#include "sql/engine/plan/explain/explain.h"

namespace sql {

// Returns "  (cost=0.00..1.07 rows=7 width=36)".
std::string RemoteEstimateNote(const ExplainedStep& step, TableSizes* sizes);

}  // namespace sql

#endif  // SQL_ENGINE_COMMANDS_REMOTE_ESTIMATE_H_
