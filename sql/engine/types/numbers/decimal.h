// Decimal: an exact number of arbitrary precision, like PostgreSQL's numeric. It is an infinity,
// NaN, or +-digits * 10^-scale. The scale is preserved: 1.50 stays 1.50, and equals 1.5.
//
// A number of up to 38 digits is one machine integer and needs no allocation. Copies of a larger
// number share its memory.
// Errors:      22003 beyond 131072 digits before the point or 16383 after it; 22012 for a division
//              by zero.
#ifndef SQL_ENGINE_TYPES_NUMBERS_DECIMAL_H_
#define SQL_ENGINE_TYPES_NUMBERS_DECIMAL_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/types/type.h"

namespace sql {

class Decimal {
 public:
  // The kinds are listed in sort order.
  enum class Kind : uint8_t { kNegativeInfinity, kNumber, kInfinity, kNaN };
  static constexpr int kScaleMax = 16383;

  Decimal() = default;  // Constructs zero.
  explicit Decimal(int64_t value) : small_(value) {}
  static Decimal OfKind(Kind kind);
  // Returns +-digits * 10^-scale; "" is zero. A negative scale becomes 0 by appending zeros.
  static absl::StatusOr<Decimal> FromDigits(bool negative, absl::string_view digits, int scale);
  // Returns value * 10^-scale.
  static Decimal FromScaled(int64_t value, int scale);
  // The same for any 128-bit value but the lowest.
  static Decimal FromWideScaled(__int128 value, int scale);
  // Keeps `digits` significant digits: use 15 for double precision and 6 for real.
  static Decimal FromDouble(double value, int digits = 15);
  // Parses text such as "-1.50", "1e6", "NaN" or "Infinity". Fails with 22P02 or 22003.
  static absl::StatusOr<Decimal> FromText(absl::string_view text);

  Kind kind() const { return kind_; }
  bool is_number() const { return kind_ == Kind::kNumber; }
  // Returns -1, 0 or 1. The sign of NaN is 0.
  int sign() const;
  // The number of digits after the decimal point.
  int scale() const { return scale_; }
  // Returns the digits without sign, point or leading zeros: "150" for -1.50, "" for 0.00.
  std::string digits() const;
  // Returns the number * 10^scale(), or nullopt if it is not finite or needs more than 64 bits.
  std::optional<int64_t> Unscaled() const {
    const auto value = static_cast<int64_t>(small_);
    return is_number() && large_ == nullptr && value == small_ ? std::optional(value)
                                                               : std::nullopt;
  }

  std::string ToText() const;
  // Returns the nearest double, or an infinity if the number is out of range.
  double ToDouble() const;
  // Rounds halves away from zero. `type` is smallint, integer or bigint. Fails with 22003 if the
  // result does not fit.
  absl::StatusOr<int64_t> ToInteger(TypeId type) const;

  Decimal Negated() const;
  // Rounds to `scale` decimal places, halves away from zero. A negative scale rounds to tens,
  // hundreds and so on. A scale above the current one appends zeros.
  Decimal Rounded(int scale) const;
  Decimal Truncated(int scale) const;
  Decimal Floor() const;
  Decimal Ceiling() const;
  // Removes trailing zeros from the fraction: 1.50 becomes 1.5.
  Decimal Trimmed() const;

  // Results have the same scale as in PostgreSQL. They are exact, except for a quotient, which has
  // at least 16 significant digits.
  static absl::StatusOr<Decimal> Add(const Decimal& a, const Decimal& b);
  static absl::StatusOr<Decimal> Subtract(const Decimal& a, const Decimal& b);
  static absl::StatusOr<Decimal> Multiply(const Decimal& a, const Decimal& b);
  static absl::StatusOr<Decimal> Divide(const Decimal& a, const Decimal& b);
  // Returns a / b, truncated to `scale` decimal places.
  static absl::StatusOr<Decimal> DivideTruncated(const Decimal& a, const Decimal& b, int scale);
  // The result has the sign of `a`.
  static absl::StatusOr<Decimal> Remainder(const Decimal& a, const Decimal& b);
  // These neither round nor overflow. Their results are for further arithmetic: one beyond the
  // limits cannot be stored, and only FromUnlimitedText() reads its ToText().
  static Decimal UnlimitedSum(const Decimal& a, const Decimal& b);
  static Decimal UnlimitedProduct(const Decimal& a, const Decimal& b);
  static absl::StatusOr<Decimal> FromUnlimitedText(absl::string_view text);
  bool IsWithinLimits() const;
  // Adds value * 10^-scale in place. Returns false, and does nothing, if this number has another
  // scale, is not finite, or is near or beyond the end of 128 bits.
  bool AddScaled(int64_t value, int scale) {
    constexpr __int128 kLimit = __int128{1} << 126;
    if (scale_ != scale || !is_number() || large_ != nullptr) return false;
    if (small_ >= kLimit || small_ < -kLimit) return false;
    small_ += value;
    return true;
  }

  // The result is negative, zero or positive. -Infinity < numbers < Infinity < NaN, and NaN = NaN.
  static int Compare(const Decimal& a, const Decimal& b);
  friend bool operator==(const Decimal& a, const Decimal& b) { return Compare(a, b) == 0; }
  // Equal numbers have equal hashes, whatever their scales.
  size_t Hash() const;
  // Returns the memory used outside the object itself.
  size_t heap_bytes() const;

 private:
  struct Large;
  friend struct DecimalParts;

  Kind kind_ = Kind::kNumber;
  int32_t scale_ = 0;
  __int128 small_ = 0;
  // Null if the unscaled value fits in `small_`.
  std::shared_ptr<const Large> large_ = nullptr;
};

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_NUMBERS_DECIMAL_H_
