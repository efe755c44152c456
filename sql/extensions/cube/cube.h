// Cube: a value of the extension cube. It is a box or a point of up to 100 dimensions.
//
// A Datum holds it as a string in PostgreSQL's binary format (docs/formats.md, "Rows"). Cubes sort
// by their lower bounds, then by their upper bounds, then by their number of dimensions.
#ifndef SQL_EXTENSIONS_CUBE_CUBE_H_
#define SQL_EXTENSIONS_CUBE_CUBE_H_

#include <cstddef>

#include "absl/container/inlined_vector.h"
#include "sql/engine/types/datum.h"

namespace sql::geometry {

struct Cube {
  static constexpr size_t kDimensionsMax = 100;
  static constexpr char kTooManyDimensions[] = "A cube cannot have more than 100 dimensions.";

  // The coordinates of the two corners in one dimension, in the order in which they were given.
  struct Side {
    double low() const { return first < second ? first : second; }
    double high() const { return first > second ? first : second; }

    double first = 0;
    double second = 0;
  };

  static Cube Of(const Datum& value);
  Datum ToDatum() const;

  bool is_point() const;
  size_t size() const { return sides.size(); }
  // A cube lies at 0 in the dimensions that it lacks.
  Side operator[](size_t dimension) const { return dimension < size() ? sides[dimension] : Side(); }

  absl::InlinedVector<Side, 3> sides;
};

}  // namespace sql::geometry

#endif  // SQL_EXTENSIONS_CUBE_CUBE_H_
