// A search among spatial extents finds every value that overlaps, and reads few others.
#include "sql/extensions/spatial/spatial_extent.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <vector>

#include "sql/engine/types/plain_values.h"
#include "sql/engine/types/type_record.h"
#include "sql/extensions/cube/cube.h"

namespace sql {
namespace {

using geometry::Cube;

// Every second cube is a point. The others have sides of up to a hundredth of `width`.
Cube ScatteredCube(uint64_t number, size_t axes, double width) {
  Cube cube;
  for (size_t axis = 0; axis < axes; ++axis) {
    const uint64_t bits = MixBits((number * 3) + axis + 1);
    const double low = (std::ldexp(static_cast<double>(bits), -64) - 0.5) * width;
    const double side = std::ldexp(width / 100, -static_cast<int>(bits % 8));
    cube.sides.push_back({low, number % 2 == 0 ? low : low + side});
  }
  return cube;
}

bool CubesMeet(const Cube& a, const Cube& b) {
  return std::ranges::equal(a.sides, b.sides, [](Cube::Side x, Cube::Side y) {
    return x.low() <= y.high() && y.low() <= x.high();
  });
}

void SearchScatteredCubes(size_t axes, double width) {
  constexpr size_t kCubes = 1000, kSearches = 10;
  std::vector<storage::Key> keys;
  for (size_t i = 0; i < kCubes; ++i) {
    storage::KeyBuilder key;
    AppendSpatialExtent(TypeId::kCube, ScatteredCube(i, axes, width).ToDatum(), &key);
    keys.push_back(key.Take());
  }
  size_t read = 0;
  for (size_t search = 0; search < kSearches; ++search) {
    const Cube wanted = ScatteredCube(search, axes, width);
    const auto ranges = KeysAround("", TypeId::kCube, TypeId::kCube, wanted.ToDatum());
    for (size_t i = 0; i < kCubes; ++i) {
      const auto has_key = [&](const storage::KeyRange& range) {
        return range.start <= keys[i] && keys[i] < range.end;
      };
      const auto found = std::ranges::count_if(ranges, has_key);
      EXPECT_TRUE(found == 1 || !CubesMeet(wanted, ScatteredCube(i, axes, width))) << i;
      EXPECT_TRUE(i != search || has_key(ranges.front())) << i;
      read += found;
    }
  }
  EXPECT_LT(read, kCubes * kSearches / 30);
}

TEST(SpatialExtentTest, FindsAllOverlapsAndReadsFewOthers) {
  for (const size_t axes : {1, 2, 3}) {
    for (const double width : {0.1, 360.0, 1e7}) {
      SCOPED_TRACE(testing::Message() << axes << " axes, width " << width);
      SearchScatteredCubes(axes, width);
    }
  }
}

TEST(SpatialExtentTest, KeysOfCubesSortAsTheirValues) {
  const Type type{TypeId::kCube};
  const ValueOrder& order = RecordOf(type.id).order;
  std::vector<Datum> cubes;
  for (const char* text : {"()", "0", "-0", "0,0,-1", "-0,1", "-inf", "nan", "(nan),(1)", "1,-1",
                           "1", "1,0", "(2),(1)", "(1),(2)", "(1,-1),(3,5)", "1,5"})
    cubes.push_back(*FromText(type, text, {}));
  for (const Datum& a : cubes) {
    EXPECT_EQ(Compare(type, a, *order.from_key(type, order.to_key(type, a))), 0);
    for (const Datum& b : cubes)
      EXPECT_EQ(Compare(type, a, b), ComparePlain(order.to_key(type, a), order.to_key(type, b)));
  }
}

}  // namespace
}  // namespace sql
