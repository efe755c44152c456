#include "sql/expression/evaluate.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "runtime/interrupt.h"
#include "runtime/status_macros.h"
#include "sql/expression/applied.h"
#include "sql/expression/function.h"
#include "sql/expression/shared_operands.h"
#include "sql/expression/value_budget.h"
#include "sql/types/array_shape.h"
#include "sql/types/calendar.h"
#include "sql/types/error.h"
#include "sql/types/internal_error.h"

namespace sql {
namespace {

// The result of a condition.
enum class Truth : uint8_t { kFalse, kTrue, kNull, kError };

Truth TruthOf(bool value) { return value ? Truth::kTrue : Truth::kFalse; }

[[gnu::cold]] const Datum* MissingValue() {
  BrokenInvariant("an expression refers to a column or parameter that is missing");
  static const Datum kNull;
  return &kNull;
}

const Datum* ValueAt(const Row* values, size_t index) {
  return values != nullptr && index < values->size() ? &(*values)[index] : MissingValue();
}

// Whether a function of this value may take more than a millisecond.
bool IsLarge(const Datum& value) {
  constexpr size_t kTextBytes = 256 << 10, kNumberBytes = 4 << 10;
  if (value.kind() == Datum::Kind::kText) return value.text().size() > kTextBytes;
  return value.kind() == Datum::Kind::kDecimal && value.bytes() > kNumberBytes;
}

// Evaluates a tree without copying values. Results point into the row or the plan, or to a Datum
// that the caller provides for computed values. Conditions yield a Truth instead of a Datum.
class Evaluator {
 public:
  explicit Evaluator(const Evaluation& in) : in_(in) {}

  // Returns null on failure; see error(). The result is valid as long as `place` and the row are.
  const Datum* Run(const Expression& expression, Datum* place) {
    if (const Datum* const standing = Standing(expression)) return standing;
    const ValueBudget before = held_;
    const Datum* const result = Compute(expression, place);
    held_ = before;
    return result != place || Hold(*place) ? result : nullptr;
  }

  // Evaluates a boolean expression.
  Truth Decide(const Expression& expression) {
    const ValueBudget before = held_;
    const Truth truth = ComputeTruth(expression);
    held_ = before;
    return truth;
  }

  absl::Status& error() { return error_; }

 private:
  bool Hold(const Datum& value) {
    const size_t before = held_.bytes();
    if (!held_.Add(value)) {
      error_ = ValueBudget::Exceeded();
      return false;
    }
    // A large value took long to compute, and one expression may compute many.
    constexpr size_t kLargeBytes = 4096;
    if (held_.bytes() - before < kLargeBytes || !runtime::Interrupted()) return true;
    error_ = runtime::InterruptReason();
    return false;
  }

  const Datum* Compute(const Expression& expression, Datum* place) {
    if (const auto* call = std::get_if<Call>(&expression.node)) {
      const Datum* const result = RunCall(*call, expression.type, place);
      if (result == nullptr) error_ = At(expression.position, std::move(error_));
      return result;
    }
    return std::visit([&](const auto& node) { return RunNode(node, place); }, expression.node);
  }

  Truth ComputeTruth(const Expression& expression) {
    if (const auto* call = std::get_if<Call>(&expression.node)) {
      if (call->function->comparison != Comparison::kNone) return DecideNode(*call);
    } else if (const auto* node = std::get_if<AndExpression>(&expression.node)) {
      return DecideNode(*node);
    }
    Datum place;
    const Datum* const value = Run(expression, &place);
    if (value == nullptr) return Truth::kError;
    return value->is_null() ? Truth::kNull : TruthOf(value->boolean());
  }

  // Returns the value of a column, constant or parameter, or null if it must be computed.
  const Datum* Standing(const Expression& expression) const {
    if (const auto* column = std::get_if<ColumnRef>(&expression.node)) {
      return ValueAt(in_.row, column->slot);
    }
    if (const auto* constant = std::get_if<Constant>(&expression.node)) return &constant->value;
    if (const auto* parameter = std::get_if<ParameterRef>(&expression.node)) {
      return ValueAt(in_.parameters, parameter->index);
    }
    return nullptr;
  }

  static const Datum* Put(Datum* place, Datum value) {
    *place = std::move(value);
    return place;
  }
  static const Datum* Put(Datum* place, Truth truth) {
    if (truth == Truth::kError) return nullptr;
    return Put(place, truth == Truth::kNull ? Datum() : Datum(truth == Truth::kTrue));
  }

