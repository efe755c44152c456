// ExpressionBinder: from an expression as it is written to one whose names, types and functions are known.
//
// What an expression holds that is not computed on one row alone (subqueries, aggregates, windows, functions
// that give rows) is collected beside it and stands in it as an attribute; who binds the clause puts it where
// it belongs.
#ifndef SQL_PLAN_EXPRESSION_BINDER_H_
#define SQL_PLAN_EXPRESSION_BINDER_H_

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/expression/expression.h"
#include "sql/plan/binding.h"
#include "sql/plan/logical.h"
#include "sql/plan/scope.h"
#include "sql/syntax/expression.h"

namespace sql {

struct Query;  // query_binder.h

// Where an expression stands.
struct Clause {
  const char* name;  // As errors say it: "aggregate functions are not allowed in WHERE".
  // "argument of WHERE must be type boolean"; null: the same.
  const char* condition_name = nullptr;
  bool aggregates = false;
  bool windows = false;
  bool row_functions = false;  // That give rows: generate_series().
  bool subqueries = true;
};

// What was found in expressions.
struct Found {
  std::vector<logical::Subquery> subqueries = {};
  std::vector<logical::Aggregation::Call> aggregates = {};
  // In the arguments of aggregates: they belong below the grouping.
  std::vector<logical::Subquery> below_aggregates = {};
  std::vector<logical::Window::Call> windows = {};
  std::vector<logical::FunctionScan> row_functions = {};
  // Rows of several columns as one value, made of what these give.
  std::vector<logical::Computed> rows = {};
  // Expressions will be compared with each other, so a subquery that is written twice gets one
  // attribute.
  bool share_subqueries = false;
};

class ExpressionBinder {
 public:
  // All outlive it.
  ExpressionBinder(Binding* binding, const Scope* scope, Clause clause, Found* found)
      : binding_(*binding), scope_(*scope), clause_(clause), found_(*found) {}

  absl::StatusOr<ExpressionPtr> Bind(const syntax::Expression& expression);
  // One that has to be true or false. 42804
  absl::StatusOr<ExpressionPtr> BindCondition(const syntax::Expression& expression);
  absl::StatusOr<std::vector<SortKey>> BindOrder(const std::vector<syntax::OrderBy>& order);

  // left operator right, column by column where both are rows.
  absl::StatusOr<ExpressionPtr> Compare(const std::string& name,
                                        const std::vector<ExpressionPtr>& left,
                                        const std::vector<ExpressionPtr>& right, int position);
  // The query of a subquery that stands in this clause.
  absl::StatusOr<Query> BindInnerQuery(const syntax::Select& select);
  // A subquery whose query is bound already.
  absl::StatusOr<ExpressionPtr> BindSubquery(const syntax::Subquery& node, Query query,
                                             int position);
  // The columns of a ROW(...), or the expression alone.
  absl::StatusOr<std::vector<ExpressionPtr>> BindRow(const syntax::Expression& expression);

 private:
  using Bound = absl::StatusOr<ExpressionPtr>;

  // expression_binder.cc
  Bound BindNode(const syntax::Literal& node, int position);
  Bound BindNode(const syntax::ColumnName& node, int position);
  Bound BindNode(const syntax::Star& node, int position);
  Bound BindNode(const syntax::Parameter& node, int position);
  Bound BindNode(const syntax::Operator& node, int position);
  Bound BindNode(const syntax::ArrayComparison& node, int position);
  Bound BindNode(const syntax::And& node, int position);
  Bound BindNode(const syntax::Or& node, int position);
  Bound BindNode(const syntax::Not& node, int position);
  Bound BindNode(const syntax::IsTest& node, int position);
  Bound BindNode(const syntax::DistinctFrom& node, int position);
  Bound BindNode(const syntax::InList& node, int position);
  Bound BindNode(const syntax::Case& node, int position);
  Bound BindNode(const syntax::Special& node, int position);
  Bound BindNode(const syntax::Cast& node, int position);
  Bound BindNode(const syntax::Collate& node, int position);
  Bound BindNode(const syntax::ArrayOf& node, int position);
  Bound BindNode(const syntax::RowOf& node, int position);
  Bound BindNode(const syntax::Subscript& node, int position);
  Bound BindNode(const syntax::Field& node, int position);
  Bound BindNode(const syntax::DefaultValue& node, int position);
  // call_binder.cc
  Bound BindNode(const syntax::FunctionCall& node, int position);
  Bound BindNode(const syntax::CurrentValue& node, int position);
  // subquery_binder.cc
  Bound BindNode(const syntax::Subquery& node, int position);

  absl::StatusOr<std::vector<ExpressionPtr>> BindAll(const syntax::Expressions& expressions);
  Bound ToCondition(ExpressionPtr expression, const char* of_what, int position);
  absl::StatusOr<std::vector<ExpressionPtr>> BindConditions(const syntax::Expressions& terms,
                                                            const char* of_what);

  Bound BindAggregate(const syntax::FunctionCall& node, int position);
  // The binder of the query level that an aggregate over `used` belongs to. 42803
  absl::StatusOr<ExpressionBinder*> OwnerOfAggregate(const AttributeSet& used, int position);
  bool HasAggregateAmong(const AttributeSet& attributes) const;
  Bound AddAggregate(AggregateCallPlan plan, std::vector<logical::Subquery> subqueries,
                     int position);
  // CASE and COALESCE cannot skip a set-returning function. 0A000
  Bound WithoutRowFunctions(Bound conditional, const char* name, int position) const;
  Bound BindWindow(const syntax::FunctionCall& node, int position);
  absl::Status BindWindowFunction(const syntax::FunctionCall& node, int position,
                                  WindowCallPlan* plan, Type* type);
  Bound BindRowFunction(const syntax::FunctionCall& node, int position);
  Bound RowValue(const std::vector<Attribute>& columns, std::string_view name);

  Bound AddSubquery(SubqueryPlan::Kind kind, logical::RelationPtr query, ExpressionPtr value,
                    const Type& type, const char* name);
  Bound CompareWithAny(const syntax::Subquery& node, Query query, int position);
  Bound CompareRowWithAny(const syntax::Subquery& node, Query query, int position);

  Binding& binding_;
  const Scope& scope_;
  const Clause clause_;
  Found& found_;
};

// The boolean `expression`, as a value that is true or false: null becomes false.
ExpressionPtr OrFalse(ExpressionPtr expression);

}  // namespace sql

#endif  // SQL_PLAN_EXPRESSION_BINDER_H_
