#include "sql/engine/expression/batches/comparison_loops.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "runtime/tasks/interrupt.h"
#include "sql/engine/expression/batches/column_builder.h"
#include "sql/engine/expression/batches/simd_loops.h"

namespace sql {
namespace {

// Calls `test` for each row. Returns false if the statement is interrupted.
template <typename Test>
bool FlagEachRow(bool may_be_long, absl::Span<uint8_t> flags, const Test& test) {
  const size_t rows_per_check = may_be_long ? 8 : kLoopRowsPerCheck;
  for (size_t row = 0; row < flags.size();) {
    if (runtime::Interrupted()) return false;
    for (const size_t end = std::min(flags.size(), row + rows_per_check); row < end; ++row)
      flags[row] = test(row) ? 1 : 0;
  }
  return true;
}

// Compares with the constant cut to the column's scale. That changes only the order of the rows
// that equal the result. Returns false, and does nothing, if these are not such operands.
bool CompareWithDecimal(simd::Orders orders, const ColumnValues& column,
                        const ColumnValues& constant, absl::Span<uint8_t> flags) {
  if (column.form() != ColumnValues::Form::kDecimals || !constant.is_constant() ||
      constant.has_nulls()) {
    return false;
  }
  const Datum value = constant.At(0);
  const Decimal cut = value.decimal().Truncated(column.scale());
  const std::optional<int64_t> unscaled = cut.Unscaled();
  if (!unscaled) return false;
  if (const int order = Decimal::Compare(cut, value.decimal()); order != 0)
    orders.equal = order < 0 ? orders.less : orders.greater;
  simd::Compare(orders, column.integers(), ColumnView(&*unscaled, /*is_constant=*/true), flags);
  return true;
}

// Returns false, and does nothing, unless the forms let vector instructions compare the columns.
bool CompareNumberColumns(simd::Orders orders, const ColumnValues& a, const ColumnValues& b,
                          absl::Span<uint8_t> flags) {
  using Form = ColumnValues::Form;
  const auto both = [&](Form form) { return a.form() == form && b.form() == form; };
  if (both(Form::kIntegers) || (both(Form::kDecimals) && a.scale() == b.scale())) {
    simd::Compare(orders, a.integers(), b.integers(), flags);
    return true;
  }
  if (both(Form::kReals)) {
    simd::Compare(orders, a.reals(), b.reals(), flags);
    return true;
  }
  return CompareWithDecimal(orders, a, b, flags) ||
         CompareWithDecimal({orders.greater, orders.equal, orders.less}, b, a, flags);
}

bool CompareOtherColumns(simd::Orders orders, const BatchOrder& order, const ColumnValues& a,
                         const ColumnValues& b, absl::Span<uint8_t> flags) {
  using Form = ColumnValues::Form;
  if (a.form() == Form::kTexts && b.form() == Form::kTexts && orders.less == orders.greater &&
      order.equates_bytes()) {
    return FlagEachRow(false, flags, [&, left = a.texts(), right = b.texts()](size_t row) {
      return (order.ComparedPart(left[row]) == order.ComparedPart(right[row])) == orders.equal;
    });
  }
  return FlagEachRow(
      a.form() == Form::kDatums || b.form() == Form::kDatums, flags, [&](size_t row) {
        if (a.is_null(row) || b.is_null(row)) return false;
        const int compared = order.Compare(a, row, b, row);
        return compared < 0 ? orders.less : compared == 0 ? orders.equal : orders.greater;
      });
}

}  // namespace

std::optional<ColumnValues> CompareColumns(const LoopCall& call) {
  const Comparison comparison = call.function.comparison;
  const simd::Orders orders{.less = Satisfies(comparison, -1),
                            .equal = Satisfies(comparison, 0),
                            .greater = Satisfies(comparison, 1)};
  const ColumnValues& a = *call.arguments[0];
  const ColumnValues& b = *call.arguments[1];
  RowFlags results(call.rows);
  const absl::Span<uint8_t> flags(results);
  if (!CompareNumberColumns(orders, a, b, flags) &&
      !CompareOtherColumns(orders, BatchOrder(call.function.arguments[0]), a, b, flags)) {
    return std::nullopt;
  }
  return ColumnValues::OfBooleans(std::move(results));
}

// --- Lists of values ---

bool ValueSet::Suits(const Type& type) { return RepresentationOf(type) < Datum::Kind::kArray; }

ValueSet::ValueSet(const Type& type, const Row& values) : order_(type) {
  ColumnBuilder builder(values.size());
  for (const Datum& value : values) {
    has_null_ |= value.is_null();
    if (!value.is_null()) builder.Add(value);
  }
  values_ = builder.Finish();
  hashes_.resize(values_.size());
  order_.ExtendHashes(values_, absl::MakeSpan(hashes_));
  table_.assign(std::bit_ceil((4 * values_.size()) + 1), kFree);
  for (uint32_t row = 0; row < values_.size(); ++row)
    table_[PlaceOf(values_, row, hashes_[row])] = row;
}

size_t ValueSet::PlaceOf(const ColumnValues& operand, size_t row, size_t hash) const {
  for (size_t next = hash;; ++next) {
    const size_t place = next & (table_.size() - 1);
    const uint32_t held = table_[place];
    if (held == kFree || (hashes_[held] == hash && order_.AreEqual(values_, held, operand, row)))
      return place;
  }
}

std::optional<RowFlags> ValueSet::Find(const ColumnValues& operand) const {
  using Form = ColumnValues::Form;
  constexpr size_t kComparedValuesMax = 8;  // Up to here, comparing with each beats hashing.
  RowFlags found(operand.size());
  if (operand.form() == Form::kIntegers && values_.form() == Form::kIntegers &&
      values_.size() <= kComparedValuesMax) {
    RowFlags equal(operand.size());
    for (size_t i = 0; i < values_.size(); ++i) {
      const ColumnView value(&values_.integers()[i], /*is_constant=*/true);
      simd::Compare({.equal = true}, operand.integers(), value, absl::MakeSpan(equal));
      simd::Unite(ColumnView(equal.data()), absl::MakeSpan(found));
    }
    return found;
  }
  std::vector<size_t> hashes(operand.size());
  order_.ExtendHashes(operand, absl::MakeSpan(hashes));
  const auto is_held = [&](size_t row) {
    return table_[PlaceOf(operand, row, hashes[row])] != kFree;
  };
  if (!FlagEachRow(operand.form() == Form::kDatums, absl::MakeSpan(found), is_held))
    return std::nullopt;
  return found;
}

std::optional<ColumnValues> ValueSet::Search(const ColumnValues& operand, bool all) const {
  // With no values at all, even a null operand has a result.
  if (values_.size() == 0 && !has_null_)
    return ColumnValues::OfConstant(Datum(all), operand.size());
  const std::optional<RowFlags> found = Find(operand);
  if (!found) return std::nullopt;
  const auto rows_where = [&](bool is_found, bool for_null) {
    RowFlags flags(operand.size());
    simd::MatchBooleans(ColumnView(found->data()), operand.nulls(), is_found, for_null,
                        absl::MakeSpan(flags));
    return flags;
  };
  ColumnValues results = ColumnValues::OfBooleans(rows_where(!all, /*for_null=*/false));
  if (has_null_ || operand.has_nulls())
    results.SetNulls(has_null_ ? rows_where(false, /*for_null=*/true) : operand.NullFlags());
  return results;
}

}  // namespace sql
