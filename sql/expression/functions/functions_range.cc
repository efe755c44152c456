// The constructors, functions and operators of ranges.
#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "runtime/status_macros.h"
#include "sql/expression/registry.h"
#include "sql/expression/terms/term_query.h"
#include "sql/expression/wrap.h"
#include "sql/types/containers/range.h"
#include "sql/types/error.h"

namespace sql {
namespace {

absl::StatusOr<Datum> ConstructRange(const Function& self, const Datum& lower, const Datum& upper,
                                     Arguments arguments) {
  const Datum flags = arguments.size() > 2 ? arguments[2] : Datum("[)");
  if (flags.is_null())
    return SqlError(sqlstate::kDataException, "range constructor flags argument must not be null");
  const std::string& text = flags.text();
  if (text != "[]" && text != "[)" && text != "(]" && text != "()")
    return SqlError(sqlstate::kSyntaxError, "invalid range bound flags");
  return MakeRange(self.result.id, {{lower, text[0] == '['}, {upper, text[1] == ']'}});
}

using Side = RangeBound RangeBounds::*;
constexpr Side kLowerSide = &RangeBounds::lower, kUpperSide = &RangeBounds::upper;

bool IsEmptyRange(const Datum& range) { return !BoundsOfRange(range); }
RangeBound BoundAt(const Datum& range, Side side) {
  return BoundsOfRange(range).value_or(RangeBounds()).*side;
}
template <Side kSide>
Datum BoundValue(const Datum& range) {
  return BoundAt(range, kSide).value;
}
template <Side kSide>
bool IsInclusive(const Datum& range) {
  return BoundAt(range, kSide).inclusive;
}
template <Side kSide>
bool IsUnbounded(const Datum& range) {
  return !IsEmptyRange(range) && BoundValue<kSide>(range).is_null();
}

// Returns the bound at which the values outside of `bound` begin.
RangeBound Outside(const RangeBound& bound) {
  return {bound.value, !bound.inclusive, !bound.is_upper};
}

// Compares a bound of `a` with a bound of `b`. The result is false if a range is empty.
template <Side kOfA, Comparison kComparison, Side kOfB>
bool BoundsAre(const Function& self, const Datum& a, const Datum& b) {
  return !IsEmptyRange(a) && !IsEmptyRange(b) &&
         Satisfies(kComparison,
                   CompareBounds(self.arguments[0].id, BoundAt(a, kOfA), BoundAt(b, kOfB)));
}
constexpr auto kIsLeftOf = BoundsAre<kUpperSide, Comparison::kLess, kLowerSide>;
constexpr auto kIsRightOf = BoundsAre<kLowerSide, Comparison::kGreater, kUpperSide>;
constexpr auto kEndsNoLater = BoundsAre<kUpperSide, Comparison::kLessEqual, kUpperSide>;
constexpr auto kStartsNoEarlier = BoundsAre<kLowerSide, Comparison::kGreaterEqual, kLowerSide>;

bool IsSubrange(const Function& self, const Datum& part, const Datum& whole) {
  return IsEmptyRange(part) ||
         (kStartsNoEarlier(self, part, whole) && kEndsNoLater(self, part, whole));
}
bool HasSubrange(const Function& self, const Datum& whole, const Datum& part) {
  return IsSubrange(self, part, whole);
}

bool RangeHasValue(const Function& self, const Datum& range, const Datum& value) {
  const TypeId type = self.arguments[IsRange(self.arguments[0].id) ? 0 : 1].id;
  const std::optional<RangeBounds> bounds = BoundsOfRange(range);
  const RangeBound point{value, /*inclusive=*/true};
  return bounds && CompareBounds(type, bounds->lower, point) <= 0 &&
         CompareBounds(type, point, bounds->upper) <= 0;
}
bool IsInRange(const Function& self, const Datum& value, const Datum& range) {
  return RangeHasValue(self, range, value);
}

bool RangesOverlap(const Function& self, const Datum& a, const Datum& b) {
  return !IsEmptyRange(a) && !IsEmptyRange(b) && !kIsLeftOf(self, a, b) && !kIsRightOf(self, a, b);
}

bool AreAdjacent(const Function& self, const Datum& a, const Datum& b) {
  const auto meets = [&self](const Datum& left, const Datum& right) {
    const RangeBound end = BoundAt(left, kUpperSide);
    return !end.value.is_null() &&
           CompareBounds(self.arguments[0].id, Outside(end), BoundAt(right, kLowerSide)) == 0;
  };
  return meets(a, b) || meets(b, a);
}

absl::StatusOr<Datum> MergeRanges(const Function& self, const Datum& a, const Datum& b) {
  if (IsEmptyRange(a) || IsEmptyRange(b)) return IsEmptyRange(a) ? b : a;
  return MakeRange(self.result.id, {BoundAt(kStartsNoEarlier(self, a, b) ? b : a, kLowerSide),
                                    BoundAt(kEndsNoLater(self, a, b) ? b : a, kUpperSide)});
}

absl::StatusOr<Datum> UniteRanges(const Function& self, const Datum& a, const Datum& b) {
  if ((kIsLeftOf(self, a, b) || kIsRightOf(self, a, b)) && !AreAdjacent(self, a, b)) {
    return SqlError(sqlstate::kDataException, "result of range union would not be contiguous");
  }
  return MergeRanges(self, a, b);
}

absl::StatusOr<Datum> IntersectRanges(const Function& self, const Datum& a, const Datum& b) {
  if (!RangesOverlap(self, a, b)) return EmptyRange();
  return MakeRange(self.result.id, {BoundAt(kStartsNoEarlier(self, a, b) ? a : b, kLowerSide),
                                    BoundAt(kEndsNoLater(self, a, b) ? a : b, kUpperSide)});
}

class RangeIntersection final : public Accumulator {
 public:
  explicit RangeIntersection(const Function* self) : self_(*self) {}

