// GROUPING SETS, ROLLUP and CUBE: expands them to a list of sets, and builds their logical steps.
//
// The input runs once, and the columns that are needed are kept like a materialized WITH query.
// Each set is a plain aggregation of those rows, and UNION ALL combines the results.
#ifndef SQL_ENGINE_PLAN_BIND_GROUPING_SETS_H_
#define SQL_ENGINE_PLAN_BIND_GROUPING_SETS_H_

#include <vector>

#include "absl/status/statusor.h"
#include "sql/engine/plan/binding.h"
#include "sql/engine/plan/trees/logical.h"

namespace sql {

// Stands for GROUPING(...) among a query's aggregates, whose rules of placement it shares. No plan
// calls it.
const Function& GroupingFunction();

// Returns for each grouping set the keys that it lacks. `keys` has an attribute for each of
// Select::group_by. A plain GROUP BY has one set. Fails with 54001 if there are more than 4096.
absl::StatusOr<std::vector<AttributeSet>> KeysOmittedBySets(const syntax::Select& select,
                                                            const std::vector<Attribute>& keys);

struct GroupingSets {
  // A call of GROUPING. Its result has a bit for each key that the set lacks.
  struct Mask {
    Attribute result = 0;
    std::vector<Attribute> keys = {};
  };
  std::vector<logical::Computed> keys;
  std::vector<AttributeSet> omitted;  // One for each set.
  // With several sets, their direct arguments refer to the keys.
  std::vector<logical::Aggregation::Call> calls;
  std::vector<Mask> masks;
};

// The result has the attributes of the keys, the calls and the masks.
logical::RelationPtr AggregateSets(Binding* binding, GroupingSets sets, logical::RelationPtr rows);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_BIND_GROUPING_SETS_H_
