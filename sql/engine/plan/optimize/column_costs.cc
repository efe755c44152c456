#include "sql/engine/plan/optimize/column_costs.h"

#include <algorithm>
#include <cstdint>

#include "sql/engine/expression/function.h"
#include "sql/engine/plan/conditions/conditions.h"
#include "sql/engine/plan/estimates/estimates.h"
#include "sql/engine/plan/rewrites.h"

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
  Estimator& estimator = *scan.table.estimator;
  const StatisticsPtr& statistics = estimator.ProfileOf(scan.table).statistics;
  if (statistics == nullptr || statistics->share_in_files == 0 || scan.lock != RowLock::kPlain ||
      !path.covering || path.spans.size() > 1 ||
      (!path.spans.empty() && !path.spans.front().arrays.empty()) ||
      !estimator.Allows(PlanRewrite::kAtShards) || !std::ranges::all_of(path.filter, RunsAtShards))
    return 0;
  // Each partition has a scan of its own.
  const double of_one_scan = std::min(path.entries, statistics->rows);
  if (of_one_scan <= kEntriesBeforeColumns || estimator.TakesLocks()) return 0;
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

size_t RunsWorthOneScan(const logical::Scan& scan, const AccessPath& all, const HashedScan& hashed,
                        double each) {
  constexpr double kRunsMin = 256;  // A few lookups must not read a whole table.
  constexpr double kSharedTripCost = kRoundTripCost / 4;
  // Each key has a filter of its own, so only the best one is certain to help.
  double values = 0;
  for (size_t i = 0; i < hashed.keys.size(); ++i) {
    if (As<ColumnRef>(hashed.keys[i]) == nullptr || As<ColumnRef>(hashed.probes[i]) == nullptr)
      continue;
    values =
        std::max(values, scan.table.estimator->GroupsOf({hashed.keys[i]}, all.entries).value_or(0));
  }
  if (values == 0 || ShareByColumn(scan, all) == 0) return SIZE_MAX;
  const double saved = kSharedTripCost + each - (kKeepCost * all.rows / values);
  if (saved < 1) return SIZE_MAX;
  const double cost = CostForJoin(scan, all) + (kKeepCost * kFalseMatchShare * all.rows);
  return static_cast<size_t>(std::max(kRunsMin, 2 * cost / saved));
}

}  // namespace sql
