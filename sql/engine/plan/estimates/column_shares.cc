#include "sql/engine/plan/estimates/column_shares.h"

#include <algorithm>
#include <cmath>
#include <string>
#include <utility>
#include <variant>

#include "sql/engine/expression/function.h"
#include "sql/engine/plan/attribute.h"
#include "sql/engine/plan/estimates/estimates.h"
#include "sql/engine/types/numbers/decimal.h"

namespace sql {
namespace {

// The rest of a longer list is taken to be like its beginning.
constexpr size_t kValuesLookedUp = 100;
// The share of a range that has two bounds, one of which is unknown.
constexpr double kUnknownWindowShare = 0.005;
// The share beyond a bound that a routine computes, such as `at > cutoff()`. It is low enough for
// an index, which at worst costs a few scans of the table.
constexpr double kCalledBoundShare = 0.05;

bool CallsRoutineOnce(const Expression& value) {
  return Waits(value) && !AnyPart(value, [](const Expression& part) {
           return std::holds_alternative<ColumnRef>(part.node) ||
                  std::holds_alternative<SubqueryExpression>(part.node);
         });
}

bool IsFixedInRun(const Expression& value) {
  return !AnyPart(value,
                  [](const Expression& part) {
                    return std::holds_alternative<ColumnRef>(part.node) ||
                           std::holds_alternative<VariableRef>(part.node);
                  }) &&
         !Waits(value) && VolatilityOf(value) != Volatility::kVolatile;
}

// The share of the rows that have neither null nor a common value.
double UncommonShare(const ColumnStatistics& column) {
  double share = 1 - column.null_share;
  for (const ColumnStatistics::Common& common : column.common) share -= common.share;
  return std::max(0.0, share);
}

double ShareOfUncommonValue(const ColumnTest& test) {
  const auto listed = static_cast<double>(test.column->common.size());
  return UncommonShare(*test.column) / std::max(1.0, test.distinct - listed);
}

double ShareOfValue(const ColumnTest& test, const std::optional<Datum>& value) {
  const ColumnStatistics& column = *test.column;
  if (!value || !IsHeldAs(column.type, *value)) return (1 - column.null_share) / test.distinct;
  if (value->is_null()) return 0;
  for (const ColumnStatistics::Common& common : column.common) {
    if (Compare(column.type, common.value, *value) == 0) return common.share;
  }
  return ShareOfUncommonValue(test);
}

double ShareOfValues(const ColumnTest& test, const Evaluation& in) {
  std::optional<Datum> array;
  if (test.array) {
    array = ValueBeforeRun(test.values[0], in);
    if (!array) return kArrayLength * ShareOfValue(test, std::nullopt);
    if (array->is_null()) return 0;
  }
  const size_t count = array ? array->array().elements.size() : test.values.size();
  const size_t looked_up = std::min(count, kValuesLookedUp);
  double share = 0;
  for (size_t i = 0; i < looked_up; ++i) {
    share +=
        ShareOfValue(test, array ? array->array().elements[i] : ValueBeforeRun(test.values[i], in));
  }
  return count == 0 ? 0 : share * static_cast<double>(count) / static_cast<double>(looked_up);
}

// Maps a value to a number, in the same order. A string loses its first `skipped` bytes.
double AsMagnitude(const Datum& value, size_t skipped) {
  constexpr size_t kBytesRead = 6;
  switch (value.kind()) {
    case Datum::Kind::kInteger:
      return static_cast<double>(value.integer());
    case Datum::Kind::kReal:
      return value.real();
    case Datum::Kind::kDecimal:
      return value.decimal().ToDouble();
    case Datum::Kind::kText: {
      const std::string& text = value.text();
      double number = 0;
      for (size_t i = skipped; i < skipped + kBytesRead; ++i)
        number = 256 * number + (i < text.size() ? static_cast<unsigned char>(text[i]) : 0);
      return number;
    }
    default:
      return 0;
  }
}

// Returns which part of the histogram lies below the value.
double PlaceInHistogram(const ColumnStatistics& column, const Datum& value) {
  const Row& bounds = column.bounds;
  const auto above = std::ranges::partition_point(
      bounds, [&](const Datum& bound) { return Compare(column.type, bound, value) < 0; });
  if (above == bounds.begin()) return 0;
  if (above == bounds.end()) return 1;
  const Datum& below = *(above - 1);
  size_t shared = 0;
  if (value.kind() == Datum::Kind::kText)
    shared = std::ranges::mismatch(below.text(), above->text()).in1 - below.text().begin();
  const double start = AsMagnitude(below, shared);
  const double part = (AsMagnitude(value, shared) - start) / (AsMagnitude(*above, shared) - start);
  const auto buckets_below = static_cast<double>(above - bounds.begin() - 1);
  return (buckets_below + (std::isfinite(part) ? std::clamp(part, 0.0, 1.0) : 0.5)) /
         static_cast<double>(bounds.size() - 1);
}

// What a run tells about one end of a range before it starts.
struct RangeEnd {
  std::optional<Datum> value = {};  // The tightest known bound. Without one, the end is open.
  bool inclusive = true;
  std::optional<double> of_unknown = {};  // The share that the other bounds are guessed to keep.
};

// `inwards` is the sign of the order of a tighter bound.
RangeEnd EndOfRange(const std::vector<KeySpan::Bound>& bounds, const Type& type, int inwards,
                    const Evaluation& in) {
  RangeEnd end;
  for (const KeySpan::Bound& bound : bounds) {
    std::optional<Datum> value = ValueBeforeRun(bound.value, in);
    if (value && value->is_null()) return {.value = Datum()};
    if (!value || !IsHeldAs(type, *value)) {
      end.of_unknown = CallsRoutineOnce(*bound.value) ? kCalledBoundShare : kRangeSelectivity;
    } else if (!end.value || inwards * Compare(type, *value, *end.value) > 0) {
      end.value = std::move(value);
      end.inclusive = bound.inclusive;
    }
  }
  return end;
}

double ShareBetween(const ColumnTest& test, const RangeEnd& low, const RangeEnd& high) {
  // New ids and dates lie beyond the histogram, so a range that reaches there is never empty.
  constexpr double kShareBeyondHistogram = 0.001;
  const ColumnStatistics& column = *test.column;
  double share = 0;
  for (const auto& [value, of_value] : column.common) {
    if ((!low.value || Compare(column.type, value, *low.value) >= (low.inclusive ? 0 : 1)) &&
        (!high.value || Compare(column.type, value, *high.value) <= (high.inclusive ? 0 : -1)))
      share += of_value;
  }
  if (column.bounds.empty()) return share + UncommonShare(column) * kRangeSelectivity;
  const double from = low.value ? PlaceInHistogram(column, *low.value) : 0;
  const double to = high.value ? PlaceInHistogram(column, *high.value) : 1;
  const double part = std::max(to - from, to == 1 ? kShareBeyondHistogram : 0);
  return share + std::max(UncommonShare(column) * part, ShareOfUncommonValue(test));
}

double ShareOfRange(const ColumnTest& test, const Evaluation& in) {
  const RangeEnd low = EndOfRange(test.low, test.column->type, 1, in);
  const RangeEnd high = EndOfRange(test.high, test.column->type, -1, in);
  if ((low.value && low.value->is_null()) || (high.value && high.value->is_null())) return 0;
  const double share = ShareBetween(test, low, high);
  if (low.of_unknown && high.of_unknown)
    return low.value || high.value ? std::min(share, kUnknownWindowShare) : kUnknownWindowShare;
  return share * low.of_unknown.value_or(1) * high.of_unknown.value_or(1);
}

}  // namespace

std::optional<Datum> ValueBeforeRun(const ExpressionPtr& value, const Evaluation& in) {
  // A literal of a template is read as a parameter, so the plan gets an assumption and no pin.
  if (const auto* const constant = std::get_if<Constant>(&value->node)) return constant->value;
  const auto is_missing = [&in](const Expression& part) {
    const auto* const parameter = std::get_if<ParameterRef>(&part.node);
    return parameter != nullptr &&
           (in.parameters == nullptr || parameter->index >= in.parameters->size() ||
            !IsHeldAs(part.type, (*in.parameters)[parameter->index]));
  };
  if (const ParameterRef* const parameter = As<ParameterRef>(value))
    return is_missing(*value) ? std::nullopt : std::optional((*in.parameters)[parameter->index]);
  if (!IsFixedInRun(*value) || AnyPart(*value, is_missing) ||
      (in.session == nullptr && VolatilityOf(*value) != Volatility::kImmutable))
    return std::nullopt;
  absl::StatusOr<Datum> result = Evaluate(*value, in);
  if (!result.ok()) return std::nullopt;
  return *std::move(result);
}

double RowsOfLimit(const ExpressionPtr& limit, const Evaluation& in) {
  constexpr double kAllRows = 1e18;
  const std::optional<Datum> count = ValueBeforeRun(limit, in);
  if (!count || !IsHeldAs(kBigintType, *count)) return kUnknownLimit;
  return count->is_null() ? kAllRows : std::max(0.0, static_cast<double>(count->integer()));
}

double ColumnTest::Share(const Evaluation& in) const {
  const double share = values.empty() ? ShareOfRange(*this, in) : ShareOfValues(*this, in);
  return std::min(1.0, std::max(share, 1 / rows));
}

bool ColumnTest::DependsOnRun() const {
  const auto varies = [](const ExpressionPtr& value) {
    return !std::holds_alternative<Constant>(value->node) && IsFixedInRun(*value);
  };
  if (!values.empty())
    return (array || !column->common.empty()) && std::ranges::any_of(values, varies);
  return std::ranges::any_of(low, varies, &KeySpan::Bound::value) ||
         std::ranges::any_of(high, varies, &KeySpan::Bound::value);
}

bool Assumption::HoldsIn(const Evaluation& in) const {
  constexpr double kFactor = 3;
  constexpr double kRowsThatDoNotMatter = 5;
  const double assumed = share * test.rows + kRowsThatDoNotMatter;
  const double found = (limit != nullptr ? RowsOfLimit(limit, in) : test.Share(in) * test.rows) +
                       kRowsThatDoNotMatter;
  return found <= kFactor * assumed && assumed <= kFactor * found;
}

double ShareAmongListedValues(const ColumnStatistics& column, const Expression& condition) {
  const auto holds = [&condition](const Datum& value) {
    const Row row = {value};
    return Holds(condition, {.row = &row}).value_or(false);
  };
  double share = holds(Datum()) ? column.null_share : 0;
  for (const ColumnStatistics::Common& common : column.common) {
    if (holds(common.value)) share += common.share;
  }
  if (column.bounds.empty()) return share + UncommonShare(column) * kOtherSelectivity;
  // The bounds are a small sample, so neither none nor all of them prove much.
  const auto passing = static_cast<double>(std::ranges::count_if(column.bounds, holds));
  return share +
         UncommonShare(column) * (passing + 0.5) / static_cast<double>(column.bounds.size() + 1);
}

}  // namespace sql
