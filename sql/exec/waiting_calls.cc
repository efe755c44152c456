#include "sql/exec/waiting_calls.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/status_macros.h"
#include "sql/exec/step.h"
#include "sql/expression/shared_operands.h"
#include "sql/expression/value_budget.h"
#include "sql/plan/attribute.h"
#include "sql/types/error.h"

namespace sql {

using runtime::Task;

namespace {

// Replaces the placeholders in the body of with_operands() with the operands' values.
ExpressionPtr WithOperandValues(const ExpressionPtr& body, const Row& operands) {
  return Rewrite(body, [&](const ExpressionPtr& part) -> ExpressionPtr {
    const Call* const call = As<Call>(part);
    if (call != nullptr && call->function == &kSharedOperand) {
      const int64_t index = As<Constant>(call->arguments[0])->value.integer();
      return MakeConstant(part->type, operands[static_cast<size_t>(index)]);
    }
    if (call == nullptr || call->function != &kWithOperands) return nullptr;
    // The body of a nested call has operands of its own.
    std::vector<ExpressionPtr> parts = call->arguments;
    for (size_t i = 0; i + 1 < parts.size(); ++i) parts[i] = WithOperandValues(parts[i], operands);
    return WithParts(*part, std::move(parts));
  });
}

class WaitingEvaluator {
 public:
  WaitingEvaluator(const Row* row, const ExecutionContext* context)
      : row_(row), context_(context) {}

  // Evaluates a node that waits, or one of whose descendants does.
  Task<absl::StatusOr<Datum>> Run(const Expression* expression) const {
    const Expression::Node& node = expression->node;
    if (const auto* choice = std::get_if<CaseExpression>(&node)) return Choose(choice);
    if (const auto* first = std::get_if<CoalesceExpression>(&node)) return Coalesce(first);
    if (const auto* all = std::get_if<AndExpression>(&node)) return Decide(&all->terms, false);
    if (const auto* any = std::get_if<OrExpression>(&node)) return Decide(&any->terms, true);
    const Call* const call = std::get_if<Call>(&node);
    if (call != nullptr && call->function->waits()) return Invoke(call);
    if (call != nullptr && call->function == &kWithOperands) return WithOperands(call);
    return AfterParts(expression);
  }

 private:
  Task<absl::StatusOr<Datum>> ValueOf(const Expression* part) const {
    return EvaluateWaiting(part, row_, context_);
  }

  Task<absl::StatusOr<Datum>> Choose(const CaseExpression* choice) const {
    for (const auto& when : choice->whens) {
      CO_ASSIGN_OR_RETURN(const Datum holds, co_await ValueOf(when.first.get()));
      if (IsTrue(holds)) co_return co_await ValueOf(when.second.get());
    }
    co_return co_await ValueOf(choice->otherwise.get());
  }

  Task<absl::StatusOr<Datum>> Coalesce(const CoalesceExpression* first) const {
    for (const ExpressionPtr& term : first->terms) {
      CO_ASSIGN_OR_RETURN(Datum value, co_await ValueOf(term.get()));
      if (!value.is_null()) co_return value;
    }
    co_return Datum();
  }

  Task<absl::StatusOr<Datum>> Decide(const std::vector<ExpressionPtr>* terms, bool decisive) const {
    bool unknown = false;
    for (const ExpressionPtr& term : *terms) {
      CO_ASSIGN_OR_RETURN(Datum value, co_await ValueOf(term.get()));
      if (!value.is_null() && value.boolean() == decisive) co_return value;
      unknown |= value.is_null();
    }
    co_return unknown ? Datum() : Datum(!decisive);
  }

  Task<absl::StatusOr<Datum>> Invoke(const Call* call) const {
    CO_ASSIGN_OR_RETURN(Row arguments,
                        co_await EvaluateAllWaiting(&call->arguments, row_, context_));
    if (call->function->strict && std::ranges::any_of(arguments, &Datum::is_null))
      co_return Datum();
    const std::string name = absl::StrCat(call->function->schema, ".", call->function->name);
    CO_ASSIGN_OR_RETURN(std::vector<Row> rows, co_await context_->views->Call(
                                                   name, std::move(arguments), context_->session));
    if (call->function->returns_set) {
      Array all;
      for (Row& row : rows) all.elements.push_back(std::move(row[0]));
      co_return Datum(std::move(all));
    }
    co_return rows.empty() ? Datum() : std::move(rows[0][0]);
  }

  Task<absl::StatusOr<Datum>> WithOperands(const Call* call) const {
    const std::vector<ExpressionPtr> operands(call->arguments.begin(), call->arguments.end() - 1);
    CO_ASSIGN_OR_RETURN(const Row values, co_await EvaluateAllWaiting(&operands, row_, context_));
    const ExpressionPtr body = WithOperandValues(call->arguments.back(), values);
    co_return co_await ValueOf(body.get());
  }

  Task<absl::StatusOr<Datum>> AfterParts(const Expression* expression) const {
    std::vector<ExpressionPtr> parts = PartsOf(*expression);
    CO_ASSIGN_OR_RETURN(Row values, co_await EvaluateAllWaiting(&parts, row_, context_));
    for (size_t i = 0; i < parts.size(); ++i)
      parts[i] = MakeConstant(parts[i]->type, std::move(values[i]));
    co_return Evaluate(*WithParts(*expression, std::move(parts)), On(context_, row_));
  }

  const Row* const row_;
  const ExecutionContext* const context_;
};

}  // namespace

Task<absl::StatusOr<Datum>> EvaluateWaiting(const Expression* expression, const Row* row,
                                            const ExecutionContext* context) {
  if (!Waits(*expression)) co_return Evaluate(*expression, On(context, row));
  const WaitingEvaluator evaluator(row, context);
  co_return co_await evaluator.Run(expression);
}

Task<absl::StatusOr<Row>> EvaluateAllWaiting(const std::vector<ExpressionPtr>* expressions,
                                             const Row* row, const ExecutionContext* context) {
  const WaitingEvaluator evaluator(row, context);
  Row values(expressions->size());
  ValueBudget budget;
  for (size_t i = 0; i < values.size(); ++i) {
    const Expression& expression = *(*expressions)[i];
    if (Waits(expression)) {
      CO_ASSIGN_OR_RETURN(values[i], co_await evaluator.Run(&expression));
    } else {
      CO_ASSIGN_OR_RETURN(values[i], Evaluate(expression, On(context, row)));
    }
    if (!budget.Add(values[i])) co_return ValueBudget::Exceeded();
  }
  co_return values;
}

}  // namespace sql
