// SQL arithmetic on machine numbers. Overflow is an error and never wraps around.
#ifndef SQL_ENGINE_EXPRESSION_ARITHMETIC_H_
#define SQL_ENGINE_EXPRESSION_ARITHMETIC_H_

#include <cmath>
#include <cstdint>
#include <type_traits>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/engine/types/error.h"

namespace sql {

[[gnu::cold]] inline absl::Status DivisionByZero() {
  return SqlError(sqlstate::kDivisionByZero, "division by zero");
}

// `Width` is the result's type: int16_t, int32_t or int64_t.
template <typename Width>
[[gnu::cold]] absl::Status IntegerOutOfRange() {
  return SqlError(sqlstate::kNumberOutOfRange, sizeof(Width) == 2   ? "smallint out of range"
                                               : sizeof(Width) == 4 ? "integer out of range"
                                                                    : "bigint out of range");
}

template <typename Width>
absl::StatusOr<int64_t> AddIntegers(int64_t a, int64_t b) {
  Width result = 0;
  if (__builtin_add_overflow(a, b, &result)) return IntegerOutOfRange<Width>();
  return result;
}
template <typename Width>
absl::StatusOr<int64_t> SubtractIntegers(int64_t a, int64_t b) {
  Width result = 0;
  if (__builtin_sub_overflow(a, b, &result)) return IntegerOutOfRange<Width>();
  return result;
}
template <typename Width>
absl::StatusOr<int64_t> MultiplyIntegers(int64_t a, int64_t b) {
  Width result = 0;
  if (__builtin_mul_overflow(a, b, &result)) return IntegerOutOfRange<Width>();
  return result;
}
template <typename Width>
absl::StatusOr<int64_t> DivideIntegers(int64_t a, int64_t b) {
  if (b == 0) return DivisionByZero();
  if (b == -1) return SubtractIntegers<Width>(0, a);
  return a / b;
}
inline absl::StatusOr<int64_t> IntegerRemainder(int64_t a, int64_t b) {
  if (b == 0) return DivisionByZero();
  return b == -1 ? 0 : a % b;
}

[[gnu::cold]] [[gnu::noinline]] inline absl::Status RealOutOfRange(bool overflows) {
  return SqlError(sqlstate::kNumberOutOfRange,
                  overflows ? "value out of range: overflow" : "value out of range: underflow");
}

// Narrows `result` to `Width` (float or double). An unexpected infinity is an overflow error, and
// an unexpected zero is an underflow error. Loops over columns need it inlined.
template <typename Width>
[[gnu::always_inline]] inline absl::StatusOr<double> CheckReal(double result, bool may_be_infinite,
                                                               bool may_be_zero) {
  const auto narrowed = static_cast<Width>(result);
  if (std::isinf(narrowed) && !may_be_infinite) return RealOutOfRange(/*overflows=*/true);
  if (narrowed == 0 && !may_be_zero) return RealOutOfRange(/*overflows=*/false);
  return narrowed;
}

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_ARITHMETIC_H_