  // --- Calls ---

  const Datum* RunCall(const Call& call, const Type& type, Datum* place) {
    if (call.function->comparison != Comparison::kNone) return Put(place, DecideNode(call));
    if (call.function->plain() == nullptr) return RunBuiltIn(call, place);
    const size_t count = call.arguments.size();
    std::array<const Datum*, 3> few;
    if (count > few.size()) {
      return RunCall(call, type, place, std::vector<Datum>(count),
                     std::vector<const Datum*>(count));
    }
    size_t standing = 0;
    while (standing < count && (few[standing] = Standing(*call.arguments[standing])) != nullptr) {
      ++standing;
    }
    if (standing == count) return Invoke(*call.function, type, {few.data(), count}, place);
    if (count == 1) {
      return RunCall(call, type, place, std::array<Datum, 1>(), std::array<const Datum*, 1>());
    }
    if (count == 2) {
      return RunCall(call, type, place, std::array<Datum, 2>(), std::array<const Datum*, 2>());
    }
    return RunCall(call, type, place, std::array<Datum, 3>(), std::array<const Datum*, 3>());
  }

  // Runs the functions of shared_operands.h and applied.h.
  const Datum* RunBuiltIn(const Call& call, Datum* place) {
    if (call.function == &kWithOperands) return RunWithOperands(call, place);
    if (call.function == &kSharedOperand) {
      const auto index = static_cast<size_t>(As<Constant>(call.arguments[0])->value.integer());
      return Put(place, *ValueAt(operands_, index));
    }
    if (call.function == &kApply || call.function == &kApplyToElements)
      return RunApply(call, place);
    if (call.function == &kAppliedValue && applied_ != nullptr) return applied_;
    error_ = absl::InternalError("a function cannot be evaluated in this place");
    return nullptr;
  }

  const Datum* RunApply(const Call& call, Datum* place) {
    Datum operand_place;
    const Datum* const operand = Run(*call.arguments[0], &operand_place);
    if (operand == nullptr) return nullptr;
    if (call.function == &kApplyToElements && operand->is_null()) return Put(place, Datum());
    const auto run_body = [&](const Datum& value) -> absl::StatusOr<Datum> {
      const Datum* const outer = std::exchange(applied_, &value);
      const Datum* const result = Run(*call.arguments[1], place);
      applied_ = outer;
      if (result == nullptr) return error_;
      return *result;
    };
    absl::StatusOr<Datum> result =
        call.function == &kApply ? run_body(*operand) : MapElements(operand->array(), run_body);
    if (result.ok()) return Put(place, *std::move(result));
    error_ = result.status();
    return nullptr;
  }

  const Datum* RunWithOperands(const Call& call, Datum* place) {
    Row operands(call.arguments.size() - 1);
    for (size_t i = 0; i < operands.size(); ++i) {
      const Datum* const value = Run(*call.arguments[i], &operands[i]);
      if (value == nullptr) return nullptr;
      if (value != &operands[i]) operands[i] = *value;
    }
    const Row* const outer = std::exchange(operands_, &operands);
    const Datum* const result = Run(*call.arguments.back(), place);
    operands_ = outer;
    return result;
  }

  template <typename Places, typename Values>
  const Datum* RunCall(const Call& call, const Type& type, Datum* place, Places places,
                       Values values) {
    for (size_t i = 0; i < values.size(); ++i) {
      values[i] = Run(*call.arguments[i], &places[i]);
      if (values[i] == nullptr) return nullptr;
    }
    return Invoke(*call.function, type, values, place);
  }

  const Datum* Invoke(const Function& function, const Type& type,
                      absl::Span<const Datum* const> values, Datum* place) {
    bool large = false;
    for (const Datum* const value : values) {
      if (function.strict && value->is_null()) return Put(place, Datum());
      large |= IsLarge(*value);
    }
    // Not every function checks for interrupts, so other sessions must not wait for a long call.
    std::optional<runtime::SelfContained> alone;
    if (large && function.volatility == Volatility::kImmutable) alone.emplace().LeaveLoop();
    absl::Status status = function.plain()(function, Arguments(values, &type), in_, place);
    if (status.ok()) return place;
    error_ = std::move(status);
    return nullptr;
  }

  // --- Conditions ---

