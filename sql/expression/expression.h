// Bound expressions: types and functions are resolved, and column names have become positions.
//
// Trees are immutable and shared, so a plan can be cached and run many times concurrently.
// Evaluate() (evaluate.h) never waits, because the planner replaces subqueries, which need the
// database, with a VariableRef.
#ifndef SQL_EXPRESSION_EXPRESSION_H_
#define SQL_EXPRESSION_EXPRESSION_H_

#include <cstddef>
#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "sql/types/datum.h"
#include "sql/types/type.h"

namespace sql {

struct Expression;
using ExpressionPtr = std::shared_ptr<const Expression>;
struct Function;  // Defined in function.h.

struct Constant {
  Datum value;
};
// A value of the row that the expression is evaluated on.
struct ColumnRef {
  size_t slot = 0;
  std::string name = {};  // Used only in EXPLAIN and error messages.
};
// A reference to a statement parameter. $1 has index 0.
struct ParameterRef {
  size_t index = 0;
};
// A value that the executor sets: the result of a subquery, or a column of an outer query's row.
struct VariableRef {
  size_t index = 0;
};
struct Call {
  // It belongs to the catalog in which the call was resolved, and a plan holds its catalog.
  const Function* function = nullptr;
  std::vector<ExpressionPtr> arguments;
};
// AND, OR and NOT use SQL's three-valued logic.
struct AndExpression {
  std::vector<ExpressionPtr> terms;
};
struct OrExpression {
  std::vector<ExpressionPtr> terms;
};
struct NotExpression {
  ExpressionPtr term;
};
struct IsNullExpression {
  ExpressionPtr operand;
};
// operand IN (values), compared with `equal` and with SQL's rules for nulls.
struct InExpression {
  const Function* equal = nullptr;
  ExpressionPtr operand;
  std::vector<ExpressionPtr> values;
  // The non-null values in ascending order, for binary search. Fold() sets this for long lists of
  // constants.
  std::shared_ptr<const std::vector<Datum>> sorted = {};
};
// Compares an operand with an array's elements: `x op ANY (array)` or `x op ALL (array)`.
struct ArrayComparisonExpression {
  const Function* function = nullptr;
  bool all = false;
  ExpressionPtr operand;
  ExpressionPtr array;
};
// Yields the result that is paired with the first true condition.
struct CaseExpression {
  std::vector<std::pair<ExpressionPtr, ExpressionPtr>> whens;
  ExpressionPtr otherwise;  // The ELSE result. Never null.
};
struct CoalesceExpression {
  std::vector<ExpressionPtr> terms;
};
struct ArrayExpression {
  std::vector<ExpressionPtr> elements;
};

struct Expression {
  using Node =
      std::variant<Constant, ColumnRef, ParameterRef, VariableRef, Call, AndExpression,
                   OrExpression, NotExpression, IsNullExpression, InExpression,
                   ArrayComparisonExpression, CaseExpression, CoalesceExpression, ArrayExpression>;

  Type type;
  Node node;
  // The position in the statement for run-time errors, or -1. PostgreSQL reports one only for
  // literals.
  int position = -1;
};

ExpressionPtr MakeExpression(Type type, Expression::Node node, int position = -1);
ExpressionPtr MakeConstant(Type type, Datum value);
ExpressionPtr MakeColumnRef(Type type, size_t slot, std::string name);
// Flattens nested ANDs. No terms give TRUE.
ExpressionPtr MakeAnd(std::vector<ExpressionPtr> terms);

// Changes an expression's type to one with the same representation and order, such as integer to
// bigint. Such a cast has no node, so code that replaces an expression must keep its type.
ExpressionPtr Relabelled(ExpressionPtr operand, const Type& type);

// Returns the node as a T, or null if it is of another kind.
template <typename T>
const T* As(const ExpressionPtr& expression) {
  return std::get_if<T>(&expression->node);
}

// PartsOf() returns an expression's children in order. WithParts() copies it with new children.
std::vector<ExpressionPtr> PartsOf(const Expression& expression);
ExpressionPtr WithParts(const Expression& expression, std::vector<ExpressionPtr> parts);

// Formats the expression as SQL, for EXPLAIN.
std::string ToText(const Expression& expression);

}  // namespace sql

#endif  // SQL_EXPRESSION_EXPRESSION_H_
