// Grouping: collects the GROUP BY keys, and checks and rewrites the expressions that use groups.
#ifndef SQL_ENGINE_PLAN_BIND_GROUPING_H_
#define SQL_ENGINE_PLAN_BIND_GROUPING_H_

#include <map>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "sql/engine/plan/bind/grouping_sets.h"
#include "sql/engine/plan/binding.h"
#include "sql/engine/plan/trees/logical.h"

namespace sql {

class Grouping {
 public:
  // For the result of each subquery that runs below the grouping, the attributes that it refers to.
  using Derived = std::map<Attribute, AttributeSet>;

  // `input` supplies the rows to group. Both it and `binding` must outlive this object.
  Grouping(Binding* binding, const logical::Relation* input, Derived derived)
      : binding_(*binding), input_(*input), derived_(std::move(derived)) {}

  // Call these two first, in this order. `keys` are the bound form of Select::group_by. `calls` are
  // the query's aggregates and its calls of GroupingFunction().
  absl::Status AddKeys(const syntax::Select& select, const std::vector<ExpressionPtr>& keys);
  absl::Status TakeCalls(std::vector<logical::Aggregation::Call> calls);

  // Rewrites an expression on input rows as one on groups. Fails with 42803 on an ungrouped column.
  absl::Status Regroup(ExpressionPtr* expression);
  absl::Status Regroup(std::vector<ExpressionPtr>* expressions);
  absl::Status Regroup(std::vector<SortKey>* keys);
  // Checks that a subquery refers only to grouped columns of the input.
  absl::Status Check(const AttributeSet& outer);

  // Groups `rows`. Call it after the last Regroup() and Check(), which may add keys and calls.
  logical::RelationPtr Apply(logical::RelationPtr rows) &&;

 private:
  // These return a position among the keys. FindGroup() returns their number if there is none.
  size_t FindGroup(const Expression& expression) const;
  size_t AddGroup(const ExpressionPtr& expression);
  // Whether the column is constant within a group, because it or its table's primary key is
  // grouped.
  bool IsGrouped(Attribute attribute);
  // Whether the attribute stands for its value in the first row of each group.
  bool IsOfFirstRow(Attribute attribute) const;
  void TakeFromFirstRow(Attribute attribute);

  Binding& binding_;
  const logical::Relation& input_;
  const Derived derived_;
  GroupingSets grouped_;
  AttributeSet optional_;  // The keys that some grouping set lacks.
  AttributeSet columns_;   // The grouping keys that are plain columns.
};

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_BIND_GROUPING_H_
