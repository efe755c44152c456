// The planner's row estimates and cost constants, in one place so that they are easy to replace.
#ifndef SQL_PLAN_ESTIMATES_H_
#define SQL_PLAN_ESTIMATES_H_

#include "sql/catalog/table.h"
#include "sql/expression/expression.h"
#include "sql/plan/logical.h"
#include "sql/plan/table_sizes.h"

namespace sql {

// Estimates a table's rows; `sizes` may be null. An uncounted table is assumed to be large. No
// table is assumed to be tiny, because it may grow and a full scan in a transaction locks all of
// it.
double EstimateRows(const Table& table, TableSizes* sizes);
double EstimateRows(const PartitionTree& partitions, TableSizes* sizes);
// Estimates a relation's rows, well enough to distinguish one row, a few and many.
double RowsOf(const logical::Relation& relation);

// The number of index entries from which pushing work down to the shards pays off.
inline constexpr double kManyEntries = 1000;

// Estimates the fraction of rows that satisfy the condition.
double SelectivityOf(const ExpressionPtr& condition);
inline constexpr double kEqualSelectivity = 0.01;
inline constexpr double kRangeSelectivity = 0.3;
inline constexpr double kOtherSelectivity = 0.3;
// The largest fraction of a table that a partial index is assumed to hold.
inline constexpr double kPartialIndexShare = 0.1;

// The cost of a random read, where reading the next row of a range costs 1. It applies to each
// entry of a non-covering index and to each lookup of a join.
inline constexpr double kLookupCost = 8;
// The cost of a request to a shard that cannot be batched with others.
inline constexpr double kRoundTripCost = 200;
// The cost of sorting a row or adding it to a hash table.
inline constexpr double kKeepCost = 2;

// The assumed length of an array that is unknown at planning time.
inline constexpr double kArrayLength = 10;

// The assumed value of a limit that is unknown at planning time (LIMIT $1).
inline constexpr double kUnknownLimit = 100;

}  // namespace sql

#endif  // SQL_PLAN_ESTIMATES_H_
