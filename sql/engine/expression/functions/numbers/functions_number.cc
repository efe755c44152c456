// Mathematical functions.
#include <algorithm>
#include <cmath>
#include <cstdint>
#include <numeric>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/expression/functions/numbers/number_functions.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/numbers/decimal.h"

namespace sql {
namespace {

constexpr char kInvalidLogarithm[] = "2201E";
constexpr char kInvalidPower[] = "2201F";
constexpr char kInvalidBucket[] = "2201G";

// --- Floating point ---

template <double (*kFunction)(double)>
double Real(double value) {
  return kFunction(value);
}
template <double (*kFunction)(double)>
absl::StatusOr<double> OfAngle(double value) {
  if (std::isinf(value)) return SqlError(sqlstate::kNumberOutOfRange, "input is out of range");
  return kFunction(value);
}
// Wraps a function whose domain is -1 to 1, such as asin().
template <double (*kFunction)(double)>
absl::StatusOr<double> OfRatio(double value) {
  if (value < -1 || value > 1) {
    return SqlError(sqlstate::kNumberOutOfRange, "input is out of range");
  }
  return kFunction(value);
}
template <double (*kFunction)(double)>
absl::StatusOr<double> Logarithm(double value) {
  if (value == 0) return SqlError(kInvalidLogarithm, "cannot take logarithm of zero");
  if (value < 0) return SqlError(kInvalidLogarithm, "cannot take logarithm of a negative number");
  return kFunction(value);
}
absl::StatusOr<double> Exp(double value) {
  return CheckReal<double>(std::exp(value), std::isinf(value), std::isinf(value));
}
absl::StatusOr<double> Acosh(double value) {
  if (value < 1) return SqlError(sqlstate::kNumberOutOfRange, "input is out of range");
  return std::acosh(value);
}
double Sign(double value) { return (value > 0) - (value < 0); }
double Atan2(double y, double x) { return std::atan2(y, x); }
double Cot(double value) { return 1 / std::tan(value); }
constexpr double kDegree = M_PI / 180;
absl::StatusOr<double> Degrees(double radians) {
  return CheckReal<double>(radians / kDegree, std::isinf(radians), radians == 0);
}
double Radians(double degrees) { return degrees * kDegree; }
double Pi() { return M_PI; }
absl::StatusOr<Datum> Random(const Evaluation& in) { return in.session->DrawFraction(); }

// --- Integers ---

template <typename Width>
absl::StatusOr<int64_t> GreatestDivisor(int64_t a, int64_t b) {
  const uint64_t positive_a = a < 0 ? -static_cast<uint64_t>(a) : a;
  const uint64_t positive_b = b < 0 ? -static_cast<uint64_t>(b) : b;
  const uint64_t divisor = std::gcd(positive_a, positive_b);
  if (divisor > static_cast<uint64_t>(std::numeric_limits<Width>::max())) {
    return IntegerOutOfRange<Width>();
  }
  return static_cast<int64_t>(divisor);
}
template <typename Width>
absl::StatusOr<int64_t> LeastMultiple(int64_t a, int64_t b) {
  if (a == 0 || b == 0) return 0;
  ASSIGN_OR_RETURN(const int64_t divisor, GreatestDivisor<Width>(a, b));
  ASSIGN_OR_RETURN(const int64_t multiple, MultiplyIntegers<Width>(a / divisor, b));
  return AbsoluteInteger<Width>(multiple);
}

absl::StatusOr<int64_t> WidthBucket(double value, double low, double high, int64_t count) {
  if (count <= 0) return SqlError(kInvalidBucket, "count must be greater than zero");
  if (std::isnan(value) || std::isnan(low) || std::isnan(high)) {
    return SqlError(kInvalidBucket, "operand, lower bound, and upper bound cannot be NaN");
  }
  if (std::isinf(low) || std::isinf(high)) {
    return SqlError(kInvalidBucket, "lower and upper bounds must be finite");
  }
  if (low == high) return SqlError(kInvalidBucket, "lower bound cannot equal upper bound");
  if (low < high ? value < low : value > low) return 0;
  if (low < high ? value >= high : value <= high) return AddIntegers<int32_t>(count, 1);
  const auto buckets = static_cast<double>(count);
  double before = buckets * (value - low) / (high - low);
  if (!std::isfinite(before) || std::isinf(high - low)) {
    before = buckets * ((value / 2 - low / 2) / (high / 2 - low / 2));
  }
  return std::min(static_cast<int64_t>(before) + 1, count);
}

absl::StatusOr<int64_t> DecimalWidthBucket(const Decimal& value, const Decimal& low,
                                           const Decimal& high, int64_t count) {
  const int direction = Decimal::Compare(high, low);
  if (count <= 0 || direction == 0 || !value.is_number() || !low.is_number() || !high.is_number()) {
    // Only the order of the bounds matters for errors and infinite operands.
    const auto special_or = [](const Decimal& number, double finite) {
      return number.is_number() ? finite : number.ToDouble();
    };
    return WidthBucket(special_or(value, 0), special_or(low, 0), special_or(high, direction),
                       count);
  }
  if (Decimal::Compare(value, low) * direction < 0) return 0;
  if (Decimal::Compare(value, high) * direction >= 0) return AddIntegers<int32_t>(count, 1);
  ASSIGN_OR_RETURN(const Decimal distance, Decimal::Subtract(value, low));
  ASSIGN_OR_RETURN(const Decimal width, Decimal::Subtract(high, low));
  ASSIGN_OR_RETURN(const Decimal scaled, Decimal::Multiply(distance, Decimal(count)));
  ASSIGN_OR_RETURN(const Decimal quotient, Decimal::DivideTruncated(scaled, width, 0));
  ASSIGN_OR_RETURN(const int64_t before, quotient.ToInteger(TypeId::kInteger));
  return before + 1;
}

// --- Decimals ---

Decimal Ceiling(const Decimal& value) { return value.Ceiling(); }
Decimal Floor(const Decimal& value) { return value.Floor(); }
Decimal RoundWhole(const Decimal& value) { return value.Rounded(0); }
Decimal TruncateWhole(const Decimal& value) { return value.Truncated(0); }
int ScaleWanted(int64_t scale) {
  return static_cast<int>(std::clamp<int64_t>(scale, -131072, Decimal::kScaleMax));
}
absl::StatusOr<Decimal> Round(const Decimal& value, int64_t scale) {
  if (scale < ScaleWanted(scale) && value.is_number()) return Decimal(0);
  // Rounding up can exceed the range of numeric, which the addition checks.
  return Decimal::Add(value.Rounded(ScaleWanted(scale)), Decimal(0));
}
Decimal Truncate(const Decimal& value, int64_t scale) {
  return value.Truncated(ScaleWanted(scale));
}
Decimal SignOf(const Decimal& value) {
  return value.kind() == Decimal::Kind::kNaN ? value : Decimal(value.sign());
}
absl::StatusOr<Decimal> Quotient(const Decimal& a, const Decimal& b) {
  return Decimal::DivideTruncated(a, b, 0);
}
absl::StatusOr<Decimal> LogOf(const Decimal& value) { return DecimalLog(Decimal(10), value); }
std::optional<int64_t> Scale(const Decimal& value) {
  if (!value.is_number()) return std::nullopt;
  return value.scale();
}
std::optional<int64_t> LeastScale(const Decimal& value) { return Scale(value.Trimmed()); }
Decimal TrimScale(const Decimal& value) { return value.Trimmed(); }

// Implements gcd() of numerics, which may have fractions, by Euclid's algorithm.
absl::StatusOr<Decimal> DecimalDivisor(const Decimal& a, const Decimal& b) {
  if (!a.is_number() || !b.is_number()) return Decimal::OfKind(Decimal::Kind::kNaN);
  Decimal greater = AbsoluteDecimal(a), less = AbsoluteDecimal(b);
  while (less.sign() != 0) {
    RETURN_IF_ERROR(runtime::CheckInterrupt());
    ASSIGN_OR_RETURN(Decimal rest, Decimal::Remainder(greater, less));
    greater = std::exchange(less, std::move(rest));
  }
  return greater.Rounded(std::max(a.scale(), b.scale()));
}
absl::StatusOr<Decimal> DecimalMultiple(const Decimal& a, const Decimal& b) {
  ASSIGN_OR_RETURN(const Decimal divisor, DecimalDivisor(a, b));
  const int scale = std::max(a.scale(), b.scale());
  if (!divisor.is_number()) return divisor;
  if (a.sign() == 0 || b.sign() == 0) return Decimal(0).Rounded(scale);
  ASSIGN_OR_RETURN(const Decimal quotient, Decimal::DivideTruncated(a, divisor, 0));
  ASSIGN_OR_RETURN(const Decimal multiple, Decimal::Multiply(quotient, b));
  return AbsoluteDecimal(multiple).Rounded(scale);
}

absl::StatusOr<Decimal> Factorial(int64_t value) {
  constexpr int64_t kValueMax = 32177;  // A larger factorial overflows numeric.
  if (value < 0) {
    return SqlError(sqlstate::kNumberOutOfRange, "factorial of a negative number is undefined");
  }
  if (value > kValueMax) {
    return SqlError(sqlstate::kNumberOutOfRange, "value overflows numeric format");
  }
  Decimal product(1);
  for (int64_t factor = 2; factor <= value; ++factor) {
    RETURN_IF_ERROR(runtime::CheckInterrupt());
    ASSIGN_OR_RETURN(product, Decimal::Multiply(product, Decimal(factor)));
  }
  return product;
}

constexpr FunctionEntry kNumberFunctions[] = {
    {"abs(int2) int2", Wrap<AbsoluteInteger<int16_t>>},
    {"abs(int4) int4", Wrap<AbsoluteInteger<int32_t>>},
    {"abs(int8) int8", Wrap<AbsoluteInteger<int64_t>>},
    {"abs(float4) float4", Wrap<AbsoluteReal>},
    {"abs(float8) float8", Wrap<AbsoluteReal>},
    {"abs(numeric) numeric", Wrap<AbsoluteDecimal>},
    {"mod(int2, int2) int2", Wrap<IntegerRemainder>},
    {"mod(int4, int4) int4", Wrap<IntegerRemainder>},
    {"mod(int8, int8) int8", Wrap<IntegerRemainder>},
    {"mod(numeric, numeric) numeric", Wrap<Decimal::Remainder>},
    {"div(numeric, numeric) numeric", Wrap<Quotient>},
    {"gcd(int4, int4) int4", Wrap<GreatestDivisor<int32_t>>},
    {"gcd(int8, int8) int8", Wrap<GreatestDivisor<int64_t>>},
    {"lcm(int4, int4) int4", Wrap<LeastMultiple<int32_t>>},
    {"lcm(int8, int8) int8", Wrap<LeastMultiple<int64_t>>},
    {"gcd(numeric, numeric) numeric", Wrap<DecimalDivisor>},
    {"lcm(numeric, numeric) numeric", Wrap<DecimalMultiple>},
    {"factorial(int8) numeric", Wrap<Factorial>},

    {"ceil(float8) float8", Wrap<Real<std::ceil>>},
    {"ceil(numeric) numeric", Wrap<Ceiling>},
    {"ceiling(float8) float8", Wrap<Real<std::ceil>>},
    {"ceiling(numeric) numeric", Wrap<Ceiling>},
    {"floor(float8) float8", Wrap<Real<std::floor>>},
    {"floor(numeric) numeric", Wrap<Floor>},
    {"round(float8) float8", Wrap<Real<std::nearbyint>>},
    {"round(numeric) numeric", Wrap<RoundWhole>},
    {"round(numeric, int4) numeric", Wrap<Round>},
    {"trunc(float8) float8", Wrap<Real<std::trunc>>, kPreferred},
    {"trunc(numeric) numeric", Wrap<TruncateWhole>},
    {"trunc(numeric, int4) numeric", Wrap<Truncate>},
    {"sign(float8) float8", Wrap<Sign>},
    {"sign(numeric) numeric", Wrap<SignOf>},
    {"scale(numeric) int4", Wrap<Scale>},
    {"min_scale(numeric) int4", Wrap<LeastScale>},
    {"trim_scale(numeric) numeric", Wrap<TrimScale>},
    {"width_bucket(float8, float8, float8, int4) int4", Wrap<WidthBucket>},
    {"width_bucket(numeric, numeric, numeric, int4) int4", Wrap<DecimalWidthBucket>},

    {"power(float8, float8) float8", Wrap<Power>},
    {"power(numeric, numeric) numeric", Wrap<DecimalPower>},
    {"pow(float8, float8) float8", Wrap<Power>},
    {"pow(numeric, numeric) numeric", Wrap<DecimalPower>},
    {"sqrt(float8) float8", Wrap<SquareRoot>},
    {"sqrt(numeric) numeric", Wrap<DecimalSquareRoot>},
    {"cbrt(float8) float8", Wrap<CubeRoot>},
    {"exp(float8) float8", Wrap<Exp>},
    {"exp(numeric) numeric", Wrap<DecimalExp>},
    {"ln(float8) float8", Wrap<Logarithm<std::log>>},
    {"ln(numeric) numeric", Wrap<DecimalLn>},
    {"log(float8) float8", Wrap<Logarithm<std::log10>>},
    {"log(numeric) numeric", Wrap<LogOf>},
    {"log(numeric, numeric) numeric", Wrap<DecimalLog>},
    {"log10(float8) float8", Wrap<Logarithm<std::log10>>},
    {"log10(numeric) numeric", Wrap<LogOf>},

    {"pi() float8", Wrap<Pi>},
    {"degrees(float8) float8", Wrap<Degrees>},
    {"radians(float8) float8", Wrap<Radians>},
    {"sin(float8) float8", Wrap<OfAngle<std::sin>>},
    {"cos(float8) float8", Wrap<OfAngle<std::cos>>},
    {"tan(float8) float8", Wrap<OfAngle<std::tan>>},
    {"cot(float8) float8", Wrap<OfAngle<Cot>>},
    {"asin(float8) float8", Wrap<OfRatio<std::asin>>},
    {"acos(float8) float8", Wrap<OfRatio<std::acos>>},
    {"atan(float8) float8", Wrap<Real<std::atan>>},
    {"atan2(float8, float8) float8", Wrap<Atan2>},
    {"sinh(float8) float8", Wrap<Real<std::sinh>>},
    {"cosh(float8) float8", Wrap<Real<std::cosh>>},
    {"tanh(float8) float8", Wrap<Real<std::tanh>>},
    {"asinh(float8) float8", Wrap<Real<std::asinh>>, 0, runtime::Level::k2},
    {"acosh(float8) float8", Wrap<Acosh>, 0, runtime::Level::k2},
    {"atanh(float8) float8", Wrap<OfRatio<std::atanh>>, 0, runtime::Level::k2},
    {"random() float8", Wrap<Random>, kVolatile},
};

}  // namespace

double AbsoluteReal(double value) { return std::abs(value); }
Decimal AbsoluteDecimal(const Decimal& value) {
  return value.sign() < 0 || value.kind() == Decimal::Kind::kNegativeInfinity ? value.Negated()
                                                                              : value;
}

absl::StatusOr<double> Power(double base, double exponent) {
  if (base == 0 && exponent < 0) {
    return SqlError(kInvalidPower, "zero raised to a negative power is undefined");
  }
  if (base < 0 && std::isfinite(exponent) && exponent != std::floor(exponent)) {
    return SqlError(kInvalidPower,
                    "a negative number raised to a non-integer power yields a complex result");
  }
  const bool is_infinite = std::isinf(base) || std::isinf(exponent);
  return CheckReal<double>(std::pow(base, exponent), is_infinite, is_infinite || base == 0);
}

absl::StatusOr<double> SquareRoot(double value) {
  if (value < 0) return SqlError(kInvalidPower, "cannot take square root of a negative number");
  return std::sqrt(value);
}

double CubeRoot(double value) { return std::cbrt(value); }

FunctionEntries NumberFunctions() { return kNumberFunctions; }

}  // namespace sql
