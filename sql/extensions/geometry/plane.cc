#include "sql/extensions/geometry/plane.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/types/plain_values.h"

namespace sql::geometry {
namespace {

constexpr double kUndefined = std::numeric_limits<double>::quiet_NaN();

struct Edge {
  double slope() const { return Slope(from, to); }
  double normal_slope() const {
    return Near(from.x, to.x) ? 0 : Slope({-from.y, from.x}, {-to.y, to.x});
  }
  Line line() const { return Line::Through(from, slope()); }
  bool Has(Point point) const {
    return Near(Between(point, from) + Between(point, to), Between(from, to));
  }

  Point from;
  Point to;
};

Edge EdgeOf(const Shape& segment) { return {segment.points[0], segment.points[1]}; }

// Visits the edges of a segment, box, path or polygon until `test` holds, or until an interrupt.
bool AnyEdge(const Shape& shape, absl::FunctionRef<bool(const Edge&)> test) {
  if (shape.type == TypeId::kLseg) return test(EdgeOf(shape));
  if (shape.type == TypeId::kBox) {
    const auto [high, low] = shape.bounds();
    const Point left{low.x, high.y}, right{high.x, low.y};
    return test({low, left}) || test({high, left}) || test({low, right}) || test({high, right});
  }
  for (size_t i = shape.open ? 1 : 0; i < shape.points.size(); ++i) {
    const Edge edge{i == 0 ? shape.points.back() : shape.points[i - 1], shape.points[i]};
    if (runtime::Interrupted() || test(edge)) return true;
  }
  return false;
}

void ForEachEdge(const Shape& shape, absl::FunctionRef<void(const Edge&)> visit) {
  AnyEdge(shape, [visit](const Edge& edge) {
    visit(edge);
    return false;
  });
}

bool Overlap(const Bounds& a, const Bounds& b) {
  return AtMost(a.low.x, b.high.x) && AtMost(b.low.x, a.high.x) && AtMost(a.low.y, b.high.y) &&
         AtMost(b.low.y, a.high.y);
}

// --- Crossings ---

std::optional<Point> Crossing(Line p, Line q) {
  if (Near(p.b, 0)) std::swap(p, q);
  if (Near(p.b, 0) || Near(q.a, p.a * (q.b / p.b))) return std::nullopt;
  const double x = (p.b * q.c - q.b * p.c) / (p.a * q.b - q.a * p.b);
  return Point{x + 0.0, (-(p.a * x + p.c) / p.b) + 0.0};  // Adding 0 turns -0 into 0.
}

std::optional<Point> Crossing(const Edge& edge, const Line& line) {
  const std::optional<Point> point = Crossing(edge.line(), line);
  if (!point || !edge.Has(*point)) return std::nullopt;
  return Near(*point, edge.from) ? edge.from : Near(*point, edge.to) ? edge.to : *point;
}

std::optional<Point> Crossing(const Edge& a, const Edge& b) {
  const std::optional<Point> point = Crossing(a, b.line());
  return point && b.Has(*point) ? point : std::nullopt;
}

// --- Containment ---

// Whether the point lies on the outline, or the outline winds around it.
bool Encloses(const Shape& ring, Point point) {
  if (std::isnan(point.y)) return true;  // As in PostgreSQL.
  int turns = 0;
  const auto passes_through = [&](const Edge& edge) {
    const Point a{edge.from.x - point.x, edge.from.y - point.y};
    const Point b{edge.to.x - point.x, edge.to.y - point.y};
    const auto spans_zero = [](double u, double v) {
      return AtMost(std::min(u, v), 0) && AtMost(0, std::max(u, v));
    };
    if (!spans_zero(a.y, b.y)) return false;
    const double side = (a.x * b.y) - (a.y * b.x);
    if (a.y <= 0 && b.y > 0 && side > 0) ++turns;
    if (a.y > 0 && b.y <= 0 && side < 0) --turns;
    return spans_zero(a.x, b.x) && (Near(side, 0) || (Near(a.y, 0) && Near(b.y, 0)));
  };
  return AnyEdge(ring, passes_through) || turns != 0;
}

// The outline cuts the edge into pieces. Each lies wholly inside or wholly outside.
bool Encloses(const Shape& ring, const Edge& edge) {
  if (!Encloses(ring, edge.from)) return false;
  const double length = Between(edge.from, edge.to);
  std::vector<double> cuts = {0, 1};
  ForEachEdge(ring, [&](const Edge& side) {
    const double share = Between(edge.from, Crossing(edge, side).value_or(edge.from)) / length;
    if (share > 0 && share < 1) cuts.push_back(share);
  });
  std::ranges::sort(cuts);
  for (size_t i = 1; i < cuts.size(); ++i) {
    const double middle = (cuts[i - 1] + cuts[i]) / 2;
    if (!Encloses(ring, Point{std::lerp(edge.from.x, edge.to.x, middle),
                              std::lerp(edge.from.y, edge.to.y, middle)}))
      return false;
  }
  return true;
}

// As in PostgreSQL, boxes and circles have no tolerance here.
bool HasPoint(const Shape& shape, Point point) {
  const Point first = shape.points.front(), last = shape.points.back();
  if (shape.type == TypeId::kBox)
    return last.x <= point.x && point.x <= first.x && last.y <= point.y && point.y <= first.y;
  if (shape.type == TypeId::kCircle) return Between(first, point) <= shape.number;
  if (shape.type == TypeId::kLine)
    return Near((first.x * point.x) + (first.y * point.y) + shape.number, 0);
  if (shape.type != TypeId::kLseg && !shape.open) return Encloses(shape, point);
  return AnyEdge(shape, [point](const Edge& edge) { return edge.Has(point); });
}

// --- Distances ---

// A point of one shape, and its distance from another shape.
struct Approach {
  void Improve(const Approach& other) {
    if (CompareReals(other.distance, distance) < 0) *this = other;
  }

