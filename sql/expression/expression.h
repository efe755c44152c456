// Expressions that are bound: types are known, functions are chosen, names have become positions.
//
// A tree is immutable and shared, so plans can be kept and run many times, side by side. Evaluate()
// (evaluate.h) runs it; it never waits: what needs the database (subqueries) has been made into a
// Variable by the planner.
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
struct Function;  // function.h

struct Constant {
  Datum value;
};
// A value of the row that the expression is evaluated on.
struct ColumnRef {
  size_t slot = 0;
  std::string name = {};  // For people: EXPLAIN, errors.
};
// $1 has index 0.
struct ParameterRef {
  size_t index = 0;
};
// A value that the executor sets: the result of a subquery, or a column of the row around one.
struct VariableRef {
  size_t index = 0;
};
struct Call {
  const Function* function = nullptr;  // Lives as long as the process.
  std::vector<ExpressionPtr> arguments;
};
// With SQL's three values.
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
// operand = any of the values, by `equal`; null as IN has it.
struct InExpression {
  const Function* equal = nullptr;
  ExpressionPtr operand;
  std::vector<ExpressionPtr> values;
  // Made by Fold() where all values are constants, so that none is compared with each: those that are not
  // null, ascending.
  std::shared_ptr<const std::vector<Datum>> sorted = {};
};
// operand `function` ANY (array), or ALL.
struct ArrayComparisonExpression {
  const Function* function = nullptr;
  bool all = false;
  ExpressionPtr operand;
  ExpressionPtr array;
};
// The result beside the first condition that is true.
struct CaseExpression {
  std::vector<std::pair<ExpressionPtr, ExpressionPtr>> whens;
  ExpressionPtr otherwise;  // Never null.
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
  // Where in the statement an error at run time points. PostgreSQL does so only for literals; -1: nowhere.
  int position = -1;
};

ExpressionPtr MakeExpression(Type type, Expression::Node node, int position = -1);
ExpressionPtr MakeConstant(Type type, Datum value);
ExpressionPtr MakeColumnRef(Type type, size_t slot, std::string name);
ExpressionPtr MakeAnd(std::vector<ExpressionPtr> terms);  // Of none: true. Flattens.

// The same value with a type that is held and ordered in the same way: integer as bigint. Such a
// cast has no node of its own, so code that replaces an expression has to keep its type.
ExpressionPtr Relabelled(ExpressionPtr operand, const Type& type);

// Null if it is another kind.
template <typename T>
const T* As(const ExpressionPtr& expression) {
  return std::get_if<T>(&expression->node);
}

// The direct parts of an expression, in order; and the same expression with others in their places.
std::vector<ExpressionPtr> PartsOf(const Expression& expression);
ExpressionPtr WithParts(const Expression& expression, std::vector<ExpressionPtr> parts);

// As a person would write it, for EXPLAIN.
std::string ToText(const Expression& expression);

}  // namespace sql

#endif  // SQL_EXPRESSION_EXPRESSION_H_
