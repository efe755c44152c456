// AccessPath: the index through which a table is read, and the spans to read in it.
//
// For each readable index, conditions of the form column = value fix a prefix of its columns, and <
// and > bound the next column. The remaining conditions become a filter. The cheapest path wins.
// Ties go to the earlier index, so the primary key is preferred. The costs are in estimates.h.
#ifndef SQL_ENGINE_PLAN_OPTIMIZE_ACCESS_PATH_H_
#define SQL_ENGINE_PLAN_OPTIMIZE_ACCESS_PATH_H_

#include <limits>
#include <vector>

#include "absl/functional/function_ref.h"
#include "sql/engine/catalog/objects/table.h"
#include "sql/engine/expression/expression.h"
#include "sql/engine/plan/attribute.h"
#include "sql/engine/plan/key_tests.h"
#include "sql/engine/plan/optimize/ordering.h"
#include "sql/engine/plan/trees/plan.h"

namespace sql {

struct AccessRequest {
  TableColumns table;
  // Conditions on the table. Any other values that they use are known before the scan.
  std::vector<ExpressionPtr> conditions = {};
  AttributeSet wanted = {};  // The columns needed besides those in the conditions.
  // The preferred order, and how many of the first rows the caller needs.
  std::vector<OrderColumn> order = {};
  double rows_wanted = std::numeric_limits<double>::infinity();
  bool for_lookup_join = false;  // A lookup join cannot search an inverted index.
  bool may_unite = false;        // The caller can read a union of several paths.
};

struct AccessPath {
  const Index* index = nullptr;
  std::vector<KeySpan> spans = {};         // If empty, the whole index is read.
  std::vector<ExpressionPtr> filter = {};  // The conditions that the spans do not imply.
  bool backward = false;
  bool covering = true;  // The index has all columns that are read.
  bool unique = false;   // Each span has one row at most.
  Ordering ordering = {};
  double entries = 0;  // The estimated number of index entries read.
  double rows = 0;     // The estimated number of rows that pass the filter.
  double cost = 0;
  // If not empty, the rows are the union of those that satisfy each list of conditions, and only
  // the estimates above are meaningful.
  std::vector<std::vector<ExpressionPtr>> branches = {};
  size_t united = 0;  // The position of the condition whose branches these are.
};

AccessPath ChooseAccess(const AccessRequest& request);
// Whether the conditions give one value to each column of a unique index that has all wanted rows.
bool FixesUniqueKey(const AccessRequest& request, const Index& index);

// Returns the branches of an OR, or of `value IN (a, b)` on columns of the table. Any other
// condition has none.
std::vector<ExpressionPtr> BranchesOf(const TableColumns& table, const ExpressionPtr& condition);

// Replaces each value in the spans of `path` with the result of `replace`.
void ReplaceKeys(AccessPath* path, absl::FunctionRef<ExpressionPtr(const ExpressionPtr&)> replace);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_OPTIMIZE_ACCESS_PATH_H_
