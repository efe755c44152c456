#include "sql/engine/types/containers/range.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/time/calendar.h"
#include "sql/engine/types/type_definition.h"
#include "sql/engine/types/value_limit.h"

namespace sql {
namespace {

// Moves a bound of a discrete type to the next value, if that gives the form [a,b).
absl::Status Normalize(const Type& subtype, RangeBound* bound) {
  if (bound->value.is_null()) return absl::OkStatus();
  const bool is_date = subtype.id == TypeId::kDate;
  if ((!is_date && !IsInteger(subtype.id)) || bound->inclusive != bound->is_upper)
    return absl::OkStatus();
  const int64_t value = bound->value.integer();
  if (is_date && IsInfinite(value)) return absl::OkStatus();
  if (is_date && !IsDate(value + 1))
    return SqlError(sqlstate::kDatetimeOverflow, "date out of range");
  if (value == (subtype.id == TypeId::kInteger ? INT32_MAX : INT64_MAX)) {
    return SqlError(sqlstate::kNumberOutOfRange, absl::StrCat(TypeName(subtype), " out of range"));
  }
  bound->value = Datum(value + 1);
  bound->inclusive = !bound->is_upper;
  return absl::OkStatus();
}

RangeBound BoundOfRange(const Datum& range, bool upper) {
  const Row& parts = range.array().elements;
  if (parts.size() < 4) return {.is_upper = upper};
  return {parts[upper ? 1 : 0], parts[upper ? 3 : 2].boolean(), upper};
}

}  // namespace

const RangeFamily& RangeFamilyOf(TypeId id) {
  for (const RangeFamily& family : kRangeFamilies) {
    if (family.range == id || family.multirange == id) return family;
  }
  static constexpr RangeFamily kNoFamily = {};
  return kNoFamily;
}

Type RangeTypeOf(const Type& type) {
  if (!type.definition) return {RangeFamilyOf(type.id).range};
  if (type.definition->kind != TypeDefinition::Kind::kRange)
    return RangeTypeOf(type.definition->base);
  return {.id = TypeId::kRange, .definition = type.definition};
}

Type SubtypeOf(const Type& type) {
  if (!type.definition) return {RangeFamilyOf(type.id).subtype};
  const Type& base = type.definition->base;
  return type.definition->kind == TypeDefinition::Kind::kRange ? base : SubtypeOf(base);
}

Type BoundTypeOf(const Type& type) {
  Type bound = SubtypeOf(type);
  bound.collation = IsDomain(bound) ? bound.definition->base.collation : CollationPtr();
  return bound;
}

RangeRules::RangeRules(const Type& type, const Datum* sample)
    : subtype_(SubtypeOf(type)), built_in_(!NeedsDefinition(type.id)) {
  if (!built_in_ && !type.definition && sample != nullptr)
    subtype_ = sample->array().elements.back().record().type;
}

int RangeRules::Compare(const RangeBound& a, const RangeBound& b) const {
  const int a_outward = a.is_upper ? 1 : -1, b_outward = b.is_upper ? 1 : -1;
  if (a.value.is_null() || b.value.is_null()) {
    return (a.value.is_null() ? a_outward : 0) - (b.value.is_null() ? b_outward : 0);
  }
  const int order = sql::Compare(subtype_, a.value, b.value);
  if (order != 0) return order;
  // An exclusive bound lies just inside its value.
  return (b.inclusive ? 0 : b_outward) - (a.inclusive ? 0 : a_outward);
}

bool RangeRules::Meet(const RangeBound& upper, const RangeBound& lower) const {
  return !upper.value.is_null() && Compare(upper.Outside(), lower) == 0;
}

absl::StatusOr<Datum> RangeRules::Make(RangeBounds bounds) const {
  auto& [lower, upper] = bounds;
  lower.is_upper = false;
  upper.is_upper = true;
  if (Compare(lower, upper) > 0) {
    if (sql::Compare(subtype_, lower.value, upper.value) == 0) return EmptyRange();
    return SqlError(sqlstate::kDataException,
                    "range lower bound must be less than or equal to range upper bound");
  }
  for (RangeBound* const bound : {&lower, &upper}) {
    if (bound->value.is_null()) bound->inclusive = false;
    if (built_in_) RETURN_IF_ERROR(Normalize(subtype_, bound));
  }
  if (built_in_ && Compare(lower, upper) > 0) return EmptyRange();
  return Pack(std::move(bounds));
}

Datum RangeRules::Pack(RangeBounds bounds) const {
  Row parts;
  parts.reserve(built_in_ ? 4 : 5);
  parts.push_back(std::move(bounds.lower.value));
  parts.push_back(std::move(bounds.upper.value));
  parts.emplace_back(bounds.lower.inclusive);
  parts.emplace_back(bounds.upper.inclusive);
  // Only a Record can hold a type. The bounds need no definition, so ALTER TYPE does not affect it.
  if (!built_in_)
    parts.emplace_back(
        Record{{.id = subtype_.id, .array = subtype_.array, .collation = subtype_.collation}, {}});
  return Datum(Array{std::move(parts)});
}

RangeList::RangeList(const Type& type, const Datum* value)
    : ranges_(IsMultirange(type.id) || value->array().elements.empty()
                  ? absl::MakeConstSpan(value->array().elements)
                  : absl::MakeConstSpan(value, 1)),
      rules_(type, ranges_.empty() ? nullptr : ranges_.data()) {}

RangeBound RangeList::lower(size_t index) const {
  return BoundOfRange(ranges_[index], /*upper=*/false);
}

RangeBound RangeList::upper(size_t index) const {
  return BoundOfRange(ranges_[index], /*upper=*/true);
}

Datum EmptyRange() { return Datum(Array()); }

Datum ValueOfRanges(const Type& type, Row ranges) {
  if (IsMultirange(type.id) || ranges.empty()) return Datum(Array{std::move(ranges)});
  return std::move(ranges.front());
}

absl::StatusOr<Datum> MakeMultirange(const Type& type, Row ranges) {
  if (std::ranges::any_of(ranges, &Datum::is_null))
    return SqlError("22004", "multirange values cannot contain null members");
  std::erase_if(ranges, [](const Datum& range) { return range.array().elements.empty(); });
  if (ranges.empty()) return EmptyRange();
  const RangeRules rules(type, ranges.data());
  const auto lower = [](const Datum& range) { return BoundOfRange(range, /*upper=*/false); };
  const auto upper = [](const Datum& range) { return BoundOfRange(range, /*upper=*/true); };
  std::ranges::sort(ranges, [&](const Datum& a, const Datum& b) {
    return rules.Compare(lower(a), lower(b)) < 0;
  });
  ArrayBuilder merged;
  for (size_t first = 0, next = 1; first < ranges.size(); first = next++) {
    RangeBound end = upper(ranges[first]);
    for (; next < ranges.size(); ++next) {
      const RangeBound start = lower(ranges[next]);
      if (rules.Compare(end, start) < 0 && !rules.Meet(end, start)) break;
      if (rules.Compare(end, upper(ranges[next])) <= 0) end = upper(ranges[next]);
    }
    RETURN_IF_ERROR(merged.Add(
        next == first + 1 ? ranges[first] : rules.Pack({lower(ranges[first]), std::move(end)})));
  }
  return Datum(merged.Finish());
}

}  // namespace sql
