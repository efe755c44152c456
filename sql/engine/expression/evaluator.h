// Evaluator: runs the program (program.h) of an expression on one row. It can stop at a step that
// waits, such as nextval() or a subquery, and go on when the step's result is there.
//
//   Evaluator evaluator(expression, in);
//   if (!evaluator.Run()) co_await evaluator.Finish();
//   CO_ASSIGN_OR_RETURN(Datum value, evaluator.TakeValue());
//
// Guarantees:  parts are computed from left to right, and only if AND, OR, CASE and COALESCE reach
//              them. An evaluation that reaches no step that waits needs no coroutine, and one that
//              is not deeply nested allocates nothing but its values. It obeys cancellation.
// Ownership:   the expression, and all that `in` points to, must outlive the evaluator.
//
// Code that never gets an expression that waits uses Evaluate() and Holds() from evaluate.h.
#ifndef SQL_ENGINE_EXPRESSION_EVALUATOR_H_
#define SQL_ENGINE_EXPRESSION_EVALUATOR_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/container/fixed_array.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/expression/program.h"
#include "sql/engine/expression/value_budget.h"
#include "sql/engine/types/value_limit.h"

namespace sql {

// Runs the subqueries in the expressions of one statement, and keeps the results of those and of
// stable routines. The executor implements it.
class Subqueries {
 public:
  virtual ~Subqueries() = default;
  // Returns the result of an earlier run if that holds for these arguments too, and else null.
  virtual const Datum* Find(const SubqueryExpression& subquery, const Row& arguments) = 0;
  // `subquery` outlives the call.
  virtual runtime::Task<absl::StatusOr<Datum>> Run(const SubqueryExpression* subquery,
                                                   Row arguments) = 0;

  // These are for a call of a routine whose arguments read no column. `place` identifies the call.
  virtual bool KeepsCallsOf(const Function& /*function*/, bool /*in_condition*/) const {
    return false;
  }
  virtual void KeepCall(uint64_t /*place*/, Row&& /*arguments*/, const Datum& /*result*/) {}
  // Returns the last result if that had the same arguments, and else null.
  virtual const Datum* FindCall(uint64_t /*place*/, const Row& /*arguments*/) { return nullptr; }
};

class Evaluator {
 public:
  enum class Use : uint8_t {
    kValue,
    kFilter,  // Null counts as false, so the outermost AND stops at a null term too.
  };

  Evaluator(const Expression& expression, const Evaluation& in, Use use = Use::kValue);
  Evaluator(const Evaluator&) = delete;
  Evaluator& operator=(const Evaluator&) = delete;

  // Returns true at the end, with a value or an error. Returns false at a step that waits.
  [[nodiscard]] bool Run();
  // Waits for that step, and runs the rest.
  runtime::Task<> Finish();

  // Call one of these once, at the end.
  absl::StatusOr<Datum> TakeValue();
  absl::StatusOr<bool> TakeIsTrue();

 private:
  using Step = Program::Step;

  struct Loop {
    size_t next = 0;
    ArrayBuilder results;
  };
  // The state that most evaluations do not need.
  struct Extra {
    Row waiting_arguments;
    std::vector<Loop> loops;
    // The registers that hold large values, in ascending order. Each comes with the budget that
    // counts it and all before it.
    std::vector<std::pair<uint32_t, ValueBudget>> large;
  };

  void RunSteps();
  // Functions that return a bool return false if the evaluation has failed or must wait.
  bool RunStep(const Step& step, size_t* next);
  bool Call(const Step& step);
  bool CastComparedDate(const Step& step);
  bool BeginWait(const Step& step);
  bool MakeArray(const Step& step);
  bool Search(const Step& step);
  bool NextElement(const Step& step, size_t* next);
  bool AddElement(const Step& step);
  bool Move(const Step& step);
  // Returns null if the function fails.
  const Datum* Compare(const Function& function, const Datum& left, const Datum& right);
  const Datum* CallOperator(const Function& function, const Datum& left, const Datum& right);
  // Returns what a step tests, or null if its function fails.
  const Datum* Test(const Step& step);
  bool Fail(const Step& step, absl::Status error);

  const Datum& Get(const Program::Operand& operand) const;
  const Datum& Argument(const Step& step, size_t index) const {
    return Get(program_->arguments[step.first + index]);
  }
  // Sets a register to a value that outlives its use.
  void Point(uint32_t target, const Datum* value);
  // Sets a register to its own value, which the step has just written.
  bool Keep(const Step& step);
  bool CountLarge(const Step& step);
  // Frees the large values in the registers from `first` on.
  void Release(uint32_t first);
  bool IsOwn(size_t index, const Datum* value) const {
    return index < own_.size() && value == &own_[index];
  }
  Extra& extra();

  const Evaluation in_;
  const Use use_;
  const Datum* result_;           // Null before the end.
  const Program* const program_;  // Null for a column, a constant and the like.
  // Each register points to its own value in `own_`, or to a value that lives elsewhere.
  absl::FixedArray<const Datum*, 16> registers_;
  absl::FixedArray<Datum, 8> own_;
  size_t next_ = 0;  // The step at which Run() begins.
  uint32_t calls_ = 0;
  absl::Status error_;
  std::unique_ptr<Extra> extra_;
};

// Computes one value for each of a list of expressions, in order. It is used like an Evaluator.
class RowEvaluator {
 public:
  RowEvaluator(const std::vector<ExpressionPtr>* expressions, const Evaluation& in)
      : expressions_(*expressions), in_(in) {}

  [[nodiscard]] bool Run();
  runtime::Task<> Finish();
  absl::StatusOr<Row> TakeRow();

 private:
  const std::vector<ExpressionPtr>& expressions_;
  const Evaluation in_;
  std::optional<Evaluator> current_;  // Set while it waits.
  ValueBudget budget_;
  Row values_;
  absl::Status error_;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_EVALUATOR_H_
