// ExpressionBinder: resolves the names, types and functions of a parsed expression.
//
// Subqueries, aggregates, window calls and set-returning functions cannot be evaluated on a single
// row. The binder collects them in a Found and replaces each with an attribute. The caller then
// places them in the logical tree. A subquery that a row may not reach stays in its expression.
#ifndef SQL_ENGINE_PLAN_BIND_EXPRESSION_BINDER_H_
#define SQL_ENGINE_PLAN_BIND_EXPRESSION_BINDER_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/engine/expression/expression.h"
#include "sql/engine/plan/bind/scope.h"
#include "sql/engine/plan/binding.h"
#include "sql/engine/plan/trees/logical.h"
#include "sql/engine/syntax/trees/expression.h"

namespace sql {

struct BoundAggregate;  // Defined in routine_aggregate.h.
struct Query;           // Defined in query_binder.h.

// The clause that contains an expression, and the constructs that it allows.
struct Clause {
  const char* name;  // For errors such as "aggregate functions are not allowed in WHERE".
  // For errors such as "argument of WHERE must be type boolean". If null, `name` is used.
  const char* condition_name = nullptr;
  bool aggregates = false;
  bool windows = false;
  bool row_functions = false;  // Set-returning functions, such as generate_series().
  bool subqueries = true;
  bool may_repeat_output = false;  // An expression that the select list has too means that column.
};

// The constructs extracted from expressions, which need their own steps in the logical tree.
struct Found {
  std::vector<logical::Subquery> subqueries = {};
  std::vector<logical::Aggregation::Call> aggregates = {};
  // Subqueries in the arguments of aggregates. They must run before the grouping.
  std::vector<logical::Subquery> below_aggregates = {};
  std::vector<logical::Window::Call> windows = {};
  std::vector<logical::FunctionScan> row_functions = {};
  // Expressions will be compared with each other, so a subquery that is written twice gets one
  // attribute.
  bool share_subqueries = false;
  // Whether each row reaches the expression that is being bound.
  enum class Reach : uint8_t {
    kAlways,
    // Other terms of WHERE precede it. They run before any step that needs the clause's rows.
    kAfterTerms,
    kSometimes,
  };
  Reach reach = Reach::kAlways;
  // The subqueries that have stayed in their expressions, if `share_subqueries` is set.
  std::vector<ExpressionPtr> inline_subqueries = {};
};

struct NamedValue {
  std::string_view name;
  ExpressionPtr value;
  syntax::ColumnKey key = {};  // Set for a column of a FROM item that is not known by its position.
};

class ExpressionBinder {
 public:
  // The pointer arguments must outlive this object.
  ExpressionBinder(Binding* binding, const Scope* scope, Clause clause, Found* found)
      : binding_(*binding), scope_(*scope), clause_(clause), found_(*found) {}

  absl::StatusOr<ExpressionPtr> Bind(const syntax::Expression& expression);
  // Returns the functions that a call may mean, all of one kind.
  absl::StatusOr<Overloads> FindOverloads(const syntax::FunctionCall& node, int position);
  // Binds the arguments and chooses the overload. It is not for aggregates or window functions.
  absl::StatusOr<ExpressionPtr> BindCall(const syntax::FunctionCall& node,
                                         const Overloads& overloads, int position,
                                         bool inlines = false);
  // Binds an expression that must be boolean. Fails with 42804 otherwise.
  absl::StatusOr<ExpressionPtr> BindCondition(const syntax::Expression& expression);
  absl::StatusOr<std::vector<SortKey>> BindOrder(const std::vector<syntax::OrderBy>& order);

