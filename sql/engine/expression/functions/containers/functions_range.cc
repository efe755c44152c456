// The constructors, functions, operators and aggregates of ranges and multiranges.
#include <algorithm>
#include <deque>
#include <iterator>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/casts/casts.h"
#include "sql/engine/expression/functions/containers/range_constructors.h"
#include "sql/engine/expression/functions/containers/records.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/shared_operands.h"
#include "sql/engine/expression/terms/term_query.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/containers/range.h"
#include "sql/engine/types/containers/range_algebra.h"
#include "sql/engine/types/containers/tuple_text.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/numbers/decimal.h"

namespace sql {
namespace range_algebra {
namespace {

using runtime::Level;

// --- Constructors ---

absl::StatusOr<Datum> FromBounds(const Function& self, const Datum& lower, const Datum& upper,
                                 Arguments arguments) {
  const Datum flags = arguments.size() > 2 ? arguments[2] : Datum("[)");
  if (flags.is_null())
    return SqlError(sqlstate::kDataException, "range constructor flags argument must not be null");
  const std::string& text = flags.text();
  if (text != "[]" && text != "[)" && text != "(]" && text != "()")
    return SqlError(sqlstate::kSyntaxError, "invalid range bound flags");
  ASSIGN_OR_RETURN(
      Datum range,
      RangeRules(self.result).Make({{lower, text[0] == '['}, {upper, text[1] == ']'}}));
  if (self.result.definition) RETURN_IF_ERROR(CheckRecordNesting(range));
  return range;
}

absl::StatusOr<Datum> FromRanges(const Function& self, Arguments arguments) {
  if (arguments.size() == 1 && arguments[0].is_null()) return Datum();
  Row ranges;
  for (size_t i = 0; i < arguments.size(); ++i) ranges.push_back(arguments[i]);
  return MakeMultirange(self.result, std::move(ranges));
}

absl::StatusOr<Datum> FromArray(const Array& ranges, Arguments call) {
  if (ranges.shape.size() <= 1) return MakeMultirange(call.result_type(), ranges.elements);
  return SqlError("21000", "multiranges cannot be constructed from multidimensional arrays");
}

// --- Bounds ---

RangeBound OuterBound(const Function& self, const Datum& value, bool upper) {
  const RangeList list(self.arguments[0], &value);
  if (list.empty()) return {};
  return upper ? list.upper() : list.lower();
}

bool HasNoRanges(const Array& value) { return value.elements.empty(); }

template <bool kUpper>
Datum BoundValue(const Function& self, const Datum& value) {
  return OuterBound(self, value, kUpper).value;
}
template <bool kUpper>
bool IsInclusive(const Function& self, const Datum& value) {
  return OuterBound(self, value, kUpper).inclusive;
}
template <bool kUpper>
bool IsUnbounded(const Function& self, const Datum& value) {
  return !HasNoRanges(value.array()) && OuterBound(self, value, kUpper).value.is_null();
}

template <int kPerUnit>
double Distance(int64_t a, int64_t b) {
  return (static_cast<double>(a) - static_cast<double>(b)) / kPerUnit;
}

absl::StatusOr<double> NumericDistance(const Decimal& a, const Decimal& b) {
  ASSIGN_OR_RETURN(const Decimal distance, Decimal::Subtract(a, b));
  return distance.ToDouble();
}

// --- Checks of domains ---

// The other arguments are computed only for their errors.
Datum CheckedRanges(const Datum& value) { return value; }

Datum BoundToCheck(const Datum& value, bool upper) {
  const RangeList range({TypeId::kRange}, &value);
  if (range.empty()) return {};
  return (upper ? range.upper() : range.lower()).value;
}

ExpressionPtr AfterBoundChecks(const Type& type, std::vector<ExpressionPtr> arguments) {
  return InternalCall<CheckedRanges, false>("check_bounds", type, std::move(arguments));
}

// --- Operators ---

template <auto kOperation>
auto OnLists(const Function& self, const Datum& a, const Datum& b) {
  return kOperation(RangeList(self.arguments.front(), &a), RangeList(self.arguments.back(), &b));
}

bool ContainsElement(const Function& self, const Datum& ranges, const Datum& value) {
  return HasValue(RangeList(self.arguments[0], &ranges), value);
}
bool IsElementOf(const Function& self, const Datum& value, const Datum& ranges) {
  return HasValue(RangeList(self.arguments[1], &ranges), value);
}

Datum OwnHull(const Function& self, const Datum& value) {
  return OnLists<Hull>(self, value, value);
}

absl::StatusOr<Datum> Unite(const Function& self, const Datum& left, const Datum& right) {
  const RangeList a(self.result, &left), b(self.result, &right);
  if (IsMultirange(self.result.id)) {
    Row ranges = left.array().elements;
    ranges.insert(ranges.end(), b.ranges().begin(), b.ranges().end());
    return MakeMultirange(self.result, std::move(ranges));
  }
  if ((IsBefore(a, b) || IsAfter(a, b)) && !AreAdjacent(a, b))
    return SqlError(sqlstate::kDataException, "result of range union would not be contiguous");
  return Hull(a, b);
}

Datum Intersect(const Function& self, const Datum& a, const Datum& b) {
  return ValueOfRanges(self.result, OnLists<Intersection>(self, a, b));
}

absl::StatusOr<Datum> Subtract(const Function& self, const Datum& a, const Datum& b) {
  Row kept = OnLists<Difference>(self, a, b);
  if (IsRange(self.result.id) && kept.size() > 1)
    return SqlError(sqlstate::kDataException, "result of range difference would not be contiguous");
  return ValueOfRanges(self.result, std::move(kept));
}

// --- Aggregates ---

class IntersectionOfAll final : public Accumulator {
 public:
  explicit IntersectionOfAll(const Function* self) : self_(*self) {}