  // Applies a comparison function to two evaluated operands.
  Truth Compare(const Function& function, const Datum& left, const Datum& right) {
    if (left.is_null() || right.is_null()) return Truth::kNull;
    if (function.comparison != Comparison::kNone) {
      return TruthOf(
          Satisfies(function.comparison, sql::Compare(function.arguments[0], left, right)));
    }
    const std::array<const Datum*, 2> values = {&left, &right};
    Datum result;
    error_ = function.plain()(function, Arguments(values), in_, &result);
    if (!error_.ok()) return Truth::kError;
    return result.is_null() ? Truth::kNull : TruthOf(result.boolean());
  }

  // A date beyond the range of timestamps cannot be cast to one, but can be compared with one. It
  // sorts between the finite timestamps and infinity.
  const Datum* RunCompared(const Expression& side, Datum* place) {
    if (const Datum* const value = Run(side, place)) return value;
    const auto* const cast = std::get_if<Call>(&side.node);
    if (cast == nullptr || !cast->function->is_cast || !HasState(error_, "22008") ||
        cast->arguments[0]->type != Type{TypeId::kDate})
      return nullptr;
    const Datum* const date = Run(*cast->arguments[0], place);
    if (date == nullptr || date->is_null()) return date;
    const int64_t days = date->integer();
    return Put(place,
               Datum(days + (days > 0 ? kInfiniteFuture - INT32_MAX : kInfinitePast + INT32_MAX)));
  }

  Truth DecideNode(const Call& comparison) {
    const Expression& left = *comparison.arguments[0];
    const Expression& right = *comparison.arguments[1];
    const Datum* const standing_left = Standing(left);
    const Datum* const standing_right = Standing(right);
    if (standing_left != nullptr && standing_right != nullptr) {
      return Compare(*comparison.function, *standing_left, *standing_right);
    }
    Datum left_place, right_place;
    const Datum* const left_value = RunCompared(left, &left_place);
    if (left_value == nullptr) return Truth::kError;
    const Datum* const right_value = RunCompared(right, &right_place);
    if (right_value == nullptr) return Truth::kError;
    return Compare(*comparison.function, *left_value, *right_value);
  }

  Truth DecideNode(const AndExpression& node) { return DecideTerms(node.terms, Truth::kFalse); }
  Truth DecideNode(const OrExpression& node) { return DecideTerms(node.terms, Truth::kTrue); }
  // Evaluates AND or OR, stopping at the first `decisive` term. Without one, any null term gives
  // null.
  Truth DecideTerms(const std::vector<ExpressionPtr>& terms, Truth decisive) {
    Truth result = TruthOf(decisive == Truth::kFalse);
    for (const ExpressionPtr& term : terms) {
      const Truth truth = Decide(*term);
      if (truth == decisive || truth == Truth::kError) return truth;
      if (truth == Truth::kNull) result = truth;
    }
    return result;
  }

  Truth DecideNode(const NotExpression& node) {
    const Truth truth = Decide(*node.term);
    return truth == Truth::kTrue ? Truth::kFalse : truth == Truth::kFalse ? Truth::kTrue : truth;
  }

  Truth DecideNode(const IsNullExpression& node) {
    Datum place;
    const Datum* const value = Run(*node.operand, &place);
    return value == nullptr ? Truth::kError : TruthOf(value->is_null());
  }

  Truth DecideNode(const InExpression& node) {
    Datum operand_place;
    const Datum* const operand = Run(*node.operand, &operand_place);
    if (operand == nullptr) return Truth::kError;
    if (operand->is_null()) return Truth::kNull;
    if (node.sorted != nullptr) return Search(node, *operand);
    Truth result = Truth::kFalse;
    for (const ExpressionPtr& expression : node.values) {
      Datum value_place;
      const Datum* const value = Run(*expression, &value_place);
      if (value == nullptr) return Truth::kError;
      const Truth equal = Compare(*node.equal, *operand, *value);
      if (equal == Truth::kTrue || equal == Truth::kError) return equal;
      if (equal == Truth::kNull) result = equal;
    }
    return result;
  }
  static Truth Search(const InExpression& node, const Datum& operand) {
    const std::vector<Datum>& sorted = *node.sorted;
    const Type& type = node.equal->arguments[1];
    const bool found = std::binary_search(
        sorted.begin(), sorted.end(), operand,
        [&](const Datum& a, const Datum& b) { return sql::Compare(type, a, b) < 0; });
    if (found) return Truth::kTrue;
    return sorted.size() < node.values.size() ? Truth::kNull : Truth::kFalse;
  }

