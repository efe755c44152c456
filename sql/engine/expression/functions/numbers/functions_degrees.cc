// Trigonometry in degrees. The results are exact at the multiples of 30 and 45 degrees where a
// float can be, because the functions compute with more precision and then round.
#include <cmath>
#include <numbers>

#include "absl/status/statusor.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/error.h"

namespace sql {
namespace {

constexpr long double kRadiansPerDegree = std::numbers::pi_v<long double> / 180;

// The angle is first folded into -90 to 90, which loses nothing.
long double SineOfDegrees(long double angle) {
  angle = std::remainder(angle, 360.0L);
  if (std::abs(angle) > 90) angle = std::copysign(180.0L, angle) - angle;
  return angle == 0 ? 0 : std::sin(angle * kRadiansPerDegree);
}
long double CosineOfDegrees(long double angle) {
  return SineOfDegrees(90 - std::abs(std::remainder(angle, 360.0L)));
}
long double TangentOfDegrees(long double angle) {
  return SineOfDegrees(angle) / CosineOfDegrees(angle);
}
long double CotangentOfDegrees(long double angle) {
  if (std::signbit(angle)) return -CotangentOfDegrees(-angle);
  return CosineOfDegrees(angle) / SineOfDegrees(angle);
}

template <long double (*kFunction)(long double)>
absl::StatusOr<double> OfDegrees(double angle) {
  if (std::isinf(angle)) return SqlError(sqlstate::kNumberOutOfRange, "input is out of range");
  const auto result = static_cast<double>(kFunction(angle));
  if (kFunction == SineOfDegrees && angle == 0) return angle;
  return result == 0 ? 0 : result;  // No other result is a negative zero.
}

template <long double (*kFunction)(long double)>
absl::StatusOr<double> DegreesOfRatio(double ratio) {
  if (std::abs(ratio) > 1) return SqlError(sqlstate::kNumberOutOfRange, "input is out of range");
  return static_cast<double>(kFunction(ratio) / kRadiansPerDegree);
}

double DegreesOfPoint(double y, double x) {
  return static_cast<double>(atan2l(y, x) / kRadiansPerDegree);
}
double DegreesOfSlope(double slope) { return DegreesOfPoint(slope, 1); }

constexpr FunctionEntry kDegreeFunctions[] = {
    {"sind(float8) float8", Wrap<OfDegrees<SineOfDegrees>>},
    {"cosd(float8) float8", Wrap<OfDegrees<CosineOfDegrees>>},
    {"tand(float8) float8", Wrap<OfDegrees<TangentOfDegrees>>},
    {"cotd(float8) float8", Wrap<OfDegrees<CotangentOfDegrees>>},
    {"asind(float8) float8", Wrap<DegreesOfRatio<asinl>>},
    {"acosd(float8) float8", Wrap<DegreesOfRatio<acosl>>},
    {"atand(float8) float8", Wrap<DegreesOfSlope>},
    {"atan2d(float8, float8) float8", Wrap<DegreesOfPoint>},
};

}  // namespace

FunctionEntries DegreeFunctions() { return kDegreeFunctions; }

}  // namespace sql
