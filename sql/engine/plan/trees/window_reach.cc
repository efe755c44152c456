#include "sql/engine/plan/trees/window_reach.h"

#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "sql/engine/expression/function.h"

namespace sql {

WindowReach ReachOf(const WindowCallPlan& call) {
  using Shape = syntax::WindowFrame;
  if (call.function->is_window()) {
    const absl::string_view name = call.function->name;
    if (name == "row_number" || name == "rank" || name == "dense_rank") return WindowReach::kRank;
    if (name == "lag") return WindowReach::kLag;
    if (name == "lead") return WindowReach::kLead;
    if (!absl::EndsWith(name, "_value")) return WindowReach::kPartition;
  }
  // Without ORDER BY, all rows are peers.
  const bool has_all = call.frame.end == Shape::Bound::kUnbounded ||
                       (call.order_by.empty() && call.frame.unit != Shape::Unit::kRows);
  return has_all ? WindowReach::kPartition : WindowReach::kFrame;
}

}  // namespace sql
