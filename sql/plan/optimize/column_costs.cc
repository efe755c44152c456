#include "sql/plan/optimize/column_costs.h"

#include <algorithm>

#include "sql/expression/function.h"
#include "sql/plan/conditions.h"
#include "sql/plan/estimates.h"
#include "sql/plan/rewrites.h"

namespace sql {
namespace {

// A scan reads its first page by row, and needs several round trips to reach its full speed.
constexpr double kEntriesBeforeColumns = 3 * kManyEntries;
constexpr double kColumnEntryCost = 1.0 / 32;
// These two include the row's way from the shard.
constexpr double kColumnProbeCost = 0.15;
constexpr double kColumnKeepCost = 0.5;
// The share of the rows without a partner that pass a join's filter.
constexpr double kFalseMatchShare = 0.01;

bool RunsAtShards(const ExpressionPtr& term) { return !Waits(*term) && !IsVolatile(term); }

}  // namespace

double ShareByColumn(const logical::Scan& scan, const AccessPath& path) {
  const Estimator& estimator = *scan.table.estimator;
  const StatisticsPtr& statistics = estimator.ProfileOf(scan.table).statistics;
  // A scan that locks for writing must not take more rows than it needs.
  if (statistics == nullptr || scan.lock != RowLock::kPlain || !path.covering ||
      path.spans.size() > 1 || (!path.spans.empty() && !path.spans.front().arrays.empty()) ||
      !estimator.Allows(PlanRewrite::kAtShards) || !std::ranges::all_of(path.filter, RunsAtShards))
    return 0;
  // Each partition has a scan of its own.
  const double of_one_scan = std::min(path.entries, statistics->rows);
  if (of_one_scan <= kEntriesBeforeColumns) return 0;
  return statistics->share_in_files * (1 - (kEntriesBeforeColumns / of_one_scan));
}

double CostForJoin(const logical::Scan& scan, const AccessPath& path) {
  return path.cost - (ShareByColumn(scan, path) * path.entries * (1 - kColumnEntryCost));
}

double CostByColumn(const HashJoinSize& rows) {
  double right = rows.right;
  if (rows.left <= kJoinFilterValuesMax)
    right = std::min(right, rows.pairs + (kFalseMatchShare * right));
  return rows.keeps_left ? (rows.left * kColumnKeepCost) + (right * kColumnProbeCost)
                         : (right * kColumnKeepCost) + (rows.left * kColumnProbeCost);
}

}  // namespace sql
