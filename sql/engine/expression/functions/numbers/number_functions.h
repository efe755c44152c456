// Mathematical functions that also implement the operators @, ^, |/ and ||/.
#ifndef SQL_ENGINE_EXPRESSION_FUNCTIONS_NUMBERS_NUMBER_FUNCTIONS_H_
#define SQL_ENGINE_EXPRESSION_FUNCTIONS_NUMBERS_NUMBER_FUNCTIONS_H_

#include <cstdint>

#include "absl/status/statusor.h"
#include "sql/engine/expression/arithmetic.h"
#include "sql/engine/types/numbers/decimal.h"

namespace sql {

template <typename Width>
absl::StatusOr<int64_t> AbsoluteInteger(int64_t value) {
  if (value < 0) return SubtractIntegers<Width>(0, value);
  return value;
}
double AbsoluteReal(double value);
Decimal AbsoluteDecimal(const Decimal& value);

// Fails with 2201F if the result is not a real number, and with 22003 if it is out of range.
absl::StatusOr<double> Power(double base, double exponent);
absl::StatusOr<double> SquareRoot(double value);
double CubeRoot(double value);

// The following results have at least 16 significant digits, and no fewer decimal places than the
// arguments.

absl::StatusOr<Decimal> DecimalPower(const Decimal& base, const Decimal& exponent);
absl::StatusOr<Decimal> DecimalSquareRoot(const Decimal& value);
// The root of a finite `value` >= 0, rounded to `scale` digits after the point.
absl::StatusOr<Decimal> DecimalSquareRootAt(const Decimal& value, int scale);
absl::StatusOr<Decimal> DecimalExp(const Decimal& value);
absl::StatusOr<Decimal> DecimalLn(const Decimal& value);
absl::StatusOr<Decimal> DecimalLog(const Decimal& base, const Decimal& value);

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_FUNCTIONS_NUMBERS_NUMBER_FUNCTIONS_H_
