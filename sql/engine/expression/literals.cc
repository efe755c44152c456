#include "sql/engine/expression/literals.h"

#include <algorithm>
#include <cstdint>
#include <variant>

#include "sql/engine/expression/evaluate.h"
#include "sql/engine/types/format.h"

namespace sql {
namespace {

// As in Fold(), a larger value is left for the executor to compute.
constexpr size_t kDerivedBytesMax = 1 << 20;

Type TypeOfLiteral(const Datum& value) {
  if (value.kind() == Datum::Kind::kText) return kUnknownType;
  if (value.kind() == Datum::Kind::kDecimal) return kNumericType;
  return value.integer() >= INT32_MIN && value.integer() <= INT32_MAX ? kIntegerType : kBigintType;
}

size_t IndexOfLiteral(const Expression& literal) {
  return std::get<ParameterRef>(literal.node).index;
}

}  // namespace

const Constant* PinnedConstant(const ParameterRef& parameter) {
  const std::shared_ptr<OpenLiterals> literals = parameter.literals.lock();
  return literals != nullptr ? &literals->Pin(parameter.index) : nullptr;
}

bool AreSameValues(const Type& type, const Datum& a, const Datum& b) {
  if (a.is_null() || b.is_null()) return a.is_null() == b.is_null();
  if (a.kind() == Datum::Kind::kText) return a.text() == b.text();
  if (a.kind() == Datum::Kind::kInteger) return a.integer() == b.integer();
  // Equal values can still differ: 1.0 and 1.00, one day and 24 hours.
  return Compare(type, a, b) == 0 && ToText(type, a, {}) == ToText(type, b, {});
}

OpenLiterals::OpenLiterals(Row values) : values_(std::move(values)) {
  for (const Datum& value : values_) slots_.push_back({{value}, TypeOfLiteral(value)});
}

std::shared_ptr<OpenLiterals> OpenLiterals::Of(const Expression& expression) {
  const auto* const parameter = std::get_if<ParameterRef>(&expression.node);
  return parameter != nullptr ? parameter->literals.lock() : nullptr;
}

std::shared_ptr<OpenLiterals> OpenLiterals::Within(const Expression& expression) {
  std::shared_ptr<OpenLiterals> found;
  AnyPart(expression, [&found](const Expression& part) {
    if (found == nullptr) found = Of(part);
    return found != nullptr;
  });
  return found;
}

ExpressionPtr OpenLiterals::Bind(size_t number, int position) {
  return MakeExpression(slots_[number].type, ParameterRef{number, weak_from_this()}, position);
}

const Constant& OpenLiterals::Pin(size_t index) {
  Slot& slot = slots_[index];
  if (!std::exchange(slot.pinned, true)) {
    steps_.emplace_back([index, type = slot.type, value = values_[index]](const Row* parameters) {
      return AreSameValues(type, (*parameters)[index], value);
    });
  }
  return slot.constant;
}

ExpressionPtr OpenLiterals::Pinned(const ExpressionPtr& expression) {
  return Rewrite(expression, [this](const ExpressionPtr& part) -> ExpressionPtr {
    if (Of(*part) == nullptr) return nullptr;
    return MakeExpression(part->type, Pin(IndexOfLiteral(*part)), part->position);
  });
}

bool OpenLiterals::AreSame(const Expression& a, const Expression& b) {
  if (Of(a) == nullptr) return AreSame(b, a);
  const size_t index = IndexOfLiteral(a);
  const auto* const constant = std::get_if<Constant>(&b.node);
  // The planner may compare all pairs of literals. Pins need only one step for each literal.
  constexpr size_t kStepsMax = 10'000;
  if (steps_.size() >= kStepsMax) {
    const Constant& other = constant != nullptr ? *constant : Pin(IndexOfLiteral(b));
    return AreSameValues(a.type, Pin(index).value, other.value);
  }
  if (constant != nullptr) {
    const bool same = AreSameValues(a.type, values_[index], constant->value);
    steps_.emplace_back([index, same, type = a.type, value = constant->value](const Row* row) {
      return AreSameValues(type, (*row)[index], value) == same;
    });
    return same;
  }
  const size_t other = IndexOfLiteral(b);
  if (index == other) return true;
  const bool same = AreSameValues(a.type, values_[index], values_[other]);
  if (compared_.emplace(std::min(index, other), std::max(index, other)).second) {
    steps_.emplace_back([index, other, same, type = a.type](const Row* row) {
      return AreSameValues(type, (*row)[index], (*row)[other]) == same;
    });
  }
  return same;
}

absl::StatusOr<ExpressionPtr> OpenLiterals::Derive(const Type& type, int position,
                                                   Computation compute) {
  absl::StatusOr<Datum> value = compute(values_);
  if (!value.ok() || value->is_null()) {
    steps_.emplace_back([compute = std::move(compute), fails = !value.ok()](const Row* row) {
      const absl::StatusOr<Datum> other = compute(*row);
      return other.ok() ? !fails && other->is_null() : fails;
    });
    if (!value.ok()) return value.status();
    return MakeExpression(type, Constant{}, position);
  }
  steps_.emplace_back([compute = std::move(compute)](Row* parameters) {
    absl::StatusOr<Datum> other = compute(*parameters);
    if (!other.ok() || other->is_null()) return false;
    parameters->push_back(*std::move(other));
    return true;
  });
  slots_.push_back({{*value}, type});
  values_.push_back(*std::move(value));
  return Bind(values_.size() - 1, position);
}

absl::StatusOr<ExpressionPtr> OpenLiterals::Compute(const ExpressionPtr& expression, int position) {
  return Derive(expression->type, position, [expression](const Row& parameters) {
    absl::StatusOr<Datum> value = Evaluate(*expression, {.parameters = &parameters});
    if (value.ok() && value->bytes() > kDerivedBytesMax)
      value = absl::ResourceExhaustedError("the value is too large for a parameter");
    return value;
  });
}

ExpressionPtr OpenLiterals::ForEstimate(const ExpressionPtr& expression) {
  return Rewrite(expression, [this](const ExpressionPtr& part) -> ExpressionPtr {
    if (Of(*part) == nullptr) return nullptr;
    Slot& slot = slots_[IndexOfLiteral(*part)];
    slot.estimated = true;
    return MakeExpression(part->type, slot.constant, part->position);
  });
}

void OpenLiterals::PinEstimated() {
  for (size_t i = 0; i < slots_.size(); ++i) {
    if (slots_[i].estimated) Pin(i);
  }
}

}  // namespace sql
