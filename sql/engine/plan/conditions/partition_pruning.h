// Partition pruning: finds the leaves that may have rows which satisfy some conditions.
//
// It understands comparisons, IN, = ANY and IS NULL on the keys, under AND, OR and NOT. Its cost
// grows with the number of partitions that remain, and not with the number of all. The leaves of a
// union are instead compared one by one with their checks.
#ifndef SQL_ENGINE_PLAN_CONDITIONS_PARTITION_PRUNING_H_
#define SQL_ENGINE_PLAN_CONDITIONS_PARTITION_PRUNING_H_

#include <cstddef>
#include <vector>

#include "sql/engine/expression/evaluate.h"
#include "sql/engine/expression/expression.h"
#include "sql/engine/plan/conditions/partition_tree.h"
#include "sql/engine/plan/key_tests.h"

namespace sql {

// Returns the numbers of the leaves in ascending order.
//
// The conditions read a row of the tree's table. Any further slots are those of `in.row`, in which
// the table's own are ignored. A condition prunes nothing if `in` lacks what its value needs. So
// the planner calls this with an empty `in`, and the executor again with the parameters.
std::vector<size_t> PruneLeaves(const PartitionTree& tree,
                                const std::vector<ExpressionPtr>& conditions, const Evaluation& in);

// Removes the leaves that cannot have a row with any of these values of ctid.
void PruneByRowKeys(const PartitionTree& tree, const KeyTest& row_keys, const Evaluation& in,
                    std::vector<size_t>* leaves);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_CONDITIONS_PARTITION_PRUNING_H_