  absl::Status Add(absl::Span<const Datum> values) override {
    const Datum& range = values[0];
    if (range.is_null()) return absl::OkStatus();
    ASSIGN_OR_RETURN(common_, IntersectRanges(self_, common_.is_null() ? range : common_, range));
    return absl::OkStatus();
  }
  absl::StatusOr<Datum> Finish() override { return common_; }
  size_t bytes() const override { return sizeof(*this) + common_.bytes(); }

 private:
  const Function& self_;
  Datum common_;
};

std::unique_ptr<Accumulator> IntersectAllRanges(const Function& self) {
  return std::make_unique<RangeIntersection>(&self);
}

absl::StatusOr<Datum> SubtractRanges(const Function& self, const Datum& a, const Datum& b) {
  if (!RangesOverlap(self, a, b)) return a;
  const bool keeps_left = !kStartsNoEarlier(self, a, b), keeps_right = !kEndsNoLater(self, a, b);
  if (keeps_left && keeps_right)
    return SqlError(sqlstate::kDataException, "result of range difference would not be contiguous");
  if (keeps_left)
    return MakeRange(self.result.id, {BoundAt(a, kLowerSide), Outside(BoundAt(b, kLowerSide))});
  if (keeps_right)
    return MakeRange(self.result.id, {Outside(BoundAt(b, kUpperSide)), BoundAt(a, kUpperSide)});
  return EmptyRange();
}

constexpr FunctionEntry kRangeFunctions[] = {
    {"int4range(int4, int4, text?) int4range", Wrap<ConstructRange>, kTakesNulls},
    {"int8range(int8, int8, text?) int8range", Wrap<ConstructRange>, kTakesNulls},
    {"numrange(numeric, numeric, text?) numrange", Wrap<ConstructRange>, kTakesNulls},
    {"daterange(date, date, text?) daterange", Wrap<ConstructRange>, kTakesNulls},
    {"tsrange(timestamp, timestamp, text?) tsrange", Wrap<ConstructRange>, kTakesNulls},
    {"tstzrange(timestamptz, timestamptz, text?) tstzrange", Wrap<ConstructRange>, kTakesNulls},

    {"lower(R) E", Wrap<BoundValue<kLowerSide>>},
    {"upper(R) E", Wrap<BoundValue<kUpperSide>>},
    {"lower_inc(R) bool", Wrap<IsInclusive<kLowerSide>>},
    {"upper_inc(R) bool", Wrap<IsInclusive<kUpperSide>>},
    {"lower_inf(R) bool", Wrap<IsUnbounded<kLowerSide>>},
    {"upper_inf(R) bool", Wrap<IsUnbounded<kUpperSide>>},
    {"isempty(R) bool", Wrap<IsEmptyRange>},
    {"range_merge(R, R) R", Wrap<MergeRanges>},

    {"@>(R, R) bool", Wrap<HasSubrange>, 0, runtime::Level::k1, &kOverlapSupport},
    {"<@(R, R) bool", Wrap<IsSubrange>, 0, runtime::Level::k1, &kOverlapSupport},
    {"@>(R, E) bool", Wrap<RangeHasValue>, 0, runtime::Level::k1, &kOverlapSupport},
    {"<@(E, R) bool", Wrap<IsInRange>, 0, runtime::Level::k1, &kOverlapSupport},
    {"&&(R, R) bool", Wrap<RangesOverlap>, 0, runtime::Level::k1, &kOverlapSupport},
    {"<<(R, R) bool", Wrap<kIsLeftOf>},
    {">>(R, R) bool", Wrap<kIsRightOf>},
    {"&<(R, R) bool", Wrap<kEndsNoLater>},
    {"&>(R, R) bool", Wrap<kStartsNoEarlier>},
    {"-|-(R, R) bool", Wrap<AreAdjacent>, 0, runtime::Level::k1, &kOverlapSupport},
    {"+(R, R) R", Wrap<UniteRanges>},
    {"*(R, R) R", Wrap<IntersectRanges>},
    {"-(R, R) R", Wrap<SubtractRanges>},
    {"range_intersect_agg(R) R", IntersectAllRanges, 0, runtime::Level::k3},
};

}  // namespace

FunctionEntries RangeFunctions() { return kRangeFunctions; }

}  // namespace sql
