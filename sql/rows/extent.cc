#include "sql/rows/extent.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <utility>

#include "runtime/status_macros.h"
#include "sql/rows/spatial_extent.h"
#include "sql/types/containers/range.h"
#include "sql/types/network.h"
#include "sql/types/numbers/decimal.h"

namespace sql {
namespace {

constexpr int kBitsPerLevel = 3;
constexpr int64_t kLevelOfEmpty = -1, kLastLevel = 11;

// Maps the bounds of ranges to the line, and keeps their order.
int64_t PositionOnLine(TypeId type, const Datum& bound) {
  if (type == TypeId::kTimestamp || type == TypeId::kTimestamptz)
    return bound.integer() >> 20;  // About a second.
  if (type != TypeId::kNumeric) return bound.integer();
  constexpr double kStepsPerUnit = 1024, kLimit = 0x1p62;
  const double scaled = std::floor(bound.decimal().ToDouble() * kStepsPerUnit);
  return static_cast<int64_t>(std::isnan(scaled) ? kLimit : std::clamp(scaled, -kLimit, kLimit));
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

}  // namespace

bool HasExtent(const Type& type) {
  return !type.array && (IsRange(type.id) || type.id == TypeId::kInet || type.id == TypeId::kCidr);
}

std::optional<KeyExtent> ExtentOf(const Type& type, const Datum& value) {
  if (!HasExtent(type)) {
    const int64_t point = PositionOnLine(type.id, value);
    return KeyExtent{point, point};
  }
  if (!IsRange(type.id)) return ExtentOfNetwork(Inet::Of(value));
  const std::optional<RangeBounds> bounds = BoundsOfRange(value);
  if (!bounds) return std::nullopt;
  const auto position = [subtype = SubtypeOf(type.id).id](const RangeBound& bound) {
    if (bound.value.is_null()) return bound.is_upper ? INT64_MAX : INT64_MIN;
    return PositionOnLine(subtype, bound.value);
  };
  return KeyExtent{position(bounds->lower), position(bounds->upper)};
}

void AppendExtentToKey(const Type& type, const Datum& value, storage::KeyBuilder* key) {
  if (value.is_null()) {
    key->AppendInt64(std::nullopt, {});
    return;
  }
  if (IsSpatial(type.id)) return AppendSpatialExtent(type.id, value, key);
  const std::optional<KeyExtent> extent = ExtentOf(type, value);
  key->AppendInt64(LevelOf(extent), {}).AppendInt64(extent ? extent->first : 0, {});
}

absl::Status SkipExtentInKey(const Type& type, storage::KeyReader* key) {
  ASSIGN_OR_RETURN(const std::optional<int64_t> level, key->ReadInt64({}));
  if (level && IsSpatial(type.id)) return key->ReadText({}).status();
  return level ? key->ReadInt64({}).status() : absl::OkStatus();
}

std::vector<storage::KeyRange> OverlappingKeys(const storage::Key& prefix, const Type& column,
                                               const Type& type, const Datum& value) {
  if (IsSpatial(type.id)) return KeysAround(prefix, column.id, type.id, value);
  const std::optional<KeyExtent> extent = ExtentOf(type, value);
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
