// Casts between numbers, oids and booleans.
#include <cmath>
#include <cstdint>
#include <limits>

#include "absl/strings/str_cat.h"
#include "sql/engine/expression/batches/function_loop.h"
#include "sql/engine/expression/batches/number_loops.h"
#include "sql/engine/expression/casts/casts.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/numbers/decimal.h"

namespace sql {
namespace {

using enum CastContext;

// The range of an integer type.
struct Range {
  int64_t low;
  int64_t high;
};
Range RangeOf(TypeId type) {
  switch (type) {
    case TypeId::kSmallint:
      return {std::numeric_limits<int16_t>::min(), std::numeric_limits<int16_t>::max()};
    case TypeId::kInteger:
      return {std::numeric_limits<int32_t>::min(), std::numeric_limits<int32_t>::max()};
    default:
      return {std::numeric_limits<int64_t>::min(), std::numeric_limits<int64_t>::max()};
  }
}

absl::Status OutOfRange(const Type& type) {
  return SqlError(sqlstate::kNumberOutOfRange, absl::StrCat(TypeName(type), " out of range"));
}

absl::StatusOr<int64_t> Narrow(const Function& self, int64_t value) {
  const Range range = RangeOf(self.result.id);
  if (value < range.low || value > range.high) return OutOfRange(self.result);
  return value;
}

absl::StatusOr<int64_t> RealToInteger(const Function& self, double value) {
  const Range range = RangeOf(self.result.id);
  const double rounded = std::nearbyint(value);  // Rounds halves to even.
  // Compare with the maximum plus one, because a double cannot represent the largest bigint.
  const double end = static_cast<double>(range.high / 2 + 1) * 2;
  if (!(rounded >= static_cast<double>(range.low) && rounded < end)) return OutOfRange(self.result);
  return static_cast<int64_t>(rounded);
}

absl::StatusOr<int64_t> DecimalToInteger(const Function& self, const Decimal& value) {
  return value.ToInteger(self.result.id);
}

double IntegerToDouble(int64_t value) { return static_cast<double>(value); }
double IntegerToReal(int64_t value) { return static_cast<float>(value); }
Decimal IntegerToDecimal(int64_t value) { return Decimal(value); }

absl::StatusOr<double> DoubleToReal(double value) {
  const float narrowed = static_cast<float>(value);
  if (std::isinf(narrowed) && !std::isinf(value)) {
    return SqlError(sqlstate::kNumberOutOfRange, "value out of range: overflow");
  }
  if (narrowed == 0 && value != 0) {
    return SqlError(sqlstate::kNumberOutOfRange, "value out of range: underflow");
  }
  return narrowed;
}

Decimal DoubleToDecimal(double value) { return Decimal::FromDouble(value, 15); }
Decimal RealToDecimal(double value) { return Decimal::FromDouble(value, 6); }

absl::StatusOr<double> DecimalToDouble(const Decimal& value) {
  const double number = value.ToDouble();
  if (!std::isinf(number) || !value.is_number()) return number;
  return SqlError(
      sqlstate::kNumberOutOfRange,
      absl::StrCat("\"", value.ToText(), "\" is out of range for type double precision"));
}
absl::StatusOr<double> DecimalToReal(const Decimal& value) {
  const float narrowed = static_cast<float>(value.ToDouble());
  if (std::isinf(narrowed) && value.is_number()) {
    return SqlError(sqlstate::kNumberOutOfRange,
                    absl::StrCat("\"", value.ToText(), "\" is out of range for type real"));
  }
  return narrowed;
}

int64_t BooleanToInteger(bool value) { return value ? 1 : 0; }
bool IntegerToBoolean(int64_t value) { return value != 0; }

// An oid is unsigned. Casts to and from integer reinterpret the 32 bits.
int64_t IntegerToOid(int64_t value) { return static_cast<uint32_t>(value); }
int64_t OidToInteger(int64_t value) { return static_cast<int32_t>(value); }
absl::StatusOr<int64_t> BigintToOid(int64_t value) {
  if (value < 0 || value > std::numeric_limits<uint32_t>::max()) {
    return SqlError(sqlstate::kNumberOutOfRange, "OID out of range");
  }
  return value;
}

constexpr CastEntry kNumberCasts[] = {
    {"int2(int4) int2", Wrap<Narrow>, kAssignment},
    {"int2(int8) int2", Wrap<Narrow>, kAssignment},
    {"int4(int8) int4", Wrap<Narrow>, kAssignment},
    {"int2(float4) int2", Wrap<RealToInteger>, kAssignment},
    {"int4(float4) int4", Wrap<RealToInteger>, kAssignment},
    {"int8(float4) int8", Wrap<RealToInteger>, kAssignment},
    {"int2(float8) int2", Wrap<RealToInteger>, kAssignment},
    {"int4(float8) int4", Wrap<RealToInteger>, kAssignment},
    {"int8(float8) int8", Wrap<RealToInteger>, kAssignment},
    {"int2(numeric) int2", Wrap<DecimalToInteger>, kAssignment},
    {"int4(numeric) int4", Wrap<DecimalToInteger>, kAssignment},
    {"int8(numeric) int8", Wrap<DecimalToInteger>, kAssignment},

    {"float4(int2) float4", Wrap<IntegerToReal>},
    {"float4(int4) float4", Wrap<IntegerToReal>},
    {"float4(int8) float4", Wrap<IntegerToReal>},
    {"float4(float8) float4", Wrap<DoubleToReal>, kAssignment},
    {"float4(numeric) float4", Wrap<DecimalToReal>},
    {"float8(int2) float8", Wrap<IntegerToDouble>},
    {"float8(int4) float8", Wrap<IntegerToDouble>},
    {"float8(int8) float8", Wrap<IntegerToDouble>},
    {"float8(numeric) float8", Wrap<DecimalToDouble>},

    {"numeric(int2) numeric", Wrap<IntegerToDecimal>},
    {"numeric(int4) numeric", Wrap<IntegerToDecimal>},
    {"numeric(int8) numeric", Wrap<IntegerToDecimal>},
    {"numeric(float4) numeric", Wrap<RealToDecimal>, kAssignment},
    {"numeric(float8) numeric", Wrap<DoubleToDecimal>, kAssignment},

    {"int4(bool) int4", Wrap<BooleanToInteger>, kExplicit},
    {"bool(int4) bool", Wrap<IntegerToBoolean>, kExplicit},

    {"oid(int2) oid", Wrap<IntegerToOid>},
    {"oid(int4) oid", Wrap<IntegerToOid>},
    {"oid(int8) oid", Wrap<BigintToOid>},
    {"regclass(int2) regclass", Wrap<IntegerToOid>},
    {"regclass(int4) regclass", Wrap<IntegerToOid>},
    {"regclass(int8) regclass", Wrap<BigintToOid>},
    {"regtype(int2) regtype", Wrap<IntegerToOid>},
    {"regtype(int4) regtype", Wrap<IntegerToOid>},
    {"regtype(int8) regtype", Wrap<BigintToOid>},
    {"regconfig(int2) regconfig", Wrap<IntegerToOid>},
    {"regconfig(int4) regconfig", Wrap<IntegerToOid>},
    {"regconfig(int8) regconfig", Wrap<BigintToOid>},
    {"regdictionary(int2) regdictionary", Wrap<IntegerToOid>},
    {"regdictionary(int4) regdictionary", Wrap<IntegerToOid>},
    {"regdictionary(int8) regdictionary", Wrap<BigintToOid>},
    {"regproc(int2) regproc", Wrap<IntegerToOid>},
    {"regnamespace(int2) regnamespace", Wrap<IntegerToOid>},
    {"regrole(int2) regrole", Wrap<IntegerToOid>},
    {"regproc(int4) regproc", Wrap<IntegerToOid>},
    {"regnamespace(int4) regnamespace", Wrap<IntegerToOid>},
    {"regrole(int4) regrole", Wrap<IntegerToOid>},
    {"regproc(int8) regproc", Wrap<BigintToOid>},
    {"regnamespace(int8) regnamespace", Wrap<BigintToOid>},
    {"regrole(int8) regrole", Wrap<BigintToOid>},
    {"int4(oid) int4", Wrap<OidToInteger>, kAssignment},
    {"int4(regclass) int4", Wrap<OidToInteger>, kAssignment},
    {"int4(regtype) int4", Wrap<OidToInteger>, kAssignment},
    {"int4(regconfig) int4", Wrap<OidToInteger>, kAssignment},
    {"int4(regdictionary) int4", Wrap<OidToInteger>, kAssignment},
    {"int4(regproc) int4", Wrap<OidToInteger>, kAssignment},
    {"int4(regnamespace) int4", Wrap<OidToInteger>, kAssignment},
    {"int4(regrole) int4", Wrap<OidToInteger>, kAssignment},
    {"regoper(int2) regoper", Wrap<IntegerToOid>},
    {"regoper(int4) regoper", Wrap<IntegerToOid>},
    {"regoper(int8) regoper", Wrap<BigintToOid>},
    {"int4(regoper) int4", Wrap<OidToInteger>, kAssignment},
    {"regoperator(int2) regoperator", Wrap<IntegerToOid>},
    {"regoperator(int4) regoperator", Wrap<IntegerToOid>},
    {"regoperator(int8) regoperator", Wrap<BigintToOid>},
    {"int4(regoperator) int4", Wrap<OidToInteger>, kAssignment},
    {"regcollation(int2) regcollation", Wrap<IntegerToOid>},
    {"regcollation(int4) regcollation", Wrap<IntegerToOid>},
    {"regcollation(int8) regcollation", Wrap<BigintToOid>},
    {"int4(regcollation) int4", Wrap<OidToInteger>, kAssignment},
};

constexpr LoopEntry kNumberCastLoops[] = {
    Looped<Narrow>(),
    Looped<RealToInteger>(),
    Looped<DecimalToInteger>(),
    Looped<IntegerToReal>(),
    Looped<IntegerToDouble>(),
    Looped<DoubleToReal>(),
    Looped<DecimalToReal>(),
    Looped<DecimalToDouble>(),
    Looped<IntegerToDecimal, IntegerColumnToDecimals>(),
    Looped<BooleanToInteger>(),
};

}  // namespace

absl::Span<const CastEntry> NumberCasts() { return kNumberCasts; }
LoopEntries NumberCastLoops() { return kNumberCastLoops; }

}  // namespace sql
