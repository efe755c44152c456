// Grouping: GROUP BY and aggregates, and what may be said above them.
#ifndef SQL_PLAN_GROUPING_H_
#define SQL_PLAN_GROUPING_H_

#include <map>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "sql/plan/binding.h"
#include "sql/plan/logical.h"

namespace sql {

class Grouping {
 public:
  // For the result of each subquery that runs below the grouping, the attributes that it refers to.
  using Derived = std::map<Attribute, AttributeSet>;

  // `input`: the rows that are grouped. It and `binding` outlive the grouping.
  Grouping(Binding* binding, const logical::Relation* input, Derived derived)
      : binding_(*binding), input_(*input), derived_(std::move(derived)) {}

  void AddGroup(const ExpressionPtr& expression);

  // Turns an expression on the rows into one on the groups. 42803: it asks for what a group has many of.
  absl::Status Regroup(ExpressionPtr* expression);
  absl::Status Regroup(std::vector<ExpressionPtr>* expressions);
  absl::Status Regroup(std::vector<SortKey>* keys);
  // A subquery may refer to groups that are columns.
  absl::Status Check(const logical::Subquery& subquery);

  // When all above it has been regrouped.
  std::vector<logical::Computed> TakeGroups() { return std::move(groups_); }

 private:
  // Whether a group has only one value of this column: it is grouped by, or its table's primary key is.
  bool IsGrouped(Attribute attribute);

  Binding& binding_;
  const logical::Relation& input_;
  const Derived derived_;
  std::vector<logical::Computed> groups_;
  AttributeSet columns_;  // Groups that are columns.
};

}  // namespace sql

#endif  // SQL_PLAN_GROUPING_H_