  absl::Status Add(absl::Span<const Datum> values) override {
    const Datum& value = values[0];
    if (!value.is_null()) common_ = common_.is_null() ? value : Intersect(self_, common_, value);
    return absl::OkStatus();
  }
  absl::StatusOr<Datum> Finish() override { return common_; }
  size_t bytes() const override { return sizeof(*this) + common_.bytes(); }

 private:
  const Function& self_;
  Datum common_;
};

// It merges the new ranges whenever they outgrow the result so far. So the memory follows the size
// of the result, and the time is that of a sort.
class UnionOfAll final : public Accumulator {
 public:
  explicit UnionOfAll(const Function* self) : self_(*self) {}

  absl::Status Add(absl::Span<const Datum> values) override {
    constexpr size_t kPendingBytesMin = 4096;
    if (values[0].is_null()) return absl::OkStatus();
    if (merged_.is_null()) merged_ = EmptyRange();
    const RangeList added(self_.arguments[0], values.data());
    pending_.insert(pending_.end(), added.ranges().begin(), added.ranges().end());
    pending_bytes_ += added.empty() ? 0 : values[0].bytes();
    return pending_bytes_ > kPendingBytesMin + merged_.bytes() ? Finish().status()
                                                               : absl::OkStatus();
  }
  absl::StatusOr<Datum> Finish() override {
    if (pending_.empty()) return merged_;
    const Row& old = merged_.array().elements;
    pending_.insert(pending_.begin(), old.begin(), old.end());
    pending_bytes_ = 0;
    ASSIGN_OR_RETURN(merged_, MakeMultirange(self_.result, std::exchange(pending_, {})));
    return merged_;
  }
  size_t bytes() const override { return sizeof(*this) + merged_.bytes() + pending_bytes_; }

