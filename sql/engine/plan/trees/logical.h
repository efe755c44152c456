// The logical tree: a query in relational algebra, before indexes and algorithms are chosen.
//
// The binder (query_binder.h) builds it, rewrite.h simplifies it, and the physical planner reads
// it. There are no projections: a step passes on all attributes of its inputs (attribute.h) unless
// its comment says otherwise. An attribute that no input produces is a correlated reference to an
// outer row.
#ifndef SQL_ENGINE_PLAN_TREES_LOGICAL_H_
#define SQL_ENGINE_PLAN_TREES_LOGICAL_H_

#include <cstddef>
#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "sql/engine/catalog/objects/table.h"
#include "sql/engine/expression/expression.h"
#include "sql/engine/plan/attribute.h"
#include "sql/engine/plan/key_tests.h"
#include "sql/engine/plan/trees/plan.h"

namespace sql::logical {

struct Relation;
// Each step has one parent. Only a recheck (lock_planner.cc) shares steps with another tree.
using RelationPtr = std::shared_ptr<Relation>;

struct Computed {
  Attribute attribute = 0;
  ExpressionPtr value;
};

// --- Row sources ---

struct Values {
  std::vector<std::vector<ExpressionPtr>> rows;
  std::vector<Attribute> columns;
  // The step has one row, in which each of `columns` has its value in the outer row.
  bool repeats_outer_row = false;
};
struct Scan {
  TableColumns table;
  RowLock lock = RowLock::kPlain;
};
struct FunctionScan {
  const Function* function = nullptr;
  std::vector<ExpressionPtr> arguments;
  bool with_ordinality = false;
  std::vector<Attribute> columns;
};
// A subquery's result as one row with one value. The query's own attributes are not passed on.
struct Subquery {
  SubqueryPlan::Kind kind = SubqueryPlan::Kind::kScalar;
  RelationPtr query;
  ExpressionPtr value;  // Evaluated on the query's rows. Null for kExists.
  Attribute result = 0;
};

// --- Operators ---

// An inner join of any number of inputs; with one input, a filter. An input that refers to other
// inputs runs once for each of their rows (LATERAL).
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
// Adds the subquery's result to each input row and preserves the order.
struct Apply {
  RelationPtr input;
  Subquery subquery;
};
// Outputs only the grouping keys and aggregate results. A plain column key keeps its attribute.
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
// Keeps the first row for each value of `keys`.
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
  ExpressionPtr count;   // Null without LIMIT.
  ExpressionPtr offset;  // Null without OFFSET.
  // It limits nothing, and only holds back the conditions that might reveal hidden rows.
  bool barrier = false;
  std::vector<ExpressionPtr> ties = {};  // See LimitPlan.
};
// Locks each row's part in each of `tables`, as LockRowsPlan describes.
struct LockRows {
  RelationPtr input;
  std::vector<TableColumns> tables;
  RowLock lock = RowLock::kExclusive;
  LockRowsPlan::Wait wait = LockRowsPlan::Wait::kWait;
  bool for_change = false;  // The rows are those of an UPDATE or DELETE outside of WITH.
  bool rechecks_deleted = false;
  bool skips_own_changes = false;
};
// UNION ALL of any number of inputs, INTERSECT and EXCEPT of two. Gives `columns` only.
struct SetOperation {
  enum class Kind : uint8_t { kUnionAll, kIntersect, kExcept };
  struct Input {
    RelationPtr relation;
    std::vector<ExpressionPtr> values;  // One expression per output column.
  };
  Kind kind = Kind::kUnionAll;
  bool all = false;  // INTERSECT ALL or EXCEPT ALL.
  std::vector<Input> inputs;
  std::vector<Attribute> columns;
};

// WITH RECURSIVE: outputs the rows of `first`, then repeats `next` until it finds no rows. `next`
// reads the previous iteration's rows as a WorkingTable.
struct Recursion {
  SetOperation::Input first = {};
  SetOperation::Input next = {};
  bool distinct = false;  // Removes duplicates (UNION without ALL).
  size_t table = 0;
  std::vector<Attribute> columns;
};
// Rows that the executor keeps: the last iteration of a recursion, or a materialized WITH query.
struct WorkingTable {
  size_t table = 0;
  std::vector<Attribute> columns;
  double rows = 100;  // An estimate.
  bool materialized = false;
  PlanPtr query = {};  // The materialized query, unless a With step supplies it.
};
// Passes on the rows of `input`, and supplies it with materialized queries that depend on an outer
// row or on the iteration of a recursion.
struct With {
  struct Query {
    size_t table = 0;
    SetOperation::Input rows;
  };
  RelationPtr input;
  std::vector<Query> queries;
};

struct Relation {
  using Node = std::variant<Values, Scan, FunctionScan, Subquery, Join, PairJoin, Extend, Apply,
                            Aggregation, Window, Distinct, Sort, Limit, LockRows, SetOperation,
                            Recursion, WorkingTable, With>;
  Node node;
  AttributeSet attributes;  // The output attributes.
};

RelationPtr Make(Relation::Node node);

template <typename T>
T* As(const RelationPtr& relation) {
  return std::get_if<T>(&relation->node);
}

// One row without columns: SELECT without FROM.
RelationPtr OneRow();
// Filters `relation`. If it is a Join, the conditions are added to that node.
RelationPtr Filter(RelationPtr relation, std::vector<ExpressionPtr> conditions);
// Returns the cross join of both relations, flattened into one Join where possible.
RelationPtr Combine(RelationPtr left, RelationPtr right);

// Returns the columns of a set operation with their values in one of its inputs.
std::vector<Computed> ColumnsOfInput(const SetOperation& operation, size_t input);

// These return the outer references: attributes that are used but not produced inside.
AttributeSet OuterAttributesOf(const Relation& relation);
AttributeSet OuterAttributesOf(const Subquery& subquery);
// Whether a value on the rows of `relation` is known to be never null.
bool IsNeverNull(const Relation& relation, const Expression& expression);

}  // namespace sql::logical

#endif  // SQL_ENGINE_PLAN_TREES_LOGICAL_H_
