#include "sql/extensions/geometry/shape.h"

#include <algorithm>
#include <limits>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/types/plain_values.h"
#include "sql/engine/types/type_record.h"
#include "sql/engine/types/value_limit.h"
#include "sql/extensions/geometry/coordinates.h"
#include "sql/extensions/geometry/extension.h"

namespace sql::geometry {
namespace {

using enum TypeId;

bool HasPointCount(TypeId type) { return type == kPath || type == kPolygon; }
bool HasThirdNumber(TypeId type) { return type == kLine || type == kCircle; }
size_t HeaderBytes(TypeId type) { return (type == kPath ? 1 : 0) + (HasPointCount(type) ? 4 : 0); }

// Checks a shape that a client has sent. `state` is that of the errors.
absl::StatusOr<Datum> AcceptShape(const Shape& shape, const char* state) {
  if (shape.type == kBox) return Shape::Box(shape.points[0], shape.points[1]).ToDatum();
  if (shape.type == kLine && Near(shape.points[0], {0, 0}))
    return SqlError(state, "invalid line specification: A and B cannot both be zero");
  return shape.ToDatum();
}

Point ReadPoint(CoordinateReader* in) {
  const bool enclosed = in->Take('(');
  const double x = in->Number();
  in->Expect(',');
  const double y = in->Number();
  if (enclosed) in->Expect(')');
  return {x, y};
}

// Takes a parenthesis that encloses the whole value, and leaves one that opens the first point.
bool TakeOuterParenthesis(CoordinateReader* in, bool may_be_alone) {
  if (!in->Sees('(')) return false;
  const size_t next = absl::StripLeadingAsciiWhitespace(in->rest().substr(1)).find('(');
  return (next == 0 || (may_be_alone && next == absl::string_view::npos)) && in->Take('(');
}

absl::Status ReadPoints(CoordinateReader* in, Shape* shape) {
  const bool bracket = shape->type != kBox && shape->type != kPolygon && in->Take('[');
  const bool enclosed = bracket || TakeOuterParenthesis(in, /*may_be_alone=*/true);
  shape->open = bracket && shape->type == kPath;
  for (bool more = true; more;) {
    RETURN_IF_ERROR(runtime::CheckInterrupt());
    RETURN_IF_ERROR(CheckValueBytes(shape->points.size() * sizeof(Point)));
    shape->points.push_back(ReadPoint(in));
    more = in->Take(',');
    if (!HasPointCount(shape->type)) more = shape->points.size() < 2;
  }
  in->Require(!enclosed || in->Take(')') || (bracket && in->Take(']')));
  return absl::OkStatus();
}

absl::StatusOr<Datum> ParseShape(const Type& type, absl::string_view text,
                                 const FormatOptions& /*options*/) {
  CoordinateReader in(ShortTypeName(type.id), text);
  Shape shape{type.id};
  if (type.id == kPoint) {
    shape.points = {ReadPoint(&in)};
  } else if (type.id == kCircle) {
    const bool enclosed = in.Take('<') || TakeOuterParenthesis(&in, /*may_be_alone=*/false);
    shape.points = {ReadPoint(&in)};
    in.Take(',');
    shape.number = in.Number();
    in.Require(!(shape.number < 0) && (!enclosed || in.Take('>') || in.Take(')')));
  } else if (type.id == kLine && in.Take('{')) {
    in.Require(!in.Sees('('));
    shape.points = {ReadPoint(&in)};
    in.Expect(',');
    shape.number = in.Number();
    in.Expect('}');
  } else {
    RETURN_IF_ERROR(ReadPoints(&in, &shape));
  }
  RETURN_IF_ERROR(in.Finish());
  if (type.id == kLine && shape.points.size() == 2) {
    ASSIGN_OR_RETURN(shape,
                     Shape::LineThrough(shape.points[0], shape.points[1], sqlstate::kInvalidText));
  }
  return AcceptShape(shape, sqlstate::kInvalidText);
}

absl::string_view BracketsOf(const Shape& shape) {
  if (shape.type == kLseg || shape.open) return "[]";
  if (HasThirdNumber(shape.type)) return shape.type == kLine ? "{}" : "<>";
  return HasPointCount(shape.type) ? "()" : "";
}

void AppendShape(const Type& type, const Datum& value, const FormatOptions& options,
                 std::string* out) {
  const Shape shape = Shape::Of(type.id, value);
  const auto append = [&](const char* before, double number) {
    AppendReal(kDoubleType, number, options.extra_float_digits, &out->append(before));
  };
  const absl::string_view brackets = BracketsOf(shape);
  if (!brackets.empty()) out->push_back(brackets.front());
  for (const char* before = type.id == kLine ? "" : "("; const Point point : shape.points) {
    append(std::exchange(before, ",("), point.x);
    append(",", point.y);
    if (type.id != kLine) out->push_back(')');
  }
  if (HasThirdNumber(type.id)) append(",", shape.number);
  if (!brackets.empty()) out->push_back(brackets.back());
}

absl::StatusOr<Datum> ReceiveShape(const Type& type, BinaryReader* in) {
  auto size = static_cast<size_t>(LengthOf(type));
  if (HasPointCount(type.id)) {
    BinaryReader header = *in;
    RETURN_IF_ERROR(header.ReadBytes(type.id == kPath ? 1 : 0).status());
    ASSIGN_OR_RETURN(const int32_t count, header.Read<int32_t>());
    if (count <= 0) return InvalidBinary("a path or a polygon needs at least one point");
    size = HeaderBytes(type.id) + (static_cast<size_t>(count) * sizeof(Point));
  }
  ASSIGN_OR_RETURN(const absl::string_view bytes, in->ReadBytes(size));
  const Shape shape = Shape::Of(type.id, Datum(std::string(bytes)));
  if (type.id == kCircle && shape.number < 0)
    return InvalidBinary("the radius of a circle cannot be negative");
  return AcceptShape(shape, sqlstate::kInvalidBinary);
}

constexpr TypeRecord ShapeRecord(TypeId id, TypeListing listing, TypeId part = kUnknown) {
  listing.alignment = 'd';
  listing.category = TypeCategory::kGeometric;
  listing.delimiter = id == kBox ? ';' : ',';
  listing.part = part;
  return {.id = id,
          .listing = listing,
          .text = {ParseShape, AppendShape},
          .binary = {ReceiveShape, SendHeldBytes},
          .order = kHiddenByteOrder};
}

constexpr TypeRecord kShapeRecords[] = {
    ShapeRecord(kPoint, {"point", 600, 1017, 117, 16}, kDouble),
    ShapeRecord(kLseg, {"lseg", 601, 1018, 119, 32}, kPoint),
    ShapeRecord(kPath, {"path", 602, 1019, 121}),
    ShapeRecord(kBox, {"box", 603, 1020, 123, 32}, kPoint),
    ShapeRecord(kPolygon, {"polygon", 604, 1027, 347}),
    ShapeRecord(kLine, {"line", 628, 629, 1490, 24}, kDouble),
    ShapeRecord(kCircle, {"circle", 718, 719, 1450, 24}),
};

}  // namespace

bool Near(Point a, Point b) {
  return (Near(a.x, b.x) && Near(a.y, b.y)) ||
         (CompareReals(a.x, b.x) == 0 && CompareReals(a.y, b.y) == 0);
}

double Slope(Point a, Point b) {
  if (Near(a.x, b.x)) return std::numeric_limits<double>::infinity();
  return Near(a.y, b.y) ? 0 : (a.y - b.y) / (a.x - b.x);
}

Line Line::Through(Point point, double slope) {
  if (std::isinf(slope)) return {-1, 0, point.x};
  if (slope == 0) return {0, -1, point.y};
  return {slope, -1, point.y - (slope * point.x) + 0.0};  // Adding 0 turns -0 into 0.
}

Shape Shape::Of(TypeId type, const Datum& value) {
  absl::string_view bytes = value.text();
  Shape shape{.type = type, .open = type == kPath && value.text()[0] == 0};
  bytes.remove_prefix(std::min(bytes.size(), HeaderBytes(type)));
  const size_t least = type == kBox || type == kLseg ? 2 : 1;
  shape.points.resize(std::max(least, bytes.size() / sizeof(Point)));
  for (Point& point : shape.points) point = {TakeCoordinate(&bytes), TakeCoordinate(&bytes)};
  shape.number = TakeCoordinate(&bytes);
  return shape;
}

Shape Shape::Box(Point a, Point b) {
  if (CompareReals(a.x, b.x) < 0) std::swap(a.x, b.x);
  if (CompareReals(a.y, b.y) < 0) std::swap(a.y, b.y);
  return {kBox, {a, b}};
}

absl::StatusOr<Shape> Shape::LineThrough(Point a, Point b, const char* state) {
  if (Near(a, b)) return SqlError(state, "invalid line specification: must be two distinct points");
  const Line made = Line::Through(a, Slope(a, b));
  return Shape{kLine, {Point{made.a, made.b}}, made.c};
}

Datum Shape::ToDatum() const {
  std::string bytes;
  if (type == kPath) bytes.push_back(open ? 0 : 1);
  if (HasPointCount(type)) AppendBigEndian(static_cast<int32_t>(points.size()), &bytes);
  for (const Point point : points) {
    AppendCoordinate(point.x, &bytes);
    AppendCoordinate(point.y, &bytes);
  }
  if (HasThirdNumber(type)) AppendCoordinate(number, &bytes);
  return Datum(std::move(bytes));
}

Bounds Shape::bounds() const {
  const Point first = points[0];
  if (type == kBox) return {first, points[1]};
  if (type == kCircle)
    return {{first.x + number, first.y + number}, {first.x - number, first.y - number}};
  Bounds all{first, first};
  for (const Point point : points) {
    for (const auto axis : {&Point::x, &Point::y}) {
      if (CompareReals(point.*axis, all.high.*axis) > 0) all.high.*axis = point.*axis;
      if (CompareReals(point.*axis, all.low.*axis) < 0) all.low.*axis = point.*axis;
    }
  }
  return all;
}

Datum PartOfShape(const Datum& shape, TypeId part, int64_t index) {
  const int64_t size = LengthOf({part});
  if (index < 0 || index >= std::ssize(shape.text()) / size) return {};
  absl::string_view bytes = absl::string_view(shape.text()).substr(index * size, size);
  return part == kDouble ? Datum(TakeCoordinate(&bytes)) : Datum(std::string(bytes));
}

absl::StatusOr<Datum> ShapeWithPart(const Datum& shape, int64_t index, const Datum& part) {
  std::string bytes;
  if (part.kind() == Datum::Kind::kText) {
    bytes = part.text();
  } else {
    AppendCoordinate(part.real(), &bytes);
  }
  if (index < 0 || index * std::ssize(bytes) >= std::ssize(shape.text()))
    return SqlError(sqlstate::kArraySubscriptError, "array subscript out of range");
  return Datum(std::string(shape.text()).replace(index * bytes.size(), bytes.size(), bytes));
}

}  // namespace sql::geometry

namespace sql {

absl::Span<const TypeRecord> ShapeTypes() { return geometry::kShapeRecords; }

}  // namespace sql