 private:
  const Function& self_;
  Datum merged_;
  Row pending_;
  size_t pending_bytes_ = 0;
};

template <typename State>
std::unique_ptr<Accumulator> StartGroup(const Function& self) {
  return std::make_unique<State>(&self);
}

// --- Tables ---

constexpr FunctionEntry kListedEntries[] = {
    {"range_merge(R, R) R", Wrap<OnLists<Hull>>},
    {"range_merge(M) R", Wrap<OwnHull>, 0, Level::k3},
    {"multirange(R) M", Wrap<FromRanges>, 0, Level::k3},
    {"int4range_subdiff(int4, int4) float8", Wrap<Distance<1>>, 0, Level::k3},
    {"int8range_subdiff(int8, int8) float8", Wrap<Distance<1>>, 0, Level::k3},
    {"numrange_subdiff(numeric, numeric) float8", Wrap<NumericDistance>, 0, Level::k3},
    {"daterange_subdiff(date, date) float8", Wrap<Distance<1>>, 0, Level::k3},
    {"tsrange_subdiff(timestamp, timestamp) float8", Wrap<Distance<1'000'000>>, 0, Level::k3},
    {"tstzrange_subdiff(timestamptz, timestamptz) float8", Wrap<Distance<1'000'000>>, 0, Level::k3},
};

// Each of these exists for ranges and for multiranges. `$0` is R or M, and `$1` is its noun.
constexpr FunctionEntry kEntriesOfBoth[] = {
    {"lower($0) E", Wrap<BoundValue<false>>},
    {"upper($0) E", Wrap<BoundValue<true>>},
    {"lower_inc($0) bool", Wrap<IsInclusive<false>>},
    {"upper_inc($0) bool", Wrap<IsInclusive<true>>},
    {"lower_inf($0) bool", Wrap<IsUnbounded<false>>},
    {"upper_inf($0) bool", Wrap<IsUnbounded<true>>},
    {"isempty($0) bool", Wrap<HasNoRanges>},
    {"@>($0, E) bool", Wrap<ContainsElement>, 0, Level::k1, &kOverlapSupport},
    {"<@(E, $0) bool", Wrap<IsElementOf>, 0, Level::k1, &kOverlapSupport},
    {"+($0, $0) $0", Wrap<Unite>},
    {"*($0, $0) $0", Wrap<Intersect>},
    {"-($0, $0) $0", Wrap<Subtract>},
    {"$1_contains_elem($0, E) bool", Wrap<ContainsElement>, 0, Level::k3},
    {"elem_contained_by_$1(E, $0) bool", Wrap<IsElementOf>, 0, Level::k3},
    {"$1_union($0, $0) $0", Wrap<Unite>, 0, Level::k3},
    {"$1_intersect($0, $0) $0", Wrap<Intersect>, 0, Level::k3},
    {"$1_minus($0, $0) $0", Wrap<Subtract>, 0, Level::k3},
    {"range_agg($0) M", StartGroup<UnionOfAll>, 0, Level::k3},
    {"range_intersect_agg($0) $0", StartGroup<IntersectionOfAll>, 0, Level::k3},
};

// An operator that takes a range or a multirange on either side. Its functions have names such as
// range_overlaps and range_overlaps_multirange.
struct Predicate {
  const char* symbol;
  const char* verb;
  PlainBody body;
  const IndexSupport* index = nullptr;
};
constexpr Predicate kPredicates[] = {
    {"@>", "contains", Wrap<OnLists<Contains>>, &kOverlapSupport},
    {"<@", "contained_by", Wrap<OnLists<IsContained>>, &kOverlapSupport},
    {"&&", "overlaps", Wrap<OnLists<Overlap>>, &kOverlapSupport},
    {"-|-", "adjacent", Wrap<OnLists<AreAdjacent>>, &kOverlapSupport},
    {"<<", "before", Wrap<OnLists<IsBefore>>},
    {">>", "after", Wrap<OnLists<IsAfter>>},
    {"&<", "overleft", Wrap<OnLists<EndsNoLater>>},
    {"&>", "overright", Wrap<OnLists<StartsNoEarlier>>},
};

struct Operand {
  absl::string_view letter;
  absl::string_view noun;
  Level since;
};
constexpr Operand kOperands[] = {{"R", "range", Level::k1}, {"M", "multirange", Level::k3}};

// Expands the tables above.
class EntryList {
 public:
  EntryList() {
    for (const RangeFamily& family : kRangeFamilies) {
      if (family.range != TypeId::kRange) AddConstructors(family);
    }
    for (const Operand& left : kOperands) {
      for (FunctionEntry entry : kEntriesOfBoth) {
        entry.since = std::max(entry.since, left.since);
        Add(entry, left.letter, left.noun);
      }
      for (const Operand& right : kOperands) AddPredicates(left, right);
    }
    entries_.insert(entries_.end(), std::begin(kListedEntries), std::end(kListedEntries));
  }

