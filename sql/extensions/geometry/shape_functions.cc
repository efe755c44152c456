// The operators, functions and casts of the geometric types.
#include <algorithm>
#include <cmath>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/expression/arithmetic.h"
#include "sql/engine/expression/casts/casts.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/terms/term_query.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/value_limit.h"
#include "sql/extensions/geometry/extension.h"
#include "sql/extensions/geometry/plane.h"
#include "sql/extensions/geometry/radii.h"

namespace sql::geometry {
namespace {

// --- Calls ---

absl::StatusOr<Datum> Returned(const Shape& shape) { return shape.ToDatum(); }
absl::StatusOr<Datum> Returned(Point point) { return Shape{TypeId::kPoint, {point}}.ToDatum(); }
template <typename T>
absl::StatusOr<Datum> Returned(const T& value) {
  return Datum(value);
}
template <typename T>
absl::StatusOr<Datum> Returned(const std::optional<T>& value) {
  return value ? Returned(*value) : Datum();
}
absl::StatusOr<Datum> Returned(const absl::StatusOr<Shape>& shape) {
  return shape.ok() ? Returned(*shape) : shape.status();
}

absl::Status Deliver(absl::StatusOr<Datum> value, Datum* result) {
  RETURN_IF_ERROR(runtime::CheckInterrupt());
  ASSIGN_OR_RETURN(*result, std::move(value));
  return absl::OkStatus();
}

// Makes a body of a function of one or two shapes. That may take its Function first.
template <auto kFunction>
absl::Status OnShapes(const Function& self, Arguments arguments, const Evaluation& /*in*/,
                      Datum* result) {
  const auto shape = [&](size_t i) { return Shape::Of(self.arguments[i].id, arguments[i]); };
  using Callee = decltype(kFunction);
  if constexpr (std::is_invocable_v<Callee, Shape>) {
    return Deliver(Returned(kFunction(shape(0))), result);
  } else if constexpr (std::is_invocable_v<Callee, Shape, Shape>) {
    return Deliver(Returned(kFunction(shape(0), shape(1))), result);
  } else {
    return Deliver(Returned(kFunction(self, shape(0), shape(1))), result);
  }
}

// --- Arithmetic ---

// Computes with points as complex numbers, and keeps the first error.
class ComplexArithmetic {
 public:
  Point Apply(char operation, Point a, Point b) {
    if (operation == '+') return {Sum(a.x, b.x), Sum(a.y, b.y)};
    if (operation == '-') return {Sum(a.x, -b.x), Sum(a.y, -b.y)};
    if (operation == '*')
      return {Sum(Times(a.x, b.x), -Times(a.y, b.y)), Sum(Times(a.x, b.y), Times(a.y, b.x))};
    const double norm = Sum(Times(b.x, b.x), Times(b.y, b.y));
    const Point product = Apply('*', a, {b.x, -b.y});
    return {Over(product.x, norm), Over(product.y, norm)};
  }

  double Times(double a, double b) { return Checked(a * b, a, b, a == 0 || b == 0); }
  double Over(double a, double b) {
    if (b != 0) return Checked(a / b, a, b, a == 0 || std::isinf(b));
    if (!std::isnan(a)) status_.Update(DivisionByZero());
    return a;
  }
  const absl::Status& status() const { return status_; }

 private:
  double Sum(double a, double b) { return Checked(a + b, a, b, /*may_be_zero=*/true); }
  double Checked(double result, double a, double b, bool may_be_zero) {
    status_.Update(CheckReal<double>(result, std::isinf(a) || std::isinf(b), may_be_zero).status());
    return result;
  }

