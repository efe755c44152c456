// The radii of the rounds in which an index of shapes or cubes is searched by distance.
#ifndef SQL_EXTENSIONS_GEOMETRY_RADII_H_
#define SQL_EXTENSIONS_GEOMETRY_RADII_H_

#include <cmath>
#include <cstddef>
#include <optional>

namespace sql::geometry {

// Each radius is twice the last. They span the scales that the index tells apart
// (sql/extensions/spatial/spatial_extent.h). Returns nullopt after the last round.
inline std::optional<double> RadiusOfRound(size_t round) {
  constexpr int kFirstExponent = -14;
  constexpr size_t kRounds = 56;
  if (round >= kRounds) return std::nullopt;
  return std::ldexp(1.0, kFirstExponent + static_cast<int>(round));
}

// Returns a coordinate that lies further than `distance` from `start`, however distances round.
inline double Beyond(double start, double distance) {
  return std::nextafter(start + (distance * (1 + 0x1p-30)), distance * HUGE_VAL);
}

}  // namespace sql::geometry

#endif  // SQL_EXTENSIONS_GEOMETRY_RADII_H_