  FunctionEntries entries() const { return entries_; }

 private:
  void Add(FunctionEntry entry, absl::string_view first, absl::string_view second) {
    signatures_.push_back(absl::StrReplaceAll(entry.signature, {{"$0", first}, {"$1", second}}));
    entry.signature = signatures_.back().c_str();
    entries_.push_back(entry);
  }

  void AddConstructors(const RangeFamily& family) {
    const absl::string_view range = ShortTypeName(family.range);
    const absl::string_view multirange = ShortTypeName(family.multirange);
    Add({"$0($1, $1, text?) $0", Wrap<FromBounds>, kTakesNulls}, range,
        ShortTypeName(family.subtype));
    Add({"$0() $0", Wrap<FromRanges>, 0, Level::k3}, multirange, range);
    Add({"$0($1...) $0", Wrap<FromRanges>, kTakesNulls, Level::k3}, multirange, range);
  }

  void AddPredicates(const Operand& left, const Operand& right) {
    const std::string operands = absl::StrCat(left.letter, ", ", right.letter);
    const std::string suffix = operands == "R, R" ? "" : absl::StrCat("_", right.noun);
    for (const auto& [symbol, verb, body, index] : kPredicates) {
      Add({"$0($1) bool", body, 0, std::max(left.since, right.since), index}, symbol, operands);
      Add({"$0($1) bool", body, 0, Level::k3}, absl::StrCat(left.noun, "_", verb, suffix),
          operands);
    }
  }

  std::deque<std::string> signatures_;
  std::vector<FunctionEntry> entries_;
};

constexpr CastEntry kCastEntries[] = {
    {"multirange(R) M", Wrap<FromRanges>, CastContext::kExplicit}};

}  // namespace
}  // namespace range_algebra

FunctionEntries RangeFunctions() {
  static const auto* const list = new range_algebra::EntryList();
  return list->entries();
}

absl::Span<const CastEntry> RangeCasts() { return range_algebra::kCastEntries; }

PlainBody RangeConstructorFor(const Function& function) {
  if (IsRange(function.result.id)) return Wrap<range_algebra::FromBounds>;
  if (!function.arguments.empty() && function.arguments[0].array)
    return Wrap<range_algebra::FromArray>;
  return Wrap<range_algebra::FromRanges>;
}

ExpressionPtr MultirangeOfArray(const Type& type, ExpressionPtr ranges) {
  return InternalCall<range_algebra::FromArray, true>("multirange", type, {std::move(ranges)});
}

absl::StatusOr<ExpressionPtr> WithCheckedBounds(Resolver* resolver, const ExpressionPtr& value) {
  const Type& type = value->type;
  if (IsMultirange(type.id)) {
    // A multirange is held like the array of its ranges.
    ASSIGN_OR_RETURN(const ExpressionPtr ranges,
                     resolver->WithDomainChecks(
                         range_algebra::AfterBoundChecks(ArrayTypeOf(RangeTypeOf(type)), {value})));
    return range_algebra::AfterBoundChecks(type, {ranges});
  }
  return Applied(value, [&](const ExpressionPtr& range) -> absl::StatusOr<ExpressionPtr> {
    std::vector<ExpressionPtr> arguments = {range};
    for (const bool upper : {false, true}) {
      const ExpressionPtr bound = InternalCall<range_algebra::BoundToCheck, true>(
          "bound", SubtypeOf(type), {range, MakeConstant(kBooleanType, Datum(upper))});
      ASSIGN_OR_RETURN(const ExpressionPtr checked, resolver->WithDomainChecks(bound));
      const ExpressionPtr is_infinite = MakeExpression(kBooleanType, IsNullExpression{bound});
      arguments.push_back(
          MakeExpression(bound->type, CaseExpression{{{is_infinite, bound}}, checked}));
    }
    return range_algebra::AfterBoundChecks(type, std::move(arguments));
  });
}

}  // namespace sql