  Point point = {};
  double distance = kUndefined;
};

Approach Nearest(const Line& on, Point to) {
  const std::optional<Point> foot = Crossing(Line::Through(to, Slope({on.a, on.b}, {})), on);
  return foot ? Approach{*foot, Between(*foot, to)} : Approach();
}

Approach Nearest(const Edge& on, const Line& to) {
  if (const std::optional<Point> point = Crossing(on, to)) return {*point, 0};
  const double first = Nearest(to, on.from).distance, second = Nearest(to, on.to).distance;
  return first < second ? Approach{on.from, first} : Approach{on.to, second};
}

Approach Nearest(const Edge& on, Point to) {
  const Point point = Nearest(on, Line::Through(to, on.normal_slope())).point;
  return {point, Between(point, to)};
}

Approach Nearest(const Edge& on, const Edge& to) {
  if (const std::optional<Point> point = Crossing(on, to)) return {*point, 0};
  Approach best;
  for (const Point end : {to.from, to.to}) best.Improve(Nearest(on, end));
  for (const Point end : {on.from, on.to}) best.Improve({end, Nearest(to, end).distance});
  return best;
}

bool IsFilled(const Shape& shape) {
  return shape.type == TypeId::kBox || shape.type == TypeId::kPolygon;
}
// A point, or a circle, which counts as its center.
bool IsRound(const Shape& shape) {
  return shape.type == TypeId::kPoint || shape.type == TypeId::kCircle;
}

Approach Nearest(const Shape& on, const Shape& to) {
  Approach best;
  if (const Point point = to.points[0]; IsRound(to)) {
    if (IsRound(on)) return {on.points[0], Between(on.points[0], point)};
    if (on.type == TypeId::kLine) return Nearest(on.line(), point);
    if (IsFilled(on) && HasPoint(on, point)) return {point, 0};
    ForEachEdge(on, [&](const Edge& edge) { best.Improve(Nearest(edge, point)); });
    return best;
  }
  if (to.type == TypeId::kLine) return Nearest(EdgeOf(on), to.line());
  if (on.type == TypeId::kBox && Intersect(to, on))
    return {Nearest(EdgeOf(to), Center(on)).point, 0};
  ForEachEdge(on, [&](const Edge& edge) {
    ForEachEdge(to, [&](const Edge& other) { best.Improve(Nearest(edge, other)); });
  });
  return best;
}

// The factor between the coefficients of two parallel lines.
double Proportion(const Line& p, const Line& q) {
  for (const auto part : {&Line::a, &Line::b}) {
    if (Below(0, std::abs(p.*part)) && Below(0, std::abs(q.*part))) return p.*part / q.*part;
  }
  return 1;
}

bool SameLine(const Line& p, const Line& q) {
  const double factor = Proportion(p, q);
  return (Near(p.a, factor * q.a) && Near(p.b, factor * q.b) && Near(p.c, factor * q.c)) ||
         (CompareReals(p.a, q.a) == 0 && CompareReals(p.b, q.b) == 0 &&
          CompareReals(p.c, q.c) == 0);
}

}  // namespace

// std::hypot() rounds differently from PostgreSQL, and between C libraries.
double Between(Point a, Point b) {
  double longer = std::abs(a.x - b.x), shorter = std::abs(a.y - b.y);
  if (longer < shorter || std::isinf(shorter)) std::swap(longer, shorter);
  if (shorter == 0 || std::isinf(longer)) return longer;
  const double ratio = shorter / longer;
  return longer * std::sqrt(1 + (ratio * ratio));
}

Point Center(const Shape& shape) {
  Point sum{-0.0, -0.0};
  for (const Point point : shape.points) sum = {sum.x + point.x, sum.y + point.y};
  const auto count = static_cast<double>(shape.points.size());
  return {sum.x / count, sum.y / count};
}

double Length(const Shape& shape) {
  double sum = 0;
  ForEachEdge(shape, [&sum](const Edge& edge) { sum += Between(edge.from, edge.to); });
  return sum;
}

std::optional<double> Area(const Shape& shape) {
  const auto& points = shape.points;
  if (shape.open) return std::nullopt;
  if (shape.type == TypeId::kCircle) return shape.number * shape.number * M_PI;
  if (shape.type == TypeId::kBox) return (points[0].x - points[1].x) * (points[0].y - points[1].y);
  double twice = 0;
  for (size_t i = 0; i < points.size(); ++i) {
    const Point next = points[(i + 1) % points.size()];
    twice = twice + points[i].x * next.y - points[i].y * next.x;
  }
  return std::abs(twice) / 2;
}

bool Same(const Shape& a, const Shape& b) {
  if (a.type == TypeId::kLine) return SameLine(a.line(), b.line());
  const size_t count = a.points.size();
  if (count != b.points.size() || !Near(Point{a.number, 0}, Point{b.number, 0})) return false;
  const auto matches = [&](size_t start, size_t step) {
    for (size_t i = 0; i < count; ++i) {
      if (!Near(a.points[i], b.points[(start + i * step) % count])) return false;
    }
    return true;
  };
  if (a.type != TypeId::kPolygon) return matches(0, 1);
  // A polygon may start at any vertex, and run in either direction.
  for (size_t start = 0; start < count && !runtime::Interrupted(); ++start) {
    if (matches(start, 1) || matches(start, count - 1)) return true;
  }
  return false;
}

bool Contains(const Shape& outer, const Shape& inner) {
  if (inner.type == TypeId::kPoint || inner.type == TypeId::kLseg)
    return std::ranges::all_of(inner.points, [&](Point point) { return HasPoint(outer, point); });
  if (inner.type == TypeId::kCircle)
    return AtMost(Between(outer.points[0], inner.points[0]), outer.number - inner.number);
  // With the corners of `inner` swapped, the test for an overlap is that for containment.
  const auto [high, low] = inner.bounds();
  return Overlap(outer.bounds(), {low, high}) &&
         (inner.type == TypeId::kBox ||
          !AnyEdge(inner, [&](const Edge& edge) { return !Encloses(outer, edge); }));
}

bool Intersect(const Shape& a, const Shape& b) {
  if (a.type == TypeId::kCircle)
    return AtMost(Between(a.points[0], b.points[0]), a.number + b.number);
  if (a.type == TypeId::kLine) return b.type == a.type ? !Parallel(a, b) : Intersect(b, a);
  if (b.type == TypeId::kLine)
    return AnyEdge(a, [&](const Edge& edge) { return Crossing(edge, b.line()).has_value(); });
  if (!Overlap(a.bounds(), b.bounds())) return false;
  if (a.type == TypeId::kBox || (IsFilled(b) && HasPoint(b, a.points[0])) ||
      (IsFilled(a) && HasPoint(a, b.points[0])))
    return true;
  return AnyEdge(a, [&](const Edge& edge) {
    return AnyEdge(b, [&](const Edge& other) { return Crossing(edge, other).has_value(); });
  });
}

bool Parallel(const Shape& a, const Shape& b) {
  return a.type == TypeId::kLine ? !Crossing(a.line(), b.line())
                                 : Near(EdgeOf(a).slope(), EdgeOf(b).slope());
}

bool Perpendicular(const Shape& a, const Shape& b) {
  if (a.type == TypeId::kLseg) return Near(EdgeOf(a).slope(), EdgeOf(b).normal_slope());
  const Line p = a.line(), q = b.line();
  if (Near(p.a, 0) || Near(q.b, 0)) return Near(p.a, 0) && Near(q.b, 0);
  if (Near(p.b, 0) || Near(q.a, 0)) return Near(p.b, 0) && Near(q.a, 0);
  return Near(p.a * q.a / (p.b * q.b), -1);
}

std::optional<Shape> Intersection(const Shape& a, const Shape& b) {
  if (a.type == TypeId::kBox) {
    if (!Intersect(a, b)) return std::nullopt;
    return Shape{a.type,
                 {Shape::Box(a.points[0], b.points[0]).bounds().low,
                  Shape::Box(a.points[1], b.points[1]).bounds().high}};
  }
  const std::optional<Point> point =
      a.type == TypeId::kLine ? Crossing(a.line(), b.line()) : Crossing(EdgeOf(a), EdgeOf(b));
  if (!point) return std::nullopt;
  return Shape{TypeId::kPoint, {*point}};
}

std::optional<Point> Closest(const Shape& to, const Shape& on) {
  if (on.type == TypeId::kLseg && !IsRound(to)) {
    const double slope =
        to.type == TypeId::kLine ? Slope({-to.line().b, to.line().a}, {}) : EdgeOf(to).slope();
    if (slope == EdgeOf(on).slope()) return std::nullopt;
  }
  const Approach best = Nearest(on, to);
  return std::isnan(best.distance) ? std::nullopt : std::optional(best.point);
}

std::optional<double> Distance(const Shape& a, const Shape& b) {
  if (a.type == b.type) {
    if (a.type == TypeId::kBox) return Between(Center(a), Center(b));
    if ((a.type == TypeId::kLine || a.type == TypeId::kPolygon) && Intersect(a, b)) return 0;
    if (a.type == TypeId::kLine) {
      return std::abs(a.number - (Proportion(a.line(), b.line()) * b.number)) /
             Between(a.points[0], {});
    }
  }
  const auto lacks_edges = [](const Shape& path) { return path.open && path.points.size() == 1; };
  if (lacks_edges(a) || lacks_edges(b)) return a.type == b.type ? std::nullopt : std::optional(0.0);
  const auto radius = [](const Shape& shape) { return IsRound(shape) ? shape.number : 0; };
  const bool from_b =
      !IsRound(b) && (IsRound(a) || a.type == TypeId::kLine || b.type == TypeId::kBox);
  const double gap = (from_b ? Nearest(b, a) : Nearest(a, b)).distance - (radius(a) + radius(b));
  return gap < 0 ? 0 : gap;
}

}  // namespace sql::geometry
