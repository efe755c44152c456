// Functions of numbers that operators name, too: @, ^, |/ and ||/.
#ifndef SQL_EXPRESSION_NUMBER_FUNCTIONS_H_
#define SQL_EXPRESSION_NUMBER_FUNCTIONS_H_

#include <cstdint>

#include "absl/status/statusor.h"
#include "sql/expression/arithmetic.h"
#include "sql/types/decimal.h"

namespace sql {

template <typename Width>
absl::StatusOr<int64_t> AbsoluteInteger(int64_t value) {
  if (value < 0) return SubtractIntegers<Width>(0, value);
  return value;
}
double AbsoluteReal(double value);
Decimal AbsoluteDecimal(const Decimal& value);

// 2201F: not a real number. 22003: beyond the range.
absl::StatusOr<double> Power(double base, double exponent);
absl::StatusOr<double> SquareRoot(double value);
double CubeRoot(double value);

// --- Of decimals: at least 16 significant digits, and not fewer behind the point than the arguments have ---

absl::StatusOr<Decimal> DecimalPower(const Decimal& base, const Decimal& exponent);
absl::StatusOr<Decimal> DecimalSquareRoot(const Decimal& value);
// The root of a finite `value` >= 0, rounded to `scale` digits after the point.
absl::StatusOr<Decimal> DecimalSquareRootAt(const Decimal& value, int scale);
absl::StatusOr<Decimal> DecimalExp(const Decimal& value);
absl::StatusOr<Decimal> DecimalLn(const Decimal& value);
absl::StatusOr<Decimal> DecimalLog(const Decimal& base, const Decimal& value);

}  // namespace sql

#endif  // SQL_EXPRESSION_NUMBER_FUNCTIONS_H_
