// What the scans and hash tables of a join cost if its tables lie in row files.
//
// The shards read such rows by column, many times faster than those in LevelDB, whereas a lookup
// costs the same in both. The unit is that of estimates.h.
//
// In a statement that takes locks, each row of a scan also costs its lock, which is as dear as a
// read from LevelDB. So the plan, and what it locks, do not depend on where the rows lie.
#ifndef SQL_ENGINE_PLAN_OPTIMIZE_COLUMN_COSTS_H_
#define SQL_ENGINE_PLAN_OPTIMIZE_COLUMN_COSTS_H_

#include <cstddef>

#include "sql/engine/plan/optimize/access_path.h"
#include "sql/engine/plan/trees/logical.h"
#include "sql/engine/plan/trees/plan.h"

namespace sql {

// The share of the path's entries that the shards would read by column. It is 0 in a statement that
// takes locks.
double ShareByColumn(const logical::Scan& scan, const AccessPath& path);

// The cost of reading all rows of the path for a join.
double CostForJoin(const logical::Scan& scan, const AccessPath& path);

struct HashJoinSize {
  double left = 0;
  double right = 0;
  double pairs = 0;
  bool keeps_left = false;  // The hash table has the left rows.
};
// The cost of a hash join by column, without that of its scans.
double CostByColumn(const HashJoinSize& rows);

// The number of runs of a subquery's scan, at the cost `each`, from which it is clearly cheaper to
// read the path `all` once with a filter of their keys. Returns SIZE_MAX if it never is.
size_t RunsWorthOneScan(const logical::Scan& scan, const AccessPath& all, const HashedScan& hashed,
                        double each);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_OPTIMIZE_COLUMN_COSTS_H_
