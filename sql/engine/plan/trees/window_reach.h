// WindowReach: which later rows of its partition a window call may read for one row.
#ifndef SQL_ENGINE_PLAN_TREES_WINDOW_REACH_H_
#define SQL_ENGINE_PLAN_TREES_WINDOW_REACH_H_

#include <cstdint>

#include "sql/engine/plan/trees/plan.h"

namespace sql {

enum class WindowReach : uint8_t {
  kRank,  // None. The result never falls within a partition.
  kLag,   // These two read the row at their offset, which may be negative.
  kLead,
  kFrame,
  kPartition,
};

WindowReach ReachOf(const WindowCallPlan& call);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_TREES_WINDOW_REACH_H_
