// The records of ranges and multiranges (type_record.h).
#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "runtime/base/status_macros.h"
#include "sql/engine/types/binary_format.h"
#include "sql/engine/types/containers/range.h"
#include "sql/engine/types/containers/tuple_text.h"
#include "sql/engine/types/plain_values.h"
#include "sql/engine/types/type_record.h"
#include "sql/engine/types/value_limit.h"

namespace sql {
namespace {

// The flags of a range. Those of the upper bound are one bit higher than those of the lower.
constexpr int kRangeIsEmpty = 1, kBoundIsInclusive = 2, kBoundIsInfinite = 8;

void SendRange(const Type& type, const Datum& value, std::string* out) {
  const RangeList range(type, &value);
  if (range.empty()) return out->push_back(kRangeIsEmpty);
  const auto flags = [](const RangeBound& bound) {
    return bound.value.is_null() ? kBoundIsInfinite : bound.inclusive ? kBoundIsInclusive : 0;
  };
  out->push_back(static_cast<char>(flags(range.lower()) | flags(range.upper()) << 1));
  for (const RangeBound& bound : {range.lower(), range.upper()}) {
    if (!bound.value.is_null()) AppendSized(range.rules().subtype(), bound.value, out);
  }
}

absl::StatusOr<Datum> ReceiveRange(const Type& type, BinaryReader* in) {
  RETURN_IF_ERROR(CheckRangeInput(type));
  ASSIGN_OR_RETURN(const uint8_t flags, in->Read<uint8_t>());
  if ((flags & kRangeIsEmpty) != 0) return EmptyRange();
  const RangeRules rules(type);
  RangeBounds bounds;
  for (RangeBound* const bound : {&bounds.lower, &bounds.upper}) {
    const int own = bound->is_upper ? flags >> 1 : flags;
    if ((own & kBoundIsInfinite) != 0) continue;
    bound->inclusive = (own & kBoundIsInclusive) != 0;
    ASSIGN_OR_RETURN(Datum value, ReadSized(rules.subtype(), in));
    ASSIGN_OR_RETURN(bound->value, ApplyModifier(rules.subtype(), std::move(value), /*cut=*/false));
  }
  return rules.Make(std::move(bounds));
}

void SendMultirange(const Type& type, const Datum& value, std::string* out) {
  const Type part = RangeTypeOf(type);
  AppendBigEndian(static_cast<int32_t>(value.array().elements.size()), out);
  for (const Datum& range : value.array().elements) AppendSized(part, range, out);
}

absl::StatusOr<Datum> ReceiveMultirange(const Type& type, BinaryReader* in) {
  RETURN_IF_ERROR(CheckRangeInput(type));
  const Type part = RangeTypeOf(type);
  ASSIGN_OR_RETURN(const uint32_t count, in->Read<uint32_t>());
  ArrayBuilder ranges;
  for (uint32_t i = 0; i < count; ++i) {
    ASSIGN_OR_RETURN(Datum range, ReadSized(part, in));
    RETURN_IF_ERROR(ranges.Add(std::move(range)));
  }
  return MakeMultirange(type, ranges.Finish().elements);
}

int CompareRanges(const Type& type, const Datum& left, const Datum& right) {
  const RangeList a(type, &left), b(type, &right);
  for (size_t i = 0; i < std::min(a.size(), b.size()); ++i) {
    int order = a.rules().Compare(a.lower(i), b.lower(i));
    if (order == 0) order = a.rules().Compare(a.upper(i), b.upper(i));
    if (order != 0) return order;
  }
  return ComparePlain(a.size(), b.size());
}

size_t HashOfRanges(const Type& type, const Datum& value) {
  const RangeList list(type, &value);
  const Type& subtype = list.rules().subtype();
  size_t hash = 0;
  for (size_t i = 0; i < list.size(); ++i)
    hash = MixBits(hash + Hash(subtype, list.lower(i).value)) + Hash(subtype, list.upper(i).value);
  return hash;
}

constexpr TypeRecord RangeTypeRecord(TypeId id, absl::string_view name, uint32_t oid,
                                     uint32_t array_oid, char alignment) {
  const bool multi = IsMultirange(id);
  return {
      .id = id,
      .listing = {name, oid, array_oid, multi ? 4231U : 3834U, -1, alignment, TypeCategory::kRange},
      .held_as = Datum::Kind::kArray,
      .text = {multi ? ParseMultirange : ParseRange, AppendRangeText},
      .binary = {multi ? ReceiveMultirange : ReceiveRange, multi ? SendMultirange : SendRange},
      .order = {CompareRanges, HashOfRanges, KeyForm::kNested}};
}

constexpr TypeRecord kRangeTypeRecords[] = {
    RangeTypeRecord(TypeId::kInt4Range, "int4range", 3904, 3905, 'i'),
    RangeTypeRecord(TypeId::kInt8Range, "int8range", 3926, 3927, 'd'),
    RangeTypeRecord(TypeId::kNumRange, "numrange", 3906, 3907, 'i'),
    RangeTypeRecord(TypeId::kDateRange, "daterange", 3912, 3913, 'i'),
    RangeTypeRecord(TypeId::kTsRange, "tsrange", 3908, 3909, 'd'),
    RangeTypeRecord(TypeId::kTstzRange, "tstzrange", 3910, 3911, 'd'),
    RangeTypeRecord(TypeId::kRange, "anyrange", 3831, 0, 'i'),
    RangeTypeRecord(TypeId::kInt4Multirange, "int4multirange", 4451, 6150, 'i'),
    RangeTypeRecord(TypeId::kInt8Multirange, "int8multirange", 4536, 6157, 'd'),
    RangeTypeRecord(TypeId::kNumMultirange, "nummultirange", 4532, 6151, 'i'),
    RangeTypeRecord(TypeId::kDateMultirange, "datemultirange", 4535, 6155, 'i'),
    RangeTypeRecord(TypeId::kTsMultirange, "tsmultirange", 4533, 6152, 'd'),
    RangeTypeRecord(TypeId::kTstzMultirange, "tstzmultirange", 4534, 6153, 'd'),
    RangeTypeRecord(TypeId::kMultirange, "anymultirange", 4537, 0, 'i'),
};

}  // namespace

absl::Span<const TypeRecord> RangeTypes() { return kRangeTypeRecords; }

}  // namespace sql