  // Builds a comparison with the operator `name`, column by column if both sides are rows.
  absl::StatusOr<ExpressionPtr> Compare(const std::string& name, const syntax::OperatorIds& ids,
                                        const std::vector<ExpressionPtr>& left,
                                        const std::vector<ExpressionPtr>& right, int position);
  // Binds the SELECT of a subquery in this clause.
  absl::StatusOr<Query> BindInnerQuery(const syntax::Select& select);
  // Binds a subquery expression whose SELECT is already bound.
  absl::StatusOr<ExpressionPtr> BindSubquery(const syntax::Subquery& node, Query query,
                                             int position);
  // Binds the elements of a ROW(...). Any other expression yields a list of one.
  absl::StatusOr<std::vector<ExpressionPtr>> BindRow(const syntax::Expression& expression);
  // Binds a subquery that returns at most one row, and returns the values of its columns.
  absl::StatusOr<std::vector<ExpressionPtr>> BindRowSubquery(const syntax::Subquery& node,
                                                             int position);
  // Binds one item of a select list or of ROW(...). `table.*` and `(record).*` yield several
  // values.
  absl::Status BindItem(const syntax::Expression& item, std::vector<NamedValue>* values);
  // Like BindItem(), for an item of VALUES.
  absl::Status BindValuesItem(const syntax::Expression& item, std::vector<ExpressionPtr>* values);
  // Returns the column value `whole` after SET `part` = `value`, where `part` is like
  // column[1].name.
  absl::StatusOr<ExpressionPtr> AssignPart(const ExpressionPtr& whole,
                                           const syntax::Expression& part, ExpressionPtr value);

 private:
  // In a definition that is made below level 3, a pg_lsn or an xid8 has its former type.
  absl::StatusOr<ExpressionPtr> WithTypeOfDefinition(const syntax::Expression& written,
                                                     ExpressionPtr value);
  using Bound = absl::StatusOr<ExpressionPtr>;

  // Defined in expression_binder.cc.
  Bound BindNode(const syntax::Literal& node, int position);
  Bound BindNode(const syntax::TypedValue& node, int position);
  Bound BindNode(const syntax::ColumnName& node, int position);
  Bound BindNode(const syntax::ColumnKey& node, int position);
  Bound BindNode(const syntax::Parameter& node, int position);
  Bound BindNode(const syntax::And& node, int position);
  Bound BindNode(const syntax::Or& node, int position);
  Bound BindNode(const syntax::Not& node, int position);
  Bound BindNode(const syntax::IsTest& node, int position);
  Bound BindNode(const syntax::DistinctFrom& node, int position);
  Bound BindNode(const syntax::Case& node, int position);
  Bound BindNode(const syntax::Special& node, int position);
  Bound BindNode(const syntax::Cast& node, int position);
  Bound BindNode(const syntax::Collate& node, int position);
  Bound BindNode(const syntax::ArrayOf& node, int position);

  Bound BindNode(const syntax::DefaultValue& node, int position);
  // Defined in comparison_binder.cc.
  Bound BindNode(const syntax::Operator& node, int position);
  Bound BindNode(const syntax::ArrayComparison& node, int position);
  Bound BindNode(const syntax::Between& node, int position);
  Bound BindNode(const syntax::InList& node, int position);
  // Defined in record_binder.cc.
  Bound BindNode(const syntax::Star& node, int position);
  Bound BindNode(const syntax::RowOf& node, int position);
  Bound BindNode(const syntax::Subscript& node, int position);
  Bound BindNode(const syntax::Field& node, int position);
  Bound BindWholeRow(const Scope::TableEntry& range, int position);
  ExpressionPtr BindTableOid(const Scope::TableEntry& range) const;
  // Binds `ctid`, `xmin`, and the `tableoid` of an unpartitioned table. Returns null for the rest.
  Bound BindSystemColumn(const syntax::Name& name, int position);
  absl::StatusOr<std::vector<Scope::Column>> ExpandStar(const syntax::Star& star,
                                                        int position) const;
  // Binds consecutive subscripts, and returns the expression that they apply to.
  absl::StatusOr<const syntax::Expression*> BindSubscripts(const syntax::Subscript& last,
                                                           std::vector<BoundSubscript>* subscripts);
  Bound PartOf(const ExpressionPtr& whole, const syntax::Expression& part);
  // Defined in variable_binder.cc. These return null unless the name means a routine's variable.
  Bound BindVariable(const syntax::ColumnName& node, int position);
  Bound BindVariable(const syntax::Star& node, int position);
  // Defined in call_binder.cc.
  Bound BindNode(const syntax::FunctionCall& node, int position);
  Bound BindNode(const syntax::CurrentValue& node, int position);
  Bound CallWith(const syntax::FunctionCall& node, const Overloads& overloads,
                 std::vector<ExpressionPtr> arguments, int position, bool inlines);
  // Defined in field_call_binder.cc. These bind `row.f` as f(row), and f(row) as `row.f`. They
  // return null if no such function or field exists.
  Bound BindAsCall(const syntax::ColumnName& node, syntax::Expression::Node row, int position);
  Bound BindAsCall(const syntax::Field& node, const ExpressionPtr& row, int position);
  ExpressionPtr BindAsField(const syntax::FunctionCall& node, const Overloads& overloads,
                            const std::vector<ExpressionPtr>& arguments);
  // Defined in subquery_binder.cc.
  Bound BindNode(const syntax::Subquery& node, int position);

