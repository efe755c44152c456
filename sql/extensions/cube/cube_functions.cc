// The functions of the extension cube, and those of earthdistance that its script does not create.
#include <algorithm>
#include <cmath>
#include <cstdint>
#include <cstdlib>
#include <optional>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/terms/term_query.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/error.h"
#include "sql/extensions/cube/cube.h"
#include "sql/extensions/cube/extension.h"
#include "sql/extensions/geometry/radii.h"
#include "sql/extensions/geometry/shape.h"

namespace sql::geometry {
namespace {

// --- Constructors ---

absl::Status CheckCubeSize(size_t dimensions) {
  if (dimensions <= Cube::kDimensionsMax) return absl::OkStatus();
  return SqlError({.sqlstate = sqlstate::kLimitExceeded,
                   .message = "a cube has too many dimensions",
                   .detail = Cube::kTooManyDimensions});
}

absl::Status CheckCubeArray(const Row& elements) {
  if (std::ranges::none_of(elements, &Datum::is_null)) return CheckCubeSize(elements.size());
  return SqlError(sqlstate::kArraySubscriptError, "cannot work with arrays containing NULLs");
}

absl::Status NoSuchCoordinate(int64_t index) {
  return SqlError(sqlstate::kArraySubscriptError,
                  absl::StrCat("cube index ", index, " is out of bounds"));
}

// The arguments are an optional cube, and one or two coordinates for its next dimension.
absl::StatusOr<Datum> CubeOfNumbers(const Function& self, Arguments given) {
  const bool extends = self.arguments[0].id == TypeId::kCube;
  Cube cube = extends ? Cube::Of(given[0]) : Cube();
  cube.sides.push_back({given[extends ? 1 : 0].real(), given[given.size() - 1].real()});
  RETURN_IF_ERROR(CheckCubeSize(cube.size()));
  return cube.ToDatum();
}

absl::StatusOr<Datum> CubeOfArrays(Arguments corners) {
  const Row& first = corners[0].array().elements;
  const Row& second = corners[corners.size() - 1].array().elements;
  RETURN_IF_ERROR(CheckCubeArray(first));
  if (first.size() != second.size())
    return SqlError(sqlstate::kArraySubscriptError, "the corners of a cube differ in length");
  RETURN_IF_ERROR(CheckCubeArray(second));
  Cube cube;
  for (size_t i = 0; i < first.size(); ++i)
    cube.sides.push_back({first[i].real(), second[i].real()});
  return cube.ToDatum();
}

absl::StatusOr<Datum> CubeSubset(const Datum& value, const Array& dimensions) {
  RETURN_IF_ERROR(CheckCubeArray(dimensions.elements));
  const Cube cube = Cube::Of(value);
  Cube subset;
  for (const Datum& dimension : dimensions.elements) {
    const int64_t index = dimension.integer();
    if (index < 1 || index > std::ssize(cube)) return NoSuchCoordinate(index);
    subset.sides.push_back(cube[index - 1]);
  }
  return subset.ToDatum();
}

// In a dimension where the cubes do not meet, their intersection is the gap between them.
template <bool kUnites>
Datum CombineCubes(const Datum& left, const Datum& right) {
  const Cube a = Cube::Of(left), b = Cube::Of(right);
  Cube made;
  for (size_t i = 0; i < std::max(a.size(), b.size()); ++i) {
    const Cube::Side lows{a[i].low(), b[i].low()}, highs{a[i].high(), b[i].high()};
    made.sides.push_back(
        {kUnites ? lows.low() : lows.high(), kUnites ? highs.high() : highs.low()});
  }
  return made.ToDatum();
}

Datum EnlargeCube(const Datum& value, double radius, int64_t dimensions) {
  Cube cube = Cube::Of(value);
  if (radius > 0)
    cube.sides.resize(std::clamp<int64_t>(dimensions, std::ssize(cube), Cube::kDimensionsMax));
  for (Cube::Side& side : cube.sides) {
    side = {side.low() - radius, side.high() + radius};
    if (side.first > side.second) side.first = side.second = (side.first + side.second) / 2;
  }
  return cube.ToDatum();
}

// --- Parts and measures ---

int64_t CubeDimensions(const Datum& value) { return std::ssize(Cube::Of(value)); }
bool CubeIsPoint(const Datum& value) { return Cube::Of(value).is_point(); }
double CubeLow(const Datum& value, int64_t index) { return Cube::Of(value)[index - 1].low(); }
double CubeHigh(const Datum& value, int64_t index) { return Cube::Of(value)[index - 1].high(); }

// Counts through the first corner, and then through the second.
absl::StatusOr<double> CubeCoordinate(const Datum& value, int64_t index) {
  const Cube cube = Cube::Of(value);
  const int64_t size = std::ssize(cube);
  if (index < 1 || index > 2 * size) return NoSuchCoordinate(index);
  return index <= size ? cube[index - 1].first : cube[index - 1 - size].second;
}

// Counts the lower and the upper bound of each dimension in turn. A negative index negates it.
absl::StatusOr<double> CubeBound(const Datum& value, int64_t index) {
  if (index == 0) return NoSuchCoordinate(index);
  const double bound = (index % 2 != 0 ? CubeLow : CubeHigh)(value, (std::abs(index) + 1) / 2);
  return index < 0 ? -bound : bound;
}

double CubeVolume(const Datum& value) {
  const Cube cube = Cube::Of(value);
  double volume = cube.is_point() ? 0 : 1;
  for (const Cube::Side side : cube.sides) volume *= side.high() - side.low();
  return volume;
}

enum class Metric : uint8_t { kEuclidean, kTaxicab, kChebyshev };

template <Metric kMetric>
double CubeDistance(const Datum& left, const Datum& right) {
  const Cube a = Cube::Of(left), b = Cube::Of(right);
  double total = 0;
  for (size_t i = 0; i < std::max(a.size(), b.size()); ++i) {
    const double gap = std::max({0.0, a[i].low() - b[i].high(), b[i].low() - a[i].high()});
    total = kMetric == Metric::kChebyshev ? std::max(total, gap)
                                          : total + (kMetric == Metric::kTaxicab ? gap : gap * gap);
  }
  return kMetric == Metric::kEuclidean ? std::sqrt(total) : total;
}

std::optional<Vicinity> CubesAround(const Type& type, const Datum& target, size_t round) {
  const std::optional<double> radius = RadiusOfRound(round);
  if (!radius) return std::nullopt;
  Cube cube = Cube::Of(target);
  for (Cube::Side& side : cube.sides) {
    // A side with a NaN is near every value.
    if (!std::isunordered(side.first, side.second))
      side = {Beyond(side.low(), -*radius), Beyond(side.high(), *radius)};
  }
  return Vicinity{*radius, type, cube.ToDatum()};
}
constexpr IndexSupport kCubeDistanceSupport{.around = CubesAround};

// --- Tests ---

bool CubesOverlap(const Datum& a, const Datum& b) {
  return CubeDistance<Metric::kChebyshev>(a, b) == 0;
}

// As in PostgreSQL, the dimensions that only `outer` has do not count.
bool CubeContains(const Datum& outer, const Datum& inner) {
  const Cube a = Cube::Of(outer), b = Cube::Of(inner);
  for (size_t i = 0; i < b.size(); ++i) {
    if (a[i].low() > b[i].low() || a[i].high() < b[i].high()) return false;
  }
  return true;
}
bool CubeIsWithin(const Datum& inner, const Datum& outer) { return CubeContains(outer, inner); }
int64_t CubeOrder(const Datum& a, const Datum& b) { return Compare({TypeId::kCube}, a, b); }

constexpr FunctionEntry kCubeFunctions[] = {
    {"cube(float8, float8?) cube", Wrap<CubeOfNumbers>},
    {"cube(cube, float8, float8?) cube", Wrap<CubeOfNumbers>},
    {"cube(float8[], float8[]?) cube", Wrap<CubeOfArrays>},
    {"cube_subset(cube, int4[]) cube", Wrap<CubeSubset>},
    {"cube_union(cube, cube) cube", Wrap<CombineCubes<true>>},
    {"cube_inter(cube, cube) cube", Wrap<CombineCubes<false>>},
    {"cube_enlarge(cube, float8, int4) cube", Wrap<EnlargeCube>},
    {"cube_dim(cube) int4", Wrap<CubeDimensions>},
    {"cube_is_point(cube) bool", Wrap<CubeIsPoint>},
    {"cube_ll_coord(cube, int4) float8", Wrap<CubeLow>},
    {"cube_ur_coord(cube, int4) float8", Wrap<CubeHigh>},
    {"cube_size(cube) float8", Wrap<CubeVolume>},
    {"cube_cmp(cube, cube) int4", Wrap<CubeOrder>},
    {"cube_contains(cube, cube) bool", Wrap<CubeContains>},
    {"cube_contained(cube, cube) bool", Wrap<CubeIsWithin>},
    {"cube_overlap(cube, cube) bool", Wrap<CubesOverlap>},
    {"cube_distance(cube, cube) float8", Wrap<CubeDistance<Metric::kEuclidean>>},
    {"distance_taxicab(cube, cube) float8", Wrap<CubeDistance<Metric::kTaxicab>>},
    {"distance_chebyshev(cube, cube) float8", Wrap<CubeDistance<Metric::kChebyshev>>},
    {"<->(cube, cube) float8", Wrap<CubeDistance<Metric::kEuclidean>>, 0, runtime::Level::k3,
     &kCubeDistanceSupport},
    {"<#>(cube, cube) float8", Wrap<CubeDistance<Metric::kTaxicab>>, 0, runtime::Level::k3,
     &kCubeDistanceSupport},
    {"<=>(cube, cube) float8", Wrap<CubeDistance<Metric::kChebyshev>>, 0, runtime::Level::k3,
     &kCubeDistanceSupport},
    {"->(cube, int4) float8", Wrap<CubeCoordinate>},
    {"~>(cube, int4) float8", Wrap<CubeBound>},
    {"&&(cube, cube) bool", Wrap<CubesOverlap>, 0, runtime::Level::k3, &kOverlapSupport},
    {"@>(cube, cube) bool", Wrap<CubeContains>, 0, runtime::Level::k3, &kOverlapSupport},
    {"<@(cube, cube) bool", Wrap<CubeIsWithin>, 0, runtime::Level::k3, &kOverlapSupport},
};

// The haversine formula, for points of longitude and latitude in degrees.
double MilesBetween(const Datum& from, const Datum& to) {
  constexpr double kEarthRadiusMiles = 3958.747716, kFullTurn = 2 * M_PI;
  const auto radians = [](const Datum& value) {
    const Point degrees = Shape::Of(TypeId::kPoint, value).points[0];
    return Point{degrees.x / 360 * kFullTurn, degrees.y / 360 * kFullTurn};
  };
  const Point a = radians(from), b = radians(to);
  const double apart = std::abs(a.x - b.x);
  const double east = std::sin(std::min(apart, kFullTurn - apart) / 2);
  const double north = std::sin((a.y - b.y) / 2);
  const double sine = std::sqrt((north * north) + (std::cos(a.y) * std::cos(b.y) * east * east));
  return 2 * kEarthRadiusMiles * std::asin(std::min(sine, 1.0));
}

constexpr FunctionEntry kEarthFunctions[] = {
    {"<@>(point, point) float8", Wrap<MilesBetween>},
    {"geo_distance(point, point) float8", Wrap<MilesBetween>},
};

}  // namespace
}  // namespace sql::geometry

namespace sql {

FunctionEntries CubeFunctions() { return geometry::kCubeFunctions; }
FunctionEntries EarthFunctions() { return geometry::kEarthFunctions; }

}  // namespace sql
