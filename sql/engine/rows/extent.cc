#include "sql/engine/rows/extent.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <utility>

#include "runtime/base/status_macros.h"
#include "sql/engine/rows/key_datum.h"
#include "sql/engine/types/containers/range.h"
#include "sql/engine/types/extension_registrar.h"
#include "sql/engine/types/network.h"
#include "sql/engine/types/numbers/decimal.h"
#include "sql/engine/types/type_record.h"

namespace sql {
namespace {

constexpr int kBitsPerLevel = 3;
constexpr int64_t kLevelOfEmpty = -1, kLastLevel = 11;

int64_t PositionOfFraction(double number) {
  constexpr double kStepsPerUnit = 1024, kLimit = 0x1p62;
  const double scaled = std::floor(number * kStepsPerUnit);
  return static_cast<int64_t>(std::isnan(scaled) ? kLimit : std::clamp(scaled, -kLimit, kLimit));
}

// Takes five bytes of the value's key, after the one that tells it from null. One step is then
// 256 ms for a UUID of version 7.
int64_t PositionOfKey(const Type& type, const Datum& bound) {
  storage::KeyBuilder builder;
  AppendToKey(type, {}, bound, &builder);
  storage::Key key = builder.Take();
  key.resize(6);
  int64_t position = 0;
  for (const char byte : key) position = position << 8 | static_cast<uint8_t>(byte);
  return position;
}

// Maps the bounds of ranges to the line, and keeps their order.
int64_t PositionOnLine(const Type& type, const Datum& bound) {
  const KeyForm form = type.array ? KeyForm::kNested : RecordOf(type.id).order.key;
  if (form == KeyForm::kNumeric) return PositionOfFraction(bound.decimal().ToDouble());
  if (form == KeyForm::kDouble) return PositionOfFraction(bound.real());
  if (form != KeyForm::kInteger) return PositionOfKey(type, bound);
  const bool is_time =
      type.id == TypeId::kTimestamp || type.id == TypeId::kTimestamptz || type.id == TypeId::kTime;
  return is_time ? bound.integer() >> 20 : bound.integer();  // A step of time is about a second.
}

// An IPv6 address counts by its first 63 bits.
KeyExtent ExtentOfNetwork(const Inet& inet) {
  const int dropped = inet.width == 32 ? 0 : 65;
  return {static_cast<int64_t>(inet.network().address >> dropped),
          static_cast<int64_t>((inet.address | inet.host_mask()) >> dropped)};
}

int64_t LevelOf(const std::optional<KeyExtent>& extent) {
  if (!extent) return kLevelOfEmpty;
  const uint64_t length =
      static_cast<uint64_t>(extent->last) - static_cast<uint64_t>(extent->first);
  return std::min<int64_t>(
      (static_cast<int>(std::bit_width(length)) + kBitsPerLevel - 1) / kBitsPerLevel, kLastLevel);
}

storage::Key KeyAtLevel(const storage::Key& prefix, int64_t level, int64_t start) {
  storage::KeyBuilder key(prefix);
  key.AppendInt64(level, {}).AppendInt64(start, {});
  return key.Take();
}

// An empty range has no extent. That of a multirange includes its gaps.
std::optional<KeyExtent> ExtentOf(const Type& type, const Datum& value) {
  if (!HasBounds(type.id)) return ExtentOfNetwork(Inet::Of(value));
  const RangeList list(type, &value);
  if (list.empty()) return std::nullopt;
  const auto position = [&list](const RangeBound& bound) {
    if (bound.value.is_null()) return bound.is_upper ? INT64_MAX : INT64_MIN;
    return PositionOnLine(list.rules().subtype(), bound.value);
  };
  return KeyExtent{position(list.lower()), position(list.upper())};
}

// `type` may be the subtype of `indexed`.
std::optional<KeyExtent> SoughtExtent(const Type& indexed, const Type& type, const Datum& value) {
  if (!HasBounds(indexed.id) || SameKind(RangeTypeOf(type), RangeTypeOf(indexed)))
    return ExtentOf(type, value);
  const int64_t point = PositionOnLine(SubtypeOf(indexed), value);
  return KeyExtent{point, point};
}

}  // namespace

bool HasExtent(const Type& type) {
  return !type.array &&
         (HasBounds(type.id) || type.id == TypeId::kInet || type.id == TypeId::kCidr);
}

void AppendExtentToKey(const Type& type, const Datum& value, storage::KeyBuilder* key) {
  if (value.is_null()) {
    key->AppendInt64(std::nullopt, {});
    return;
  }
  if (const auto* const rules = FindRecordOfExtension<ExtentRules>(type.id))
    return rules->append(type.id, value, key);
  const std::optional<KeyExtent> extent = ExtentOf(type, value);
  key->AppendInt64(LevelOf(extent), {}).AppendInt64(extent ? extent->first : 0, {});
}

absl::Status SkipExtentInKey(const Type& type, storage::KeyReader* key) {
  ASSIGN_OR_RETURN(const std::optional<int64_t> level, key->ReadInt64({}));
  if (level && FindRecordOfExtension<ExtentRules>(type.id) != nullptr)
    return key->ReadText({}).status();
  return level ? key->ReadInt64({}).status() : absl::OkStatus();
}

std::vector<storage::KeyRange> OverlappingKeys(const storage::Key& prefix, const Type& column,
                                               const Type& type, const Datum& value) {
  if (const auto* const rules = FindRecordOfExtension<ExtentRules>(column.id))
    return rules->overlapping(prefix, column.id, type.id, value);
  const std::optional<KeyExtent> extent = SoughtExtent(column, type, value);
  std::vector<storage::KeyRange> ranges = {
      storage::PrefixRange(KeyAtLevel(prefix, kLevelOfEmpty, 0))};
  if (!extent) return ranges;
  for (int64_t level = 0; level <= kLastLevel; ++level) {
    const int64_t longest = (int64_t{1} << (level * kBitsPerLevel)) - 1;
    const bool from_start = level == kLastLevel || extent->first < INT64_MIN + longest;
    ranges.push_back({KeyAtLevel(prefix, level, from_start ? INT64_MIN : extent->first - longest),
                      storage::PrefixRange(KeyAtLevel(prefix, level, extent->last)).end});
  }
  std::swap(ranges.front(), ranges[static_cast<size_t>(LevelOf(extent) + 1)]);
  return ranges;
}

}  // namespace sql