  absl::Status status_;
};

absl::StatusOr<Shape> Transformed(const Function& self, Shape shape, const Shape& by) {
  const char operation = self.name[0];
  ComplexArithmetic compute;
  for (Point& point : shape.points) {
    point = compute.Apply(operation, point, by.points[0]);
    RETURN_IF_ERROR(compute.status());
  }
  if (operation == '+' || operation == '-') return shape;
  if (shape.type == TypeId::kBox) return Shape::Box(shape.points[0], shape.points[1]);
  if (shape.type != TypeId::kCircle) return shape;
  const double scale = Between(by.points[0], {});
  shape.number =
      operation == '*' ? compute.Times(shape.number, scale) : compute.Over(shape.number, scale);
  RETURN_IF_ERROR(compute.status());
  return shape;
}

absl::StatusOr<Datum> JoinedPaths(const Datum& first, const Datum& second) {
  RETURN_IF_ERROR(CheckValueBytes(first.text().size() + second.text().size()));
  Shape path = Shape::Of(TypeId::kPath, first);
  const Shape rest = Shape::Of(TypeId::kPath, second);
  if (!path.open || !rest.open) return Datum();
  path.points.insert(path.points.end(), rest.points.begin(), rest.points.end());
  return path.ToDatum();
}

// --- Measures and tests ---

int64_t PointCount(const Shape& shape) { return std::ssize(shape.points); }
double Width(const Shape& box) { return box.points[0].x - box.points[1].x; }
double Height(const Shape& box) { return box.points[0].y - box.points[1].y; }
double Radius(const Shape& circle) { return circle.number; }
double Diameter(const Shape& circle) { return 2 * circle.number; }
double SlopeOfPoints(const Shape& a, const Shape& b) { return Slope(a.points[0], b.points[0]); }
bool IsOpen(const Shape& path) { return path.open; }
bool IsClosed(const Shape& path) { return !path.open; }
bool IsWithin(const Shape& inner, const Shape& outer) { return Contains(outer, inner); }
bool Differ(const Shape& a, const Shape& b) { return !Same(a, b); }

// The coordinate kFixed is the same in the whole line or segment.
template <double Point::* kFixed, double Line::* kAbsent>
bool IsLevel(const Shape& shape) {
  if (shape.type == TypeId::kLine) return Near(shape.line().*kAbsent, 0);
  return Near(shape.points[0].*kFixed, shape.points[1].*kFixed);
}
template <double Point::* kFixed>
bool AreLevel(const Shape& a, const Shape& b) {
  return Near(a.points[0].*kFixed, b.points[0].*kFixed);
}

// These operators compare one measure, with a tolerance. That is neither an order nor an
// equivalence, so their records have no Comparison, and no plan hashes or sorts by them.
bool CompareSizes(const Function& self, const Shape& a, const Shape& b) {
  const auto size_of = [](const Shape& shape) {
    if (shape.type == TypeId::kPath) return static_cast<double>(shape.points.size());
    return shape.type == TypeId::kLseg ? Length(shape) : *Area(shape);
  };
  const double left = size_of(a), right = size_of(b);
  if (std::isunordered(left, right)) return false;
  return absl::StrContains(self.name, Near(left, right) ? '=' : left < right ? '<' : '>');
}

// In the operator's name, | and ^ mean the vertical axis, and & means "does not extend beyond".
bool ComparePositions(const Function& self, const Shape& a, const Shape& b) {
  const auto has = [&self](char mark) { return absl::StrContains(self.name, mark); };
  const auto axis = has('|') || has('^') ? &Point::y : &Point::x;
  const Bounds lower = (has('<') ? a : b).bounds(), upper = (has('<') ? b : a).bounds();
  const double first = (has('&') && has('>') ? lower.low : lower.high).*axis;
  const double second = (has('&') && has('<') ? upper.high : upper.low).*axis;
  const bool may_touch = has('&') || (has('^') && a.type == TypeId::kBox);
  if (a.type == TypeId::kPolygon) return may_touch ? first <= second : first < second;
  return may_touch ? AtMost(first, second) : Below(first, second);
}

// --- Constructors and conversions ---

absl::StatusOr<Datum> MakePoint(double x, double y) { return Returned(Point{x, y}); }

Datum MakeCircle(const Datum& center, double radius) {
  return Shape{TypeId::kCircle, Shape::Of(TypeId::kPoint, center).points, radius}.ToDatum();
}

absl::StatusOr<Shape> OfTwoPoints(const Function& self, const Shape& a, const Shape& b) {
  if (self.result.id == TypeId::kBox) return Shape::Box(a.points[0], b.points[0]);
  if (self.result.id == TypeId::kLseg) return Shape{TypeId::kLseg, {a.points[0], b.points[0]}};
  return Shape::LineThrough(a.points[0], b.points[0], sqlstate::kInvalidParameter);
}

// The box of a circle lies inside it.
Shape ToBox(Shape shape) {
  shape.number /= M_SQRT2;
  const auto [high, low] = shape.bounds();
  return {TypeId::kBox, {high, low}};
}

Shape BoxAround(const Shape& a, const Shape& b) {
  return ToBox({TypeId::kPolygon, {a.points[0], a.points[1], b.points[0], b.points[1]}});
}

Shape Diagonal(const Shape& box) { return {TypeId::kLseg, box.points}; }

template <bool kIsOpen>
Shape ToPath(Shape shape) {
  return {.type = TypeId::kPath, .points = std::move(shape.points), .open = kIsOpen};
}

Shape ToCircle(Shape shape) {
  const Point center = Center(shape);
  if (shape.type == TypeId::kBox) shape.points.pop_back();
  double sum = 0;
  for (const Point point : shape.points) sum += Between(point, center);
  return {TypeId::kCircle, {center}, sum / static_cast<double>(shape.points.size())};
}

// The vertices go clockwise from the leftmost point of the circle.
absl::StatusOr<Shape> Inscribed(int64_t count, const Shape& circle) {
  if (Near(circle.number, 0)) {
    return SqlError(sqlstate::kFeatureNotSupported,
                    "cannot convert circle with radius zero to polygon");
  }
  if (count < 2) return SqlError(sqlstate::kInvalidParameter, "must request at least 2 points");
  RETURN_IF_ERROR(CheckValueBytes(count * sizeof(Point)));
  Shape polygon{TypeId::kPolygon};
  for (int i = 0; i < count; ++i) {
    RETURN_IF_ERROR(runtime::CheckInterrupt());
    const double angle = 2 * M_PI / static_cast<double>(count) * i;
    polygon.points.push_back({circle.points[0].x - (circle.number * std::cos(angle)),
                              circle.points[0].y + (circle.number * std::sin(angle))});
  }
  return polygon;
}

absl::StatusOr<Datum> MakePolygon(int64_t count, const Datum& circle) {
  return Returned(Inscribed(count, Shape::Of(TypeId::kCircle, circle)));
}

absl::StatusOr<Shape> ToPolygon(Shape shape) {
  if (shape.type == TypeId::kCircle) return Inscribed(12, shape);
  if (shape.open)
    return SqlError(sqlstate::kInvalidParameter, "open path cannot be converted to polygon");
  if (shape.type == TypeId::kBox) {
    const auto [high, low] = shape.bounds();
    shape.points = {low, {low.x, high.y}, high, {high.x, low.y}};
  }
  return Shape{TypeId::kPolygon, std::move(shape.points)};
}

// --- Searches by distance ---

// As in PostgreSQL, only a point is a target.
std::optional<Vicinity> ShapesAround(const Type& type, const Datum& target, size_t round) {
  const std::optional<double> radius = RadiusOfRound(round);
  if (!radius || type.id != TypeId::kPoint) return std::nullopt;
  const auto [x, y] = Shape::Of(type.id, target).points[0];
  const Point low{Beyond(x, -*radius), Beyond(y, -*radius)};
  const Point high{Beyond(x, *radius), Beyond(y, *radius)};
  return Vicinity{*radius, Type{TypeId::kBox}, Shape::Box(low, high).ToDatum()};
}
constexpr IndexSupport kShapeDistanceSupport{.around = ShapesAround};

// --- Tables ---

// Each of the names takes each of the lists of arguments.
struct Family {
  const char* names;
  const char* arguments;
  const char* result;  // Null means the type of the first argument.
  PlainBody body;
  const IndexSupport* index = nullptr;
};

constexpr Family kShapeFamilies[] = {
    {"+ - * /", "point,point box,point path,point circle,point", nullptr, OnShapes<Transformed>},
    {"+", "path,path", "path", Wrap<JoinedPaths>},
    {"@-@ length", "lseg path", "float8", OnShapes<Length>},
    {"@@", "box lseg polygon circle", "point", OnShapes<Center>},
    {"center", "box circle", "point", OnShapes<Center>},
    {"# npoints", "path polygon", "int4", OnShapes<PointCount>},
    {"#", "lseg,lseg line,line", "point", OnShapes<Intersection>},
    {"#", "box,box", "box", OnShapes<Intersection>},
    {"##", "point,box point,lseg point,line lseg,box lseg,lseg line,lseg", "point",
     OnShapes<Closest>},
    {"<->",
     "point,point point,lseg point,box point,line point,circle point,path point,polygon "
     "lseg,point lseg,lseg lseg,box lseg,line box,point box,lseg box,box line,point line,lseg "
     "line,line circle,point circle,circle circle,polygon path,point path,path polygon,point "
     "polygon,circle polygon,polygon",
     "float8", OnShapes<Distance>, &kShapeDistanceSupport},
    {"@>", "box,point box,box polygon,point polygon,polygon circle,point circle,circle", "bool",
     OnShapes<Contains>, &kOverlapSupport},
    {"<@", "point,box box,box point,polygon polygon,polygon point,circle circle,circle", "bool",
     OnShapes<IsWithin>, &kOverlapSupport},
    {"@>", "path,point", "bool", OnShapes<Contains>},
    {"<@", "point,lseg point,line point,path lseg,box lseg,line", "bool", OnShapes<IsWithin>},
    {"&&", "box,box polygon,polygon circle,circle", "bool", OnShapes<Intersect>, &kOverlapSupport},
    {"?#", "box,box lseg,box lseg,lseg lseg,line line,box line,line path,path", "bool",
     OnShapes<Intersect>},
    {"~=", "point,point box,box polygon,polygon circle,circle", "bool", OnShapes<Same>,
     &kOverlapSupport},
    {"<< >> <<| |>> &< &> &<| |&>", "box,box polygon,polygon circle,circle", "bool",
     OnShapes<ComparePositions>},
    {"<< >> <<| |>>", "point,point", "bool", OnShapes<ComparePositions>},
    {"<^ >^", "point,point box,box", "bool", OnShapes<ComparePositions>},
    {"?- ishorizontal", "line lseg", "bool", OnShapes<IsLevel<&Point::y, &Line::a>>},
    {"?| isvertical", "line lseg", "bool", OnShapes<IsLevel<&Point::x, &Line::b>>},
    {"?- ishorizontal", "point,point", "bool", OnShapes<AreLevel<&Point::y>>},
    {"?| isvertical", "point,point", "bool", OnShapes<AreLevel<&Point::x>>},
    {"?-| isperp", "line,line lseg,lseg", "bool", OnShapes<Perpendicular>},
    {"?|| isparallel", "line,line lseg,lseg", "bool", OnShapes<Parallel>},
    {"< <= > >=", "box,box circle,circle path,path lseg,lseg", "bool", OnShapes<CompareSizes>},
    {"=", "box,box circle,circle path,path", "bool", OnShapes<CompareSizes>},
    {"<>", "circle,circle", "bool", OnShapes<CompareSizes>},
    {"=", "line,line lseg,lseg", "bool", OnShapes<Same>},
    {"<>", "point,point lseg,lseg", "bool", OnShapes<Differ>},
    // Schemas build an = for points from this function.
    {"point_eq", "point,point", "bool", OnShapes<Same>},
    {"area", "box circle path", "float8", OnShapes<Area>},
    {"width", "box", "float8", OnShapes<Width>},
    {"height", "box", "float8", OnShapes<Height>},
    {"diagonal", "box", "lseg", OnShapes<Diagonal>},
    {"bound_box", "box,box", "box", OnShapes<BoxAround>},
    {"radius", "circle", "float8", OnShapes<Radius>},
    {"diameter", "circle", "float8", OnShapes<Diameter>},
    {"isopen", "path", "bool", OnShapes<IsOpen>},
    {"isclosed", "path", "bool", OnShapes<IsClosed>},
    {"popen", "path", "path", OnShapes<ToPath<true>>},
    {"pclose", "path", "path", OnShapes<ToPath<false>>},
    {"slope", "point,point", "float8", OnShapes<SlopeOfPoints>},
    {"point", "float8,float8", "point", Wrap<MakePoint>},
    {"box", "point,point", "box", OnShapes<OfTwoPoints>},
    {"lseg", "point,point", "lseg", OnShapes<OfTwoPoints>},
    {"line", "point,point", "line", OnShapes<OfTwoPoints>},
    {"circle", "point,float8", "circle", Wrap<MakeCircle>},
    {"polygon", "int4,circle", "polygon", Wrap<MakePolygon>},
};

// These are functions too.
constexpr CastEntry kShapeCasts[] = {
    {"point(lseg) point", OnShapes<Center>, CastContext::kExplicit},
    {"point(box) point", OnShapes<Center>, CastContext::kExplicit},
    {"point(polygon) point", OnShapes<Center>, CastContext::kExplicit},
    {"point(circle) point", OnShapes<Center>, CastContext::kExplicit},
    {"lseg(box) lseg", OnShapes<Diagonal>, CastContext::kExplicit},
    {"box(point) box", OnShapes<ToBox>, CastContext::kAssignment},
    {"box(polygon) box", OnShapes<ToBox>, CastContext::kExplicit},
    {"box(circle) box", OnShapes<ToBox>, CastContext::kExplicit},
    {"path(polygon) path", OnShapes<ToPath<false>>, CastContext::kAssignment},
    {"polygon(path) polygon", OnShapes<ToPolygon>, CastContext::kAssignment},
    {"polygon(box) polygon", OnShapes<ToPolygon>, CastContext::kAssignment},
    {"polygon(circle) polygon", OnShapes<ToPolygon>, CastContext::kExplicit},
    {"circle(box) circle", OnShapes<ToCircle>, CastContext::kExplicit},
    {"circle(polygon) circle", OnShapes<ToCircle>, CastContext::kExplicit},
};

struct ShapeTable {
  ShapeTable() {
    for (const Family& family : kShapeFamilies) {
      for (const absl::string_view name : absl::StrSplit(family.names, ' ')) {
        for (const absl::string_view list : absl::StrSplit(family.arguments, ' ')) {
          signatures.push_back(
              absl::StrCat(name, "(", absl::StrReplaceAll(list, {{",", ", "}}), ") ",
                           family.result ? family.result : list.substr(0, list.find(','))));
          entries.push_back(
              {.signature = signatures.back().c_str(), .body = family.body, .index = family.index});
        }
      }
    }
    for (const CastEntry& cast : kShapeCasts) entries.push_back({cast.signature, cast.evaluate});
  }

  std::deque<std::string> signatures;
  std::vector<FunctionEntry> entries;
};

}  // namespace
}  // namespace sql::geometry

namespace sql {

FunctionEntries ShapeFunctions() {
  static const auto* const table = new geometry::ShapeTable;
  return table->entries;
}
absl::Span<const CastEntry> ShapeCasts() { return geometry::kShapeCasts; }

}  // namespace sql
