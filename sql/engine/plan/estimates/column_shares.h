// Estimates the share of a table's rows that pass a test of one column, from its statistics.
//
// A test's values may be parameters or stable expressions such as now(). A plan is correct for any
// values, but is only good for those with similar shares. It therefore lists its assumptions.
#ifndef SQL_ENGINE_PLAN_ESTIMATES_COLUMN_SHARES_H_
#define SQL_ENGINE_PLAN_ESTIMATES_COLUMN_SHARES_H_

#include <memory>
#include <optional>
#include <vector>

#include "sql/engine/expression/evaluate.h"
#include "sql/engine/plan/estimates/statistics.h"
#include "sql/engine/plan/trees/plan.h"

namespace sql {

// Tests that the column equals one of `values`, or, if there are none, lies between the bounds.
struct ColumnTest {
  std::shared_ptr<const ColumnStatistics> column;
  // The table may have grown since the statistics were gathered, so these are its present figures.
  double rows = 1;
  double distinct = 1;
  std::vector<ExpressionPtr> values = {};
  bool array = false;  // The only value is an array of values.
  std::vector<KeySpan::Bound> low = {};
  std::vector<KeySpan::Bound> high = {};

  // A value that `in` does not determine counts as an average one.
  double Share(const Evaluation& in) const;
  // Whether the share may differ between the runs of a statement.
  bool DependsOnRun() const;
};

struct Assumption {
  ColumnTest test;
  double share = 0;
  // If set, the assumption is that this LIMIT allows about `share` rows, and `test` is empty.
  ExpressionPtr limit = {};

  // Whether about the assumed number of rows pass with these parameters and this session.
  bool HoldsIn(const Evaluation& in) const;
};

// Returns nullopt if `in` does not determine the value, or if computing it fails.
std::optional<Datum> ValueBeforeRun(const ExpressionPtr& value, const Evaluation& in);
// Returns the number of rows that a LIMIT allows, or a guess.
double RowsOfLimit(const ExpressionPtr& limit, const Evaluation& in);

// Evaluates a condition on the listed values of a column, which it must read from slot 0.
double ShareAmongListedValues(const ColumnStatistics& column, const Expression& condition);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_ESTIMATES_COLUMN_SHARES_H_
