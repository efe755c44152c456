#include "sql/engine/expression/batches/number_loops.h"

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

namespace sql {
namespace {

constexpr int kScaledBits = 64;

bool AllHaveForm(ColumnSpan columns, ColumnValues::Form form) {
  return std::ranges::all_of(columns,
                             [form](const ColumnValuesPtr& one) { return one->form() == form; });
}

// Returns false if a product overflows.
bool MultiplyScaled(ColumnView<int64_t> a, ColumnView<int64_t> b, absl::Span<int64_t> results) {
  if (simd::Multiply(a, b, kScaledBits, results)) return true;
  for (size_t row = 0; row < results.size(); ++row) {
    if (__builtin_mul_overflow(a[row], b[row], &results[row])) return false;
  }
  return true;
}

// Returns the column's integers at a scale that is not below its own, or nullopt if one overflows.
// They may lie in `spare`.
std::optional<ColumnView<int64_t>> IntegersAtScale(const ColumnValues& column, int scale,
                                                   std::vector<int64_t>* spare) {
  if (column.scale() == scale) return column.integers();
  spare->resize(column.is_constant() ? 1 : column.size());
  const ColumnView factor(&kPowersOfTen[scale - column.scale()], /*is_constant=*/true);
  if (!MultiplyScaled(column.integers(), factor, absl::MakeSpan(*spare))) return std::nullopt;
  return ColumnView(spare->data(), column.is_constant());
}

// Returns the scale of each row of a result, or nothing if all have the scale of their column.
template <typename Combine>
std::vector<uint8_t> CombineOwnScales(const ColumnValues& a, const ColumnValues& b,
                                      const Combine& combine) {
  std::vector<uint8_t> scales(a.has_own_scales() || b.has_own_scales() ? a.size() : 0);
  const ColumnView<uint8_t> left = a.own_scales();
  const ColumnView<uint8_t> right = b.own_scales();
  for (size_t row = 0; row < scales.size(); ++row)
    scales[row] = static_cast<uint8_t>(combine(left[row], right[row]));
  return scales;
}

std::optional<ColumnValues> CombineAtOneScale(simd::Arithmetic operation, const LoopCall& call) {
  if (!AllHaveForm(call.arguments, ColumnValues::Form::kDecimals)) return std::nullopt;
  const ColumnValues& a = *call.arguments[0];
  const ColumnValues& b = *call.arguments[1];
  const auto larger = [](int left, int right) { return std::max(left, right); };
  const int scale = larger(a.scale(), b.scale());
  std::vector<int64_t> a_spare;
  std::vector<int64_t> b_spare;
  const auto left = IntegersAtScale(a, scale, &a_spare);
  const auto right = IntegersAtScale(b, scale, &b_spare);
  std::vector<int64_t> results(call.rows);
  if (!left || !right || !operation(*left, *right, kScaledBits, absl::MakeSpan(results)))
    return std::nullopt;
  return ColumnValues::OfDecimals(std::move(results), scale, CombineOwnScales(a, b, larger));
}

}  // namespace

std::optional<ColumnValues> internal::CombineIntegerColumns(simd::Arithmetic operation, int bits,
                                                            const LoopCall& call) {
  if (!AllHaveForm(call.arguments, ColumnValues::Form::kIntegers)) return std::nullopt;
  std::vector<int64_t> results(call.rows);
  if (!operation(call.arguments[0]->integers(), call.arguments[1]->integers(), bits,
                 absl::MakeSpan(results))) {
    return std::nullopt;
  }
  return ColumnValues::OfIntegers(std::move(results));
}

std::optional<ColumnValues> AddDecimalColumns(const LoopCall& call) {
  return CombineAtOneScale(simd::Add, call);
}

std::optional<ColumnValues> SubtractDecimalColumns(const LoopCall& call) {
  return CombineAtOneScale(simd::Subtract, call);
}

std::optional<ColumnValues> MultiplyDecimalColumns(const LoopCall& call) {
  if (!AllHaveForm(call.arguments, ColumnValues::Form::kDecimals)) return std::nullopt;
  const ColumnValues& a = *call.arguments[0];
  const ColumnValues& b = *call.arguments[1];
  const int scale = a.scale() + b.scale();
  if (scale > ColumnValues::kScaleMax) return std::nullopt;
  std::vector<int64_t> results(call.rows);
  if (!MultiplyScaled(a.integers(), b.integers(), absl::MakeSpan(results))) return std::nullopt;
  return ColumnValues::OfDecimals(std::move(results), scale, CombineOwnScales(a, b, std::plus<>()));
}

std::optional<ColumnValues> IntegerColumnToDecimals(const LoopCall& call) {
  const ColumnValues& column = *call.arguments[0];
  if (column.form() != ColumnValues::Form::kIntegers || column.is_constant()) return std::nullopt;
  const int64_t* const integers = column.integers().data();
  return ColumnValues::OfDecimals(std::vector<int64_t>(integers, integers + call.rows), 0);
}

}  // namespace sql
