// Bound expressions: types and functions are resolved, and column names have become positions.
//
// Trees are immutable and shared, so a plan can be cached and run many times concurrently.
// To be evaluated, a tree is compiled once into a list of steps (program.h).
#ifndef SQL_ENGINE_EXPRESSION_EXPRESSION_H_
#define SQL_ENGINE_EXPRESSION_EXPRESSION_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/functional/function_ref.h"
#include "sql/engine/types/datum.h"
#include "sql/engine/types/type.h"

namespace sql {

struct Expression;
using ExpressionPtr = std::shared_ptr<const Expression>;
struct Function;  // Defined in function.h.
enum class Volatility : uint8_t;
struct Program;      // Defined in program.h.
struct Subplan;      // Defined by the planner.
class OpenLiterals;  // Defined in literals.h.

struct Constant {
  Datum value;
};
// A value of the row that the expression is evaluated on.
struct ColumnRef {
  size_t slot = 0;
  std::string name = {};   // Used only in EXPLAIN and error messages.
  std::string range = {};  // The name of its FROM item, or empty. Used only in EXPLAIN.
};
// A reference to a statement parameter. $1 has index 0.
struct ParameterRef {
  size_t index = 0;
  // While a template is planned, its literals are such parameters, and count as constants.
  std::weak_ptr<OpenLiterals> literals = {};
};
// A value that the executor sets: a column of an outer query's row, or a key that it has computed.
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
// Computes `operand` once, and then `body`, in which each OperandRef with this `id` stands for the
// operand's value. shared_operands.h builds these.
struct LetExpression {
  uint64_t id = 0;
  ExpressionPtr operand;
  ExpressionPtr body = {};
  // The operand is an array, and the body runs for each element. The result is an array too.
  bool for_each_element = false;
};
struct OperandRef {
  uint64_t id = 0;
};
// A subquery that runs only if the evaluation reaches it.
struct SubqueryExpression {
  size_t number = 0;                     // Unique within the statement.
  std::vector<ExpressionPtr> arguments;  // The values of its outer references.
  // It must run for each row. As in PostgreSQL, one without outer references always runs once.
  bool is_volatile = false;
  std::shared_ptr<const Subplan> plan = {};  // Null until the planner has built it.
};

// Holds the program of an expression once it is compiled. A copy is empty.
class ProgramCache {
 public:
  ProgramCache() = default;
  ProgramCache(const ProgramCache& /*other*/) {}
  ProgramCache& operator=(const ProgramCache&) = delete;
  ~ProgramCache();

  const Program* get() const { return program_.load(std::memory_order_acquire); }
  // Returns the program that it then holds, which another thread may have compiled first.
  const Program& Keep(std::unique_ptr<const Program> program) const;

 private:
  mutable std::atomic<const Program*> program_ = nullptr;
};

struct Expression {
  // Nodes send each other the index of an alternative (program_coding.h), so add new ones last.
  using Node = std::variant<Constant, ColumnRef, ParameterRef, VariableRef, Call, AndExpression,
                            OrExpression, NotExpression, IsNullExpression, InExpression,
                            ArrayComparisonExpression, CaseExpression, CoalesceExpression,
                            ArrayExpression, LetExpression, OperandRef, SubqueryExpression>;

  Type type;
  Node node;
  // The position in the statement for run-time errors, or -1. PostgreSQL reports one only for
  // literals.
  int position = -1;
  // While a definition is resolved, the serial of the syntax node that this is the value of, or 0.
  uint32_t origin = 0;
  // Set by COLLATE, for the resolver (resolver/collations.h). The type may be unknown yet.
  CollationPtr written_collation = {};
  ProgramCache compiled = {};
};

// Returns a number that is not 0 and is unique in the process.
uint64_t NewExpressionId();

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
// As<Constant>() also gives the value of a template's literal. The plan then serves only texts with
// that value (literals.h), so prefer the two tests below where they suffice.
const Constant* PinnedConstant(const ParameterRef& parameter);
template <>
inline const Constant* As<Constant>(const ExpressionPtr& expression) {
  const auto* const parameter = std::get_if<ParameterRef>(&expression->node);
  return parameter != nullptr ? PinnedConstant(*parameter)
                              : std::get_if<Constant>(&expression->node);
}
inline bool IsConstant(const Expression& expression) {
  const auto* const parameter = std::get_if<ParameterRef>(&expression.node);
  return parameter != nullptr ? !parameter->literals.expired()
                              : std::holds_alternative<Constant>(expression.node);
}
inline bool IsConstant(const ExpressionPtr& expression) { return IsConstant(*expression); }
inline bool IsNullConstant(const ExpressionPtr& expression) {
  const auto* const constant = std::get_if<Constant>(&expression->node);
  return constant != nullptr && constant->value.is_null();
}

// PartsOf() returns an expression's children in order. WithParts() copies it with new children.
std::vector<ExpressionPtr> PartsOf(const Expression& expression);
ExpressionPtr WithParts(const Expression& expression, std::vector<ExpressionPtr> parts);

// Whether `test` holds for the expression or any expression within it.
bool AnyPart(const Expression& expression, absl::FunctionRef<bool(const Expression&)> test);

// Returns `expression` with subexpressions replaced, from the top down. `replace` returns the
// replacement for a node, or null to keep the node and visit its children.
ExpressionPtr Rewrite(const ExpressionPtr& expression,
                      absl::FunctionRef<ExpressionPtr(const ExpressionPtr&)> replace);

// Whether the expression only names a value that is there already, as a column or a constant does.
bool IsLeaf(const Expression& expression);
// Returns the highest volatility among the expression's calls and subqueries.
Volatility VolatilityOf(const Expression& expression);
// Whether the expression has a subquery or calls a function that may wait.
bool Waits(const Expression& expression);
// Returns the union of the FunctionTraits of all calls in the expression.
unsigned TraitsOf(const Expression& expression);
bool AnyWaits(const std::vector<ExpressionPtr>& expressions);
// Whether it waits and is volatile, like nextval(). The number and order of its evaluations show.
bool HasEffects(const ExpressionPtr& expression);
bool HasSubquery(const ExpressionPtr& expression);

// Formats the expression as SQL, for EXPLAIN. A qualified column has its range in front: a.id.
enum class ColumnStyle : uint8_t { kBare, kQualified };
std::string ToText(const Expression& expression, ColumnStyle style = ColumnStyle::kBare);

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_EXPRESSION_H_
