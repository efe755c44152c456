// OpenLiterals: the literals of a text while its template is planned (syntax/text_template.h).
//
// A plan of a template is the plan of one text, in which the literals are parameters. It serves
// another text if the planner would have decided everything in the same way for that one. So the
// planner sees each literal as a constant, and each thing that it learns from a value becomes a
// step, which the literals of the other text must pass:
//
//   the planner                                   the step
//   reads the value with As<Constant>()           it is the same value: the literal is *pinned*
//   asks whether two values are alike             the answer is the same
//   computes a constant, as for '7' or for 1 + 2  computes it again, as one more parameter
//
// Code that needs no value asks IsConstant() or IsNullConstant(), which add no step. A parameter
// that stands for a literal is never null.
//
// Owner: PlanTemplate(). Once this object is gone, the literals are ordinary parameters.
#ifndef SQL_ENGINE_EXPRESSION_LITERALS_H_
#define SQL_ENGINE_EXPRESSION_LITERALS_H_

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/engine/expression/expression.h"

namespace sql {

// Returns whether the plan suits these parameters. It may append one.
using LiteralStep = std::function<bool(Row* parameters)>;

class OpenLiterals : public std::enable_shared_from_this<OpenLiterals> {
 public:
  explicit OpenLiterals(Row values);

  // These return null unless the expression is a literal, or has one within it.
  static std::shared_ptr<OpenLiterals> Of(const Expression& expression);
  static std::shared_ptr<OpenLiterals> Within(const Expression& expression);

  // Returns a literal of the text, with the type that its spelling gives.
  ExpressionPtr Bind(size_t number, int position);
  // The literals, followed by what was computed from them. Reading them adds no step.
  const Row& values() const { return values_; }

  const Constant& Pin(size_t index);
  // Returns the expression with a Constant for each literal, which it pins.
  ExpressionPtr Pinned(const ExpressionPtr& expression);
  // Both are constants of one type, and at least one is a literal.
  bool AreSame(const Expression& a, const Expression& b);

  // Returns a constant with the result of `compute`, or its error. The plan then suits the texts
  // for which it also gives a value, also gives null, or also fails.
  using Computation = std::function<absl::StatusOr<Datum>(const Row& parameters)>;
  absl::StatusOr<ExpressionPtr> Derive(const Type& type, int position, Computation compute);
  // Does that for an immutable expression that reads only constants.
  absl::StatusOr<ExpressionPtr> Compute(const ExpressionPtr& expression, int position);

  // Like Pinned(), for an estimate. It pins the literals only if PinEstimated() is called.
  ExpressionPtr ForEstimate(const ExpressionPtr& expression);
  void PinEstimated();

  std::vector<LiteralStep> TakeSteps() { return std::move(steps_); }

 private:
  struct Slot {
    Constant constant;
    Type type;
    bool pinned = false;
    bool estimated = false;
  };

  Row values_;
  std::deque<Slot> slots_;  // One for each of `values_`.
  std::set<std::pair<size_t, size_t>> compared_;
  std::vector<LiteralStep> steps_;
};

// Whether nothing tells the two values apart. 1.0 and 1.00 are equal, but not the same.
bool AreSameValues(const Type& type, const Datum& a, const Datum& b);

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_LITERALS_H_
