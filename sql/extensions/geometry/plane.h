// Measures of shapes in the plane, and their relations to each other.
//
// Each function takes the types for which shape_functions.cc lists its operator. Long loops stop
// at an interrupt, so the caller checks for one before it uses a result
// (runtime/tasks/interrupt.h).
#ifndef SQL_EXTENSIONS_GEOMETRY_PLANE_H_
#define SQL_EXTENSIONS_GEOMETRY_PLANE_H_

#include <optional>

#include "sql/extensions/geometry/shape.h"

namespace sql::geometry {

double Between(Point a, Point b);
// The mean of the shape's points.
Point Center(const Shape& shape);
double Length(const Shape& shape);
// An open path has no area.
std::optional<double> Area(const Shape& shape);

bool Same(const Shape& a, const Shape& b);
bool Contains(const Shape& outer, const Shape& inner);
// Whether the shapes have a common point. A path counts only by its edges.
bool Intersect(const Shape& a, const Shape& b);
bool Parallel(const Shape& a, const Shape& b);
bool Perpendicular(const Shape& a, const Shape& b);

// Returns the common point of two lines or segments, or the common part of two boxes.
std::optional<Shape> Intersection(const Shape& a, const Shape& b);
// Returns the point of `on` that is closest to `to`. Parallel lines and segments have none.
std::optional<Point> Closest(const Shape& to, const Shape& on);
// Two boxes count by their centers. Two paths have no distance if one has no edge.
std::optional<double> Distance(const Shape& a, const Shape& b);

}  // namespace sql::geometry

#endif  // SQL_EXTENSIONS_GEOMETRY_PLANE_H_