  // Fails with 42P09 if the name fits two FROM items.
  absl::Status CheckRangeName(absl::Span<const std::string> name, int position) const;
  absl::StatusOr<std::vector<ExpressionPtr>> BindAll(const syntax::Expressions& expressions);
  Bound ToCondition(ExpressionPtr expression, const char* of_what, int position);
  absl::StatusOr<std::vector<ExpressionPtr>> BindConditions(const syntax::Expressions& terms,
                                                            const char* of_what);

  Bound BindAs(const syntax::Expression& operand, const Type& type, int position);
  // Binds the sides of a comparison: field by field if both are row constructors, else as one
  // value.
  absl::Status BindSides(const syntax::Expression& a, const syntax::Expression& b,
                         std::vector<ExpressionPtr>* left, std::vector<ExpressionPtr>* right);
  Bound BindCoalesce(const syntax::Expressions& terms, int position);
  Bound BindAggregate(const syntax::FunctionCall& node, const Overloads& overloads, int position);
  // Defined in ordered_set_binder.cc. It binds the arguments and the keys of WITHIN GROUP.
  absl::StatusOr<BoundAggregate> BindOrderedSet(const syntax::FunctionCall& node,
                                                const Overloads& overloads, int position,
                                                AggregateCallPlan* plan);
  Bound BindGrouping(const syntax::Expressions& arguments, int position);
  // Returns the binder of the query level that owns an aggregate over `used`. Fails with 42803 if
  // the aggregate is misplaced.
  absl::StatusOr<ExpressionBinder*> OwnerOfAggregate(const AttributeSet& used, int position);
  bool HasAggregateAmong(const AttributeSet& attributes) const;
  Bound AddAggregate(AggregateCallPlan plan, const Type& type,
                     std::vector<logical::Subquery> subqueries, int position);
  // Fails with 0A000 if CASE or COALESCE contains a set-returning function, which it could not
  // skip.
  Bound WithoutRowFunctions(Bound conditional, const char* name, int position) const;
  Bound BindWindow(const syntax::FunctionCall& node, const Overloads& overloads, int position);
  absl::StatusOr<BoundAggregate> BindWindowFunction(const syntax::FunctionCall& node,
                                                    const Overloads& overloads,
                                                    std::vector<ExpressionPtr> arguments,
                                                    bool may_move, int position);
  absl::Status BindFrame(const syntax::WindowDefinition& window, WindowCallPlan* plan);
  Bound BindRowFunction(const syntax::FunctionCall& node, const Overloads& overloads, int position);
  Bound RowValue(const std::vector<Attribute>& columns);

  Bound AddSubquery(SubqueryPlan::Kind kind, logical::RelationPtr query, ExpressionPtr value,
                    const Type& type, const char* name);
  // Returns the value of an earlier subquery that is the same, or null.
  ExpressionPtr FindSame(const logical::Subquery& subquery) const;
  Bound CompareWithAny(const syntax::Subquery& node, Query query, int position);
  Bound CompareRowWithAny(const syntax::Subquery& node, Query query, int position);

  Binding& binding_;
  const Scope& scope_;
  const Clause clause_;
  Found& found_;
};

// Fails with 42883 if the value's type has no "equality" or "ordering" operator, like json.
absl::Status CheckComparable(const Expression& value, const char* operation);

// The errors for a field of a routine's record variable.
absl::Status RecordNotAssigned(const std::string& name);
absl::Status RecordHasNoField(const std::string& name, const std::string& field);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_BIND_EXPRESSION_BINDER_H_
