#include "sql/extensions/spatial/spatial_extent.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <cstdint>
#include <limits>
#include <string>
#include <utility>

#include "sql/extensions/cube/cube.h"
#include "sql/extensions/geometry/shape.h"

namespace sql {
namespace spatial {
namespace {

constexpr int kAxesMax = 3, kGroupsPerAxes = 16;
// The sides of level n are shorter than 8^(n + 2) steps. The top level has all longer ones.
constexpr int kTopLevel = 14;
constexpr uint64_t SideLimit(int level) { return uint64_t{64} << (3 * level); }

using Corner = std::array<uint64_t, kAxesMax>;

// A box on the grid, with both its corners.
struct Region {
  int axes = 0;
  Corner low = {};
  Corner high = {};
};

// The curve jumps at multiples of large powers of two. The offset keeps 0 away from these.
uint64_t OnGrid(double coordinate) {
  constexpr double kStepsPerUnit = 0x1p20, kReach = 0x1p62;
  constexpr int64_t kOffset = 0x5555'5555'5555'5555;
  const double steps = std::clamp(std::floor(coordinate * kStepsPerUnit), -kReach, kReach);
  return static_cast<uint64_t>(static_cast<int64_t>(steps)) + kOffset;
}

Region RegionOf(TypeId type, const Datum& value) {
  geometry::Cube box;
  if (type == TypeId::kCube) {
    box = geometry::Cube::Of(value);
  } else {
    geometry::Shape shape = geometry::Shape::Of(type, value);
    shape.number *= 1 + 0x1p-40;  // The tests of circles round their distances.
    const auto [high, low] = shape.bounds();
    box.sides = {{low.x, high.x}, {low.y, high.y}};
  }
  // A value with a NaN can pass a test against a value anywhere.
  constexpr double kFar = std::numeric_limits<double>::infinity();
  const bool everywhere = std::ranges::any_of(box.sides, [](geometry::Cube::Side side) {
    return std::isunordered(side.first, side.second);
  });
  Region region{std::min(static_cast<int>(box.size()), kAxesMax)};
  for (int axis = 0; axis < region.axes; ++axis) {
    region.low[axis] = OnGrid(everywhere ? -kFar : box[axis].low());
    region.high[axis] = OnGrid(everywhere ? kFar : box[axis].high());
  }
  return region;
}

int LevelOfRegion(const Region& region) {
  int level = 0;
  for (int axis = 0; axis < region.axes; ++axis) {
    while (level < kTopLevel && region.high[axis] - region.low[axis] >= SideLimit(level)) ++level;
  }
  return level;
}

// Interleaves the bits of the coordinates, from the highest down.
void AppendCorner(int axes, int level, const Corner& corner, storage::KeyBuilder* key) {
  std::string curve;
  for (int shift = 56; shift >= 0; shift -= 8) {
    uint32_t mixed = 0;
    for (int axis = 0; axis < axes; ++axis) {
      uint32_t bits = (corner[axis] >> shift) & 0xff;
      if (axes == 2) {
        bits = (bits | bits << 4) & 0x0f0f;
        bits = (bits | bits << 2) & 0x3333;
        bits = (bits | bits << 1) & 0x5555;
      } else if (axes == 3) {
        bits = (bits | bits << 8) & 0x00f00f;
        bits = (bits | bits << 4) & 0x0c30c3;
        bits = (bits | bits << 2) & 0x249249;
      }
      mixed = mixed << 1 | bits;
    }
    for (int byte = axes; byte > 0; --byte)
      curve.push_back(static_cast<char>(mixed >> (8 * (byte - 1))));
  }
  key->AppendInt64((axes * kGroupsPerAxes) + level, {}).AppendText(curve, {});
}

// Where the curve makes its longest jump between the corners of a region.
struct Jump {
  int bits = 0;  // The corners agree above this many bits.
  int axis = 0;
};
Jump LongestJump(const Region& region) {
  Jump longest;
  for (int axis = 0; axis < region.axes; ++axis) {
    const auto bits = static_cast<int>(std::bit_width(region.low[axis] ^ region.high[axis]));
    if (bits > longest.bits) longest = {bits, axis};
  }
  return longest;
}

// Cuts the region into at most `count` pieces, whose stretches of the curve do not overlap.
std::vector<Region> CutAtJumps(const Region& region, size_t count) {
  std::vector<Region> pieces = {region};
  while (pieces.size() < count) {
    Region& lower = *std::ranges::max_element(pieces, {}, [](const Region& piece) {
      const Jump jump = LongestJump(piece);
      return (jump.bits * kAxesMax) - jump.axis;
    });
    const auto [bits, axis] = LongestJump(lower);
    if (bits == 0) break;
    Region upper = lower;
    upper.low[axis] = upper.high[axis] >> (bits - 1) << (bits - 1);
    lower.high[axis] = upper.low[axis] - 1;
    pieces.push_back(upper);
  }
  return pieces;
}

}  // namespace
}  // namespace spatial

void AppendSpatialExtent(TypeId type, const Datum& value, storage::KeyBuilder* key) {
  const spatial::Region region = spatial::RegionOf(type, value);
  spatial::AppendCorner(region.axes, spatial::LevelOfRegion(region), region.low, key);
}

std::vector<storage::KeyRange> KeysAround(const storage::Key& prefix, TypeId column, TypeId type,
                                          const Datum& value) {
  constexpr uint64_t kMargin = 4;  // In steps. It exceeds the tolerance of the operators.
  constexpr size_t kPiecesForPoints = 16;
  const spatial::Region region = spatial::RegionOf(type, value);
  const int axes = region.axes;
  const auto key_at = [&](int of_axes, int level, const spatial::Corner& corner) {
    storage::KeyBuilder key(prefix);
    spatial::AppendCorner(of_axes, level, corner, &key);
    return key.Take();
  };
  std::vector<storage::KeyRange> ranges = {{key_at(axes, spatial::kTopLevel, {}),
                                            key_at(spatial::kAxesMax, spatial::kTopLevel + 1, {})}};
  if (column == TypeId::kCube && axes > 0)
    ranges.push_back({key_at(0, 0, {}), key_at(axes, 0, {})});
  const storage::Key own = key_at(axes, spatial::LevelOfRegion(region), region.low);
  for (int level = 0; level < (column == TypeId::kPoint ? 1 : spatial::kTopLevel); ++level) {
    spatial::Region corners = region;
    for (uint64_t& low : corners.low) low -= spatial::SideLimit(level) + kMargin;
    for (uint64_t& high : corners.high) high += kMargin;
    for (const spatial::Region& piece :
         spatial::CutAtJumps(corners, level == 0 ? kPiecesForPoints : size_t{1} << axes)) {
      ranges.push_back({key_at(axes, level, piece.low),
                        storage::PrefixRange(key_at(axes, level, piece.high)).end});
      if (ranges.back().start <= own && own < ranges.back().end)
        std::swap(ranges.front(), ranges.back());
    }
  }
  return ranges;
}

}  // namespace sql
