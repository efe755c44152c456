// FamilyJoin: an inner join of a table with one that is interleaved in it, on the parent's whole
// primary key. Each child row lies behind its only partner, so one pass over the keys can join
// them.
#ifndef SQL_ENGINE_PLAN_FAMILY_JOIN_H_
#define SQL_ENGINE_PLAN_FAMILY_JOIN_H_

#include <optional>

#include "sql/engine/plan/trees/plan.h"

namespace sql {

// It points into the plan. Both scans read primary indexes, and output the parent's key columns.
// Their filters cannot fail, and their spans consist of whole families.
struct FamilyJoin {
  const ScanPlan* parent = nullptr;
  const ScanPlan* child = nullptr;
  bool parent_is_left = false;
  ExpressionPtr condition = {};  // On the joined row. It may be null.
};

std::optional<FamilyJoin> AsFamilyJoin(const HashJoinPlan& join);
std::optional<FamilyJoin> AsFamilyJoin(const MergeJoinPlan& join);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_FAMILY_JOIN_H_