  Truth DecideNode(const ArrayComparisonExpression& node) {
    Datum operand_place, array_place;
    const Datum* const operand = Run(*node.operand, &operand_place);
    if (operand == nullptr) return Truth::kError;
    const Datum* const array = Run(*node.array, &array_place);
    if (array == nullptr) return Truth::kError;
    if (array->is_null()) return Truth::kNull;
    const Truth decisive = TruthOf(!node.all);
    Truth result = TruthOf(node.all);
    for (const Datum& element : array->array().elements) {
      const Truth truth = Compare(*node.function, *operand, element);
      if (truth == decisive || truth == Truth::kError) return truth;
      if (truth == Truth::kNull) result = truth;
    }
    return result;
  }

  // --- The other kinds of nodes ---

  const Datum* RunNode(const Constant& node, Datum*) { return &node.value; }
  const Datum* RunNode(const ColumnRef& node, Datum*) { return ValueAt(in_.row, node.slot); }
  const Datum* RunNode(const ParameterRef& node, Datum*) {
    return ValueAt(in_.parameters, node.index);
  }
  const Datum* RunNode(const VariableRef& node, Datum*) {
    return ValueAt(in_.variables, node.index);
  }
  const Datum* RunNode(const Call& node, Datum* place) {
    return RunCall(node, node.function->result, place);
  }
  template <typename Condition>
  const Datum* RunNode(const Condition& node, Datum* place) {
    return Put(place, DecideNode(node));
  }

  const Datum* RunNode(const CaseExpression& node, Datum* place) {
    for (const auto& [condition, result] : node.whens) {
      const Truth truth = Decide(*condition);
      if (truth == Truth::kError) return nullptr;
      if (truth == Truth::kTrue) return Run(*result, place);
    }
    return Run(*node.otherwise, place);
  }

  const Datum* RunNode(const CoalesceExpression& node, Datum* place) {
    for (const ExpressionPtr& term : node.terms) {
      const Datum* const value = Run(*term, place);
      if (value == nullptr || !value->is_null()) return value;
    }
    return Put(place, Datum());
  }

  const Datum* RunNode(const ArrayExpression& node, Datum* place) {
    Array array;
    array.elements.reserve(node.elements.size());
    for (const ExpressionPtr& expression : node.elements) {
      Datum element_place;
      const Datum* const element = Run(*expression, &element_place);
      if (element == nullptr || (element != &element_place && !Hold(*element))) return nullptr;
      array.elements.push_back(element == &element_place ? std::move(element_place) : *element);
    }
    return Put(place, Datum(std::move(array)));
  }

  const Evaluation& in_;
  ValueBudget held_;                // Counts the intermediate results that are still needed.
  const Row* operands_ = nullptr;   // The operands of the innermost with_operands().
  const Datum* applied_ = nullptr;  // The operand of the innermost apply().
  absl::Status error_;
};

}  // namespace

absl::StatusOr<Datum> Evaluate(const Expression& expression, const Evaluation& in) {
  RETURN_IF_ERROR(runtime::CheckInterrupt());
  return Guarded([&]() -> absl::StatusOr<Datum> {
    Evaluator evaluator(in);
    Datum place;
    const Datum* const value = evaluator.Run(expression, &place);
    if (value == nullptr) return std::move(evaluator.error());
    if (value == &place) return place;
    return *value;
  });
}

absl::StatusOr<const Datum*> Peek(const Expression& expression, const Evaluation& in,
                                  Datum* place) {
  return Guarded([&]() -> absl::StatusOr<const Datum*> {
    Evaluator evaluator(in);
    const Datum* const value = evaluator.Run(expression, place);
    if (value == nullptr) return std::move(evaluator.error());
    return value;
  });
}

absl::StatusOr<bool> Holds(const Expression& condition, const Evaluation& in) {
  RETURN_IF_ERROR(runtime::CheckInterrupt());
  return Guarded([&]() -> absl::StatusOr<bool> {
    Evaluator evaluator(in);
    const Truth truth = evaluator.Decide(condition);
    if (truth == Truth::kError) return std::move(evaluator.error());
    return truth == Truth::kTrue;
  });
}

}  // namespace sql
