// The logical tree: what a query means, before it is decided how it is run.
//
// Made by the binder (query_binder.h), rearranged by rewrite.h, read by the physical planner. Each step
// passes on all attributes of its inputs (attribute.h), so there are no projections; those that do not say
// so. What a step refers to that nothing below it gives belongs to the rows around it: it is correlated.
#ifndef SQL_PLAN_LOGICAL_H_
#define SQL_PLAN_LOGICAL_H_

#include <cstddef>
#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "sql/catalog/table.h"
#include "sql/expression/expression.h"
#include "sql/plan/attribute.h"
#include "sql/plan/key_tests.h"
#include "sql/plan/plan.h"

namespace sql::logical {

struct Relation;
using RelationPtr = std::unique_ptr<Relation>;

struct Computed {
  Attribute attribute = 0;
  ExpressionPtr value;
};

// --- Where rows come from ---

struct Values {
  std::vector<std::vector<ExpressionPtr>> rows;
  std::vector<Attribute> columns;
};
struct Scan {
  TableColumns table;
  RowLock lock = RowLock::kShared;
};
struct FunctionScan {
  std::string function;
  std::vector<ExpressionPtr> arguments;
  bool with_ordinality = false;
  std::vector<Attribute> columns;
};
// Exactly one row with one value, which a query gives. Its attributes end here.
struct Subquery {
  SubqueryPlan::Kind kind = SubqueryPlan::Kind::kScalar;
  RelationPtr query;
  ExpressionPtr value;  // On the query's rows; null for kExists.
  Attribute result = 0;
};

// --- What is done to them ---

// All combinations of the inputs' rows for which all conditions hold; of one input, a filter. An input may
// refer to others: it is then run for each of their rows (LATERAL).
struct Join {
  std::vector<RelationPtr> inputs;
  std::vector<ExpressionPtr> conditions;
};
// A join whose sides cannot be exchanged. Semi and anti joins give the left attributes only. The
// right side of kLeft may refer to the left one (LATERAL). kInner runs its right side for each left
// row, in their order: set-returning functions in a select list.
struct PairJoin {
  JoinKind kind = JoinKind::kLeft;
  RelationPtr left;
  RelationPtr right;
  std::vector<ExpressionPtr> conditions;
};
struct Extend {
  RelationPtr input;
  std::vector<Computed> columns;
};
// The subquery's result beside each row, in the order of the input.
struct Apply {
  RelationPtr input;
  Subquery subquery;
};
// Gives the groups and the results of the calls only. A group that is a column keeps its attribute.
struct Aggregation {
  struct Call {
    Attribute result = 0;
    AggregateCallPlan plan;
  };
  RelationPtr input;
  std::vector<Computed> groups;
  std::vector<Call> calls;
};
struct Window {
  struct Call {
    Attribute result = 0;
    WindowCallPlan plan;
  };
  RelationPtr input;
  std::vector<Call> calls;
};
// The first of the rows that are alike in `keys`.
struct Distinct {
  RelationPtr input;
  std::vector<ExpressionPtr> keys;
};
struct Sort {
  RelationPtr input;
  std::vector<SortKey> keys;
};
struct Limit {
  RelationPtr input;
  ExpressionPtr count;   // Null: all.
  ExpressionPtr offset;  // Null: none.
};
// UNION ALL of any number of inputs, INTERSECT and EXCEPT of two. Gives `columns` only.
struct SetOperation {
  enum class Kind : uint8_t { kUnionAll, kIntersect, kExcept };
  struct Input {
    RelationPtr relation;
    std::vector<ExpressionPtr> values;  // For each column.
  };
  Kind kind = Kind::kUnionAll;
  bool all = false;  // Of kIntersect and kExcept.
  std::vector<Input> inputs;
  std::vector<Attribute> columns;
};

// WITH RECURSIVE: what `first` gives; then, as long as there is any, what `next` makes of the rows that were found
// last, which it reads as a WorkingTable.
struct Recursion {
  SetOperation::Input first = {};
  SetOperation::Input next = {};
  bool distinct = false;  // No row comes twice.
  size_t table = 0;
  std::vector<Attribute> columns;
};
struct WorkingTable {
  size_t table = 0;
  std::vector<Attribute> columns;
};

struct Relation {
  using Node =
      std::variant<Values, Scan, FunctionScan, Subquery, Join, PairJoin, Extend, Apply, Aggregation,
                   Window, Distinct, Sort, Limit, SetOperation, Recursion, WorkingTable>;
  Node node;
  AttributeSet attributes;  // That its rows have.
};

RelationPtr Make(Relation::Node node);

template <typename T>
T* As(const RelationPtr& relation) {
  return std::get_if<T>(&relation->node);
}

// One row without columns: SELECT without FROM.
RelationPtr OneRow();
// `relation` with rows left out. Becomes part of the join that `relation` may be.
RelationPtr Filter(RelationPtr relation, std::vector<ExpressionPtr> conditions);
// Both joined, as one Join with all their inputs.
RelationPtr Combine(RelationPtr left, RelationPtr right);

// What it refers to that it does not give itself: attributes of rows around it.
AttributeSet OuterAttributesOf(const Relation& relation);
AttributeSet OuterAttributesOf(const Subquery& subquery);
// Whether a value on the rows of `relation` is known to be never null.
bool IsNeverNull(const Relation& relation, const Expression& expression);

}  // namespace sql::logical

#endif  // SQL_PLAN_LOGICAL_H_
