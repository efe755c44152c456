// Shape: a value of point, lseg, box, line, circle, path or polygon.
//
// A Datum holds it as a string in PostgreSQL's binary format (docs/formats.md, "Rows"). As in
// PostgreSQL, most tests count numbers as equal if they differ by at most kTolerance.
#ifndef SQL_EXTENSIONS_GEOMETRY_SHAPE_H_
#define SQL_EXTENSIONS_GEOMETRY_SHAPE_H_

#include <cmath>
#include <cstdint>

#include "absl/container/inlined_vector.h"
#include "absl/status/statusor.h"
#include "sql/engine/types/datum.h"
#include "sql/engine/types/type.h"

namespace sql::geometry {

inline constexpr double kTolerance = 1e-6;

// All of these are false for NaN.
inline bool Near(double a, double b) { return a == b || std::abs(a - b) <= kTolerance; }
inline bool Below(double a, double b) { return a + kTolerance < b; }
inline bool AtMost(double a, double b) { return a <= b + kTolerance; }

struct Point {
  double x = 0;
  double y = 0;
};
// Points with a NaN must be exactly alike.
bool Near(Point a, Point b);
// It is infinite for a vertical line.
double Slope(Point a, Point b);

// The points with ax + by + c = 0.
struct Line {
  static Line Through(Point point, double slope);

  double a = 0;
  double b = 0;
  double c = 0;
};

struct Bounds {
  Point high;
  Point low;
};

struct Shape {
  static Shape Of(TypeId type, const Datum& value);
  // Takes any two opposite corners.
  static Shape Box(Point a, Point b);
  // Fails with `state` if the points are the same.
  static absl::StatusOr<Shape> LineThrough(Point a, Point b, const char* state);

  Datum ToDatum() const;
  Line line() const { return {points[0].x, points[0].y, number}; }
  // The smallest box around any shape but a line. NaN counts as the highest number.
  Bounds bounds() const;

  TypeId type = TypeId::kPoint;
  // It is never empty. A box has its upper right corner first. A line has (a, b).
  absl::InlinedVector<Point, 2> points = {};
  double number = 0;  // The radius of a circle, or the c of a line.
  bool open = false;  // Only a path can be open.
};

// Subscripts reach the numbers of a point or a line, and the points of a box or an lseg. They count
// from 0. `part` is the type of these. Reading beyond them gives null, and assigning fails.
Datum PartOfShape(const Datum& shape, TypeId part, int64_t index);
absl::StatusOr<Datum> ShapeWithPart(const Datum& shape, int64_t index, const Datum& part);

}  // namespace sql::geometry

#endif  // SQL_EXTENSIONS_GEOMETRY_SHAPE_H_
