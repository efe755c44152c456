#include "sql/extensions/cube/cube.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/strip.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/plain_values.h"
#include "sql/engine/types/type_record.h"
#include "sql/extensions/cube/extension.h"
#include "sql/extensions/geometry/coordinates.h"

namespace sql::geometry {
namespace {

// The header is the number of dimensions. With this bit, only one corner follows.
constexpr uint32_t kOneCornerBit = 1U << 31;

std::vector<double> ReadCorner(CoordinateReader* in, bool enclosed) {
  std::vector<double> corner;
  if (enclosed) in->Expect('(');
  for (bool more = !in->Sees(')'); more; more = in->Take(',')) {
    corner.push_back(in->Number());
    in->Require(corner.size() <= Cube::kDimensionsMax, Cube::kTooManyDimensions);
  }
  if (enclosed) in->Expect(')');
  return corner;
}

absl::StatusOr<Datum> ParseCube(absl::string_view text) {
  CoordinateReader in("cube", text);
  const bool bracket = in.Take('[');
  const std::vector<double> first = ReadCorner(&in, in.Sees('('));
  const bool has_second = in.Take(',');
  const std::vector<double> second = has_second ? ReadCorner(&in, /*enclosed=*/true) : first;
  in.Require(!bracket || (has_second && in.Take(']')));
  in.Require(first.size() == second.size(), "The corners have different numbers of dimensions.");
  RETURN_IF_ERROR(in.Finish());
  Cube cube;
  for (size_t i = 0; i < first.size(); ++i) cube.sides.push_back({first[i], second[i]});
  return cube.ToDatum();
}

void AppendCube(const Type& /*type*/, const Datum& value, const FormatOptions& options,
                std::string* out) {
  const Cube cube = Cube::Of(value);
  const auto append = [&](const char* opening, double Cube::Side::* corner) {
    out->append(opening);
    for (size_t i = 0; i < cube.size(); ++i) {
      if (i > 0) out->append(", ");
      AppendReal(kDoubleType, cube[i].*corner, options.extra_float_digits, out);
    }
    out->push_back(')');
  };
  append("(", &Cube::Side::first);
  if (!cube.is_point()) append(",(", &Cube::Side::second);
}

absl::StatusOr<Datum> ReceiveCube(const Type& /*type*/, BinaryReader* in) {
  ASSIGN_OR_RETURN(const uint32_t header, BinaryReader(*in).Read<uint32_t>());
  const size_t dimensions = header & ~kOneCornerBit, corners = (header & kOneCornerBit) ? 1 : 2;
  if (dimensions > Cube::kDimensionsMax)
    return SqlError(sqlstate::kLimitExceeded, "a cube has too many dimensions");
  ASSIGN_OR_RETURN(const absl::string_view bytes,
                   in->ReadBytes(sizeof(header) + (corners * dimensions * sizeof(double))));
  return Cube::Of(Datum(std::string(bytes))).ToDatum();
}

// --- Order ---

constexpr uint64_t kSignOfDouble = uint64_t{1} << 63;

// NaN is the highest number here, so that the order is total.
Cube WithSortedSides(const Datum& value) {
  Cube cube = Cube::Of(value);
  for (Cube::Side& side : cube.sides) {
    if (CompareReals(side.first, side.second) > 0) std::swap(side.first, side.second);
  }
  return cube;
}

int CompareCubes(const Type& /*type*/, const Datum& left, const Datum& right) {
  const Cube a = WithSortedSides(left), b = WithSortedSides(right);
  for (const auto corner : {&Cube::Side::first, &Cube::Side::second}) {
    for (size_t i = 0; i < std::max(a.size(), b.size()); ++i) {
      if (const int order = CompareReals(a[i].*corner, b[i].*corner)) return order;
    }
  }
  return ComparePlain(a.size(), b.size());
}

// A corner must sort as if it went on with zeros. So a mark before each coordinate compares the
// rest of the corner with zeros, and the mark '=' ends it.
std::string KeyOfCube(const Type& /*type*/, const Datum& value) {
  const Cube cube = WithSortedSides(value);
  std::string key;
  for (const auto corner : {&Cube::Side::first, &Cube::Side::second}) {
    for (size_t written = 0, next = 0; next < cube.size(); ++next) {
      for (; cube[next].*corner != 0 && written <= next; ++written) {
        key.push_back(cube[next].*corner < 0 ? '<' : '>');
        const double number = cube[written].*corner;
        const auto bits = std::bit_cast<uint64_t>(number);
        AppendBigEndian(number < 0 ? ~bits : bits | kSignOfDouble, &key);
      }
    }
    key.push_back('=');
  }
  key.push_back(static_cast<char>(cube.size()));
  return key;
}

absl::StatusOr<Datum> CubeOfKey(const Type& /*type*/, absl::string_view key) {
  Cube cube;
  cube.sides.resize(key.empty() ? 0 : static_cast<uint8_t>(key.back()));
  for (const auto corner : {&Cube::Side::first, &Cube::Side::second}) {
    for (size_t i = 0; !absl::ConsumePrefix(&key, "="); ++i) {
      if (key.empty() || i == cube.size())
        return absl::DataLossError("the key of a cube is damaged");
      key.remove_prefix(1);
      const uint64_t bits = TakeWord(&key);
      cube.sides[i].*corner =
          std::bit_cast<double>((bits & kSignOfDouble) ? bits ^ kSignOfDouble : ~bits);
    }
  }
  return cube.ToDatum();
}

size_t HashOfCube(const Type& type, const Datum& value) {
  return HashOfText(KeyOfCube(type, value));
}

constexpr TypeRecord kCubeRecord = {.id = TypeId::kCube,
                                    .listing = {"cube", 14'916, 14'917, 0, -1, 'd'},
                                    .extension = "cube",
                                    .text = {ParseWith<ParseCube>, AppendCube},
                                    .binary = {ReceiveCube, SendHeldBytes},
                                    .order = {.compare = CompareCubes,
                                              .hash = HashOfCube,
                                              .key = KeyForm::kOwn,
                                              .to_key = KeyOfCube,
                                              .from_key = CubeOfKey}};

}  // namespace

Cube Cube::Of(const Datum& value) {
  BinaryReader in(value.text());
  const uint32_t header = in.Read<uint32_t>().value_or(0);
  absl::string_view bytes = in.ReadRest();
  Cube cube;
  cube.sides.resize(std::min<size_t>(header & ~kOneCornerBit, kDimensionsMax));
  for (Side& side : cube.sides) side.first = side.second = TakeCoordinate(&bytes);
  if (header & kOneCornerBit) return cube;
  for (Side& side : cube.sides) side.second = TakeCoordinate(&bytes);
  return cube;
}

Datum Cube::ToDatum() const {
  const bool point = is_point();
  std::string bytes;
  AppendBigEndian(static_cast<uint32_t>(size()) | (point ? kOneCornerBit : 0), &bytes);
  for (const Side side : sides) AppendCoordinate(side.first, &bytes);
  if (!point) {
    for (const Side side : sides) AppendCoordinate(side.second, &bytes);
  }
  return Datum(std::move(bytes));
}

bool Cube::is_point() const {
  return std::ranges::all_of(sides,
                             [](Side side) { return CompareReals(side.first, side.second) == 0; });
}

}  // namespace sql::geometry

namespace sql {

absl::Span<const TypeRecord> CubeTypes() { return {&geometry::kCubeRecord, 1}; }

}  // namespace sql
