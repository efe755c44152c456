#include "sql/engine/types/numbers/decimal.h"

#include <algorithm>
#include <array>
#include <boost/multiprecision/gmp.hpp>
#include <cmath>
#include <functional>
#include <limits>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/strip.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/internal_error.h"
#include "sql/engine/types/plain_values.h"

namespace sql {

using Small = __int128;
// GMP converts and divides in less than quadratic time, so no operation needs an interrupt check.
using Big =
    boost::multiprecision::number<boost::multiprecision::gmp_int, boost::multiprecision::et_off>;
using Kind = Decimal::Kind;

struct Decimal::Large {
  Big value;
};

namespace {

constexpr int kSmallDigits = 38;  // This many digits fit in a signed 128-bit integer.
constexpr int kWholeDigitsMax = 131072;
constexpr int64_t kExponentMax = 1 << 30;

constexpr std::array<Small, kSmallDigits + 1> MakePowers() {
  std::array<Small, kSmallDigits + 1> powers{1};
  for (size_t i = 1; i < powers.size(); ++i) powers[i] = powers[i - 1] * 10;
  return powers;
}
constexpr std::array<Small, kSmallDigits + 1> kPowers = MakePowers();

// Returns a * b, or nullopt if its magnitude does not fit. It multiplies the magnitudes, because a
// checked signed product needs a function that arm64's libgcc lacks.
std::optional<Small> Product(Small a, Small b) {
  using Magnitude = unsigned __int128;
  const auto magnitude = [](Small x) {
    return x < 0 ? -static_cast<Magnitude>(x) : static_cast<Magnitude>(x);
  };
  Magnitude product = 0;
  if (__builtin_mul_overflow(magnitude(a), magnitude(b), &product) || (product >> 127U) != 0) {
    return std::nullopt;
  }
  return (a < 0) == (b < 0) ? static_cast<Small>(product) : -static_cast<Small>(product);
}

Big PowerOfTen(int exponent) {
  if (exponent <= kSmallDigits) return Big(kPowers[exponent]);
  return boost::multiprecision::pow(Big(10), static_cast<unsigned>(exponent));
}

absl::Status Overflow() {
  return SqlError(sqlstate::kNumberOutOfRange, "value overflows numeric format");
}

absl::Status DivisionByZero() { return SqlError(sqlstate::kDivisionByZero, "division by zero"); }

enum class Rounding : uint8_t { kNearest, kTruncate };

// Returns a / b with the given rounding.
template <typename Integer>
Integer Quotient(const Integer& a, const Integer& b, Rounding rounding) {
  Integer quotient = a / b;
  if (rounding == Rounding::kNearest) {
    const Integer rest = a - quotient * b;
    const Integer rest_size = rest < 0 ? Integer(-rest) : rest;
    const Integer size = b < 0 ? Integer(-b) : b;
    // Round half away from zero. The test avoids doubling the remainder, which could overflow.
    if (rest_size >= size - rest_size) quotient += (a < 0) == (b < 0) ? 1 : -1;
  }
  return quotient;
}

}  // namespace

// Gives the arithmetic access to the unscaled integer of a Decimal.
struct DecimalParts {
  static Decimal Make(Small value, int scale) {
    Decimal result;
    result.small_ = value;
    result.scale_ = scale;
    return result;
  }

  static Decimal Make(const Big& value, int scale) {
    if (mpz_sizeinbase(value.backend().data(), 2) <= std::numeric_limits<Small>::digits)
      return Make(static_cast<Small>(value), scale);
    Decimal result;
    result.scale_ = scale;
    result.large_ = std::make_shared<const Decimal::Large>(Decimal::Large{value});
    return result;
  }

  // Like Make(), but fails if the number is too large.
  static absl::StatusOr<Decimal> Checked(const Big& value, int scale) {
    if (value != 0) {
      const int digits_max = kWholeDigitsMax + scale;
      // Estimate the digits at 3.3219 bits each, and compare exactly only near the limit.
      const double digits = static_cast<double>(msb(abs(value))) / 3.3219280948873626;
      if (digits > digits_max + 1) return Overflow();
      if (digits > digits_max - 2 && abs(value) >= PowerOfTen(digits_max)) return Overflow();
    }
    return Make(value, scale);
  }

  // Returns number * 10^scale, or nullopt if it does not fit. `scale` is at least the number's
  // scale.
  static std::optional<Small> SmallAt(const Decimal& number, int scale) {
    const int more = scale - number.scale_;
    if (number.large_ != nullptr || more > kSmallDigits) return std::nullopt;
    return Product(number.small_, kPowers[more]);
  }

  static Big BigAt(const Decimal& number, int scale) {
    const Big value = number.large_ != nullptr ? number.large_->value : Big(number.small_);
    return scale == number.scale_ ? value : Big(value * PowerOfTen(scale - number.scale_));
  }

  static Decimal Rescale(const Decimal& number, int scale, Rounding rounding) {
    const int less = number.scale_ - scale;
    if (!number.is_number() || less == 0) return number;
    if (less < 0) {
      if (const std::optional<Small> value = SmallAt(number, scale)) return Make(*value, scale);
      return Make(BigAt(number, scale), scale);
    }
    const int shown = std::max(scale, 0);
    const int zeros = shown - scale;  // The zeros to append after rounding to tens or more.
    if (number.large_ == nullptr && less <= kSmallDigits && zeros == 0) {
      return Make(Quotient(number.small_, kPowers[less], rounding), shown);
    }
    const Big value = Quotient(BigAt(number, number.scale_), PowerOfTen(less), rounding);
    return Make(Big(value * PowerOfTen(zeros)), shown);
  }
};

namespace {

using Parts = DecimalParts;

int SignOfInfinity(const Decimal& a) { return a.kind() == Kind::kInfinity ? 1 : -1; }

Decimal InfinityOf(int sign) {
  return Decimal::OfKind(sign > 0 ? Kind::kInfinity : Kind::kNegativeInfinity);
}

bool AnyNaN(const Decimal& a, const Decimal& b) {
  return a.kind() == Kind::kNaN || b.kind() == Kind::kNaN;
}

int SignWithInfinity(const Decimal& a) { return a.is_number() ? a.sign() : SignOfInfinity(a); }

// The position and value of the first nonzero digit in base 10000, which PostgreSQL uses.
struct LeadingDigit {
  int place = 0;
  int digit = 0;
};

LeadingDigit LeadingDigitOf(const Decimal& number) {
  const std::string digits = number.digits();
  if (digits.empty()) return {};
  const int exponent = static_cast<int>(digits.size()) - 1 - number.scale();
  const int place = exponent >= 0 ? exponent / 4 : (exponent - 3) / 4;
  LeadingDigit leading{.place = place};
  for (int i = 0; i <= exponent - place * 4; ++i) {
    const size_t at = static_cast<size_t>(i);
    leading.digit = leading.digit * 10 + (at < digits.size() ? digits[at] - '0' : 0);
  }
  return leading;
}

// A quotient has at least 16 significant digits, and no fewer decimal places than either operand.
int ScaleOfQuotient(const Decimal& a, const Decimal& b) {
  constexpr int kSignificantDigits = 16, kShownMax = 1000;
  const LeadingDigit first = LeadingDigitOf(a), second = LeadingDigitOf(b);
  const int place = first.place - second.place - (first.digit <= second.digit ? 1 : 0);
  const int scale = std::max({kSignificantDigits - place * 4, a.scale(), b.scale(), 0});
  return std::min(scale, kShownMax);
}

absl::StatusOr<Decimal> DivideAt(const Decimal& a, const Decimal& b, int scale, Rounding rounding) {
  if (AnyNaN(a, b)) return Decimal::OfKind(Kind::kNaN);
  if (b.is_number() && b.sign() == 0) return DivisionByZero();
  if (!b.is_number()) return a.is_number() ? Decimal() : Decimal::OfKind(Kind::kNaN);
  if (!a.is_number()) return InfinityOf(SignOfInfinity(a) * b.sign());
  // Compute a / b * 10^scale in integers, by multiplying one operand by a power of ten.
  const int above = scale + b.scale() - a.scale();
  const std::optional<Small> x = Parts::SmallAt(a, a.scale() + std::max(above, 0));
  const std::optional<Small> y = Parts::SmallAt(b, b.scale() + std::max(-above, 0));
  if (x && y) return Parts::Make(Quotient(*x, *y, rounding), scale);
  return Parts::Checked(Quotient(Parts::BigAt(a, a.scale() + std::max(above, 0)),
                                 Parts::BigAt(b, b.scale() + std::max(-above, 0)), rounding),
                        scale);
}

// Parses a number that has only a few digits, and perhaps a minus sign and a point.
std::optional<Decimal> ParseShortDecimal(absl::string_view text) {
  const bool negative = absl::ConsumePrefix(&text, "-");
  if (text.empty() || text.size() > std::numeric_limits<int64_t>::digits10) return std::nullopt;
  int64_t value = 0;
  std::optional<int> scale;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] >= '0' && text[i] <= '9') {
      value = (10 * value) + (text[i] - '0');
    } else if (text[i] == '.' && !scale && text.size() > 1) {
      scale = static_cast<int>(text.size() - 1 - i);
    } else {
      return std::nullopt;
    }
  }
  return Decimal::FromScaled(negative ? -value : value, scale.value_or(0));
}

}  // namespace

Decimal Decimal::OfKind(Kind kind) {
  Decimal result;
  result.kind_ = kind;
  return result;
}

Decimal Decimal::FromScaled(int64_t value, int scale) { return Parts::Make(Small{value}, scale); }

Decimal Decimal::FromWideScaled(Small value, int scale) { return Parts::Make(value, scale); }

absl::StatusOr<Decimal> Decimal::FromDigits(bool negative, absl::string_view digits, int scale) {
  // With a leading zero, GMP would parse the digits as octal.
  digits.remove_prefix(std::min(digits.find_first_not_of('0'), digits.size()));
  if (scale > kScaleMax) return Overflow();
  const int shown = std::max(scale, 0);
  if (digits.empty()) return Parts::Make(Small{0}, shown);
  if (static_cast<int64_t>(digits.size()) - scale > kWholeDigitsMax) return Overflow();
  const int zeros = shown - scale;
  if (static_cast<int64_t>(digits.size()) + zeros <= kSmallDigits) {
    Small value = 0;
    for (const char digit : digits) value = value * 10 + (digit - '0');
    value *= kPowers[zeros];
    return Parts::Make(negative ? -value : value, shown);
  }
  const Big value = Big(std::string(digits)) * PowerOfTen(zeros);
  return Parts::Make(negative ? Big(-value) : value, shown);
}

int Decimal::sign() const {
  if (kind_ == Kind::kNaN) return 0;
  if (kind_ != Kind::kNumber) return SignOfInfinity(*this);
  if (large_ != nullptr) return large_->value.sign();
  return (small_ > 0) - (small_ < 0);
}

Decimal Decimal::Negated() const {
  switch (kind_) {
    case Kind::kNaN:
      return *this;
    case Kind::kInfinity:
    case Kind::kNegativeInfinity:
      return InfinityOf(-SignOfInfinity(*this));
    case Kind::kNumber:
      break;
  }
  // Negation cannot overflow, because the minimum value of Small never occurs.
  if (large_ == nullptr) return Parts::Make(-small_, scale_);
  return Parts::Make(Big(-large_->value), scale_);
}

Decimal Decimal::Rounded(int scale) const {
  return Parts::Rescale(*this, std::clamp(scale, -kWholeDigitsMax, kScaleMax), Rounding::kNearest);
}

Decimal Decimal::Truncated(int scale) const {
  return Parts::Rescale(*this, std::clamp(scale, -kWholeDigitsMax, kScaleMax), Rounding::kTruncate);
}

Decimal Decimal::Floor() const {
  const Decimal whole = Truncated(0);
  if (sign() >= 0 || Compare(whole, *this) == 0) return whole;
  return Parts::Make(Big(Parts::BigAt(whole, 0) - 1), 0);
}

Decimal Decimal::Ceiling() const { return Negated().Floor().Negated(); }

Decimal Decimal::Trimmed() const {
  if (!is_number() || scale_ == 0) return *this;
  const std::string all = digits();
  const size_t last = all.find_last_not_of('0');
  if (last == std::string::npos) return Decimal();
  const int zeros = static_cast<int>(all.size() - 1 - last);
  return Truncated(scale_ - std::min(zeros, static_cast<int>(scale_)));
}

absl::StatusOr<Decimal> Decimal::Add(const Decimal& a, const Decimal& b) {
  if (!a.is_number() || !b.is_number()) {
    if (AnyNaN(a, b)) return OfKind(Kind::kNaN);
    if (a.is_number()) return b;
    if (b.is_number() || a.kind() == b.kind()) return a;
    return OfKind(Kind::kNaN);
  }
  const int scale = std::max(a.scale_, b.scale_);
  const std::optional<Small> x = Parts::SmallAt(a, scale), y = Parts::SmallAt(b, scale);
  Small sum;
  if (x && y && !__builtin_add_overflow(*x, *y, &sum) && sum != std::numeric_limits<Small>::min()) {
    return Parts::Make(sum, scale);
  }
  return Parts::Checked(Parts::BigAt(a, scale) + Parts::BigAt(b, scale), scale);
}

absl::StatusOr<Decimal> Decimal::Subtract(const Decimal& a, const Decimal& b) {
  return Add(a, b.Negated());
}

absl::StatusOr<Decimal> Decimal::Multiply(const Decimal& a, const Decimal& b) {
  if (AnyNaN(a, b)) return OfKind(Kind::kNaN);
  if (!a.is_number() || !b.is_number()) {
    const int sign = SignWithInfinity(a) * SignWithInfinity(b);
    return sign == 0 ? OfKind(Kind::kNaN) : InfinityOf(sign);
  }
  const int scale = a.scale_ + b.scale_;
  if (a.large_ == nullptr && b.large_ == nullptr && scale <= kScaleMax) {
    if (const auto product = Product(a.small_, b.small_)) return Parts::Make(*product, scale);
  }
  ASSIGN_OR_RETURN(const Decimal exact,
                   Parts::Checked(Parts::BigAt(a, a.scale_) * Parts::BigAt(b, b.scale_), scale));
  return scale > kScaleMax ? exact.Rounded(kScaleMax) : exact;
}

Decimal Decimal::UnlimitedSum(const Decimal& a, const Decimal& b) {
  if (absl::StatusOr<Decimal> sum = Add(a, b); sum.ok()) return *std::move(sum);
  const int scale = std::max(a.scale_, b.scale_);
  return Parts::Make(Big(Parts::BigAt(a, scale) + Parts::BigAt(b, scale)), scale);
}

Decimal Decimal::UnlimitedProduct(const Decimal& a, const Decimal& b) {
  if (!a.is_number() || !b.is_number()) return *Multiply(a, b);
  const int scale = a.scale_ + b.scale_;
  if (a.large_ == nullptr && b.large_ == nullptr) {
    if (const auto product = Product(a.small_, b.small_)) return Parts::Make(*product, scale);
  }
  return Parts::Make(Big(Parts::BigAt(a, a.scale_) * Parts::BigAt(b, b.scale_)), scale);
}

absl::StatusOr<Decimal> Decimal::FromUnlimitedText(absl::string_view text) {
  const bool negative = absl::ConsumePrefix(&text, "-");
  const absl::string_view whole = text.substr(0, text.find('.'));
  const absl::string_view fraction = absl::ClippedSubstr(text, whole.size() + 1);
  std::string all = absl::StrCat(whole, fraction);
  if (!std::ranges::all_of(all, absl::ascii_isdigit))
    return absl::DataLossError("an intermediate number is malformed");
  all.erase(0, all.find_first_not_of('0'));
  const Big value = all.empty() ? Big() : Big(all);
  return Parts::Make(negative ? Big(-value) : value, static_cast<int>(fraction.size()));
}

bool Decimal::IsWithinLimits() const {
  return scale_ <= kScaleMax && (large_ == nullptr || Parts::Checked(large_->value, scale_).ok());
}

absl::StatusOr<Decimal> Decimal::Divide(const Decimal& a, const Decimal& b) {
  return DivideAt(a, b, ScaleOfQuotient(a, b), Rounding::kNearest);
}

absl::StatusOr<Decimal> Decimal::DivideTruncated(const Decimal& a, const Decimal& b, int scale) {
  return DivideAt(a, b, scale, Rounding::kTruncate);
}

absl::StatusOr<Decimal> Decimal::Remainder(const Decimal& a, const Decimal& b) {
  if (AnyNaN(a, b)) return OfKind(Kind::kNaN);
  if (b.is_number() && b.sign() == 0) return DivisionByZero();
  if (!a.is_number()) return OfKind(Kind::kNaN);
  if (!b.is_number()) return a;
  const int scale = std::max(a.scale_, b.scale_);
  const std::optional<Small> x = Parts::SmallAt(a, scale), y = Parts::SmallAt(b, scale);
  if (x && y) return Parts::Make(*x % *y, scale);
  return Parts::Make(Big(Parts::BigAt(a, scale) % Parts::BigAt(b, scale)), scale);
}

int Decimal::Compare(const Decimal& a, const Decimal& b) {
  if (a.kind_ != b.kind_) return a.kind_ < b.kind_ ? -1 : 1;
  if (!a.is_number()) return 0;
  const int scale = std::max(a.scale_, b.scale_);
  const std::optional<Small> x = Parts::SmallAt(a, scale), y = Parts::SmallAt(b, scale);
  if (x && y) return (*x > *y) - (*x < *y);
  if (a.sign() != b.sign()) return a.sign() - b.sign();
  return std::clamp(Parts::BigAt(a, scale).compare(Parts::BigAt(b, scale)), -1, 1);
}

size_t Decimal::Hash() const {
  if (!is_number()) return static_cast<size_t>(kind_);
  if (const std::optional<int64_t> value = Unscaled()) return HashOfScaled(*value, scale_);
  const Decimal trimmed = Trimmed();
  if (trimmed.large_ == nullptr) return HashOfScaled(trimmed.small_, trimmed.scale_);
  return std::hash<std::string>()(trimmed.digits());
}

size_t Decimal::heap_bytes() const {
  if (large_ == nullptr) return 0;
  return sizeof(Large) + mpz_size(large_->value.backend().data()) * sizeof(mp_limb_t);
}

absl::StatusOr<Decimal> Decimal::FromText(absl::string_view text) {
  if (std::optional<Decimal> number = ParseShortDecimal(text)) return *std::move(number);
  const auto invalid = [text] {
    return SqlError(sqlstate::kInvalidText,
                    absl::StrCat("invalid input syntax for type numeric: \"", text, "\""));
  };
  absl::string_view rest = absl::StripAsciiWhitespace(text);
  if (absl::EqualsIgnoreCase(rest, "NaN")) return OfKind(Kind::kNaN);
  const bool negative = absl::ConsumePrefix(&rest, "-");
  if (!negative) absl::ConsumePrefix(&rest, "+");
  if (absl::EqualsIgnoreCase(rest, "Infinity") || absl::EqualsIgnoreCase(rest, "inf")) {
    return InfinityOf(negative ? -1 : 1);
  }
  const size_t end = std::min(rest.find_first_of("eE"), rest.size());
  int64_t exponent = 0;
  if (end < rest.size()) {
    const absl::string_view written = rest.substr(end + 1);
    if (written.empty() || absl::ascii_isspace(static_cast<unsigned char>(written[0])) ||
        !absl::SimpleAtoi(written, &exponent)) {
      return invalid();
    }
    if (std::abs(exponent) > kExponentMax) return Overflow();
    rest = rest.substr(0, end);
  }
  const size_t point = std::min(rest.find('.'), rest.size());
  std::string digits(rest.substr(0, point));
  if (point < rest.size()) absl::StrAppend(&digits, rest.substr(point + 1));
  if (digits.empty() || !std::all_of(digits.begin(), digits.end(), absl::ascii_isdigit)) {
    return invalid();
  }
  const auto behind = static_cast<int64_t>(digits.size() - point);
  if (behind - exponent > kScaleMax) return Overflow();
  return FromDigits(negative, digits, static_cast<int>(behind - exponent));
}

std::string Decimal::digits() const {
  if (!is_number() || sign() == 0) return "";
  if (large_ != nullptr) return Big(abs(large_->value)).str();
  auto rest = static_cast<unsigned __int128>(small_ < 0 ? -small_ : small_);
  constexpr auto kHalf = static_cast<uint64_t>(kPowers[19]);
  // Print the number in up to three parts of 19 digits.
  if (rest < kHalf) return absl::StrCat(static_cast<uint64_t>(rest));
  const auto low = static_cast<uint64_t>(rest % kHalf);
  rest /= kHalf;
  if (rest < kHalf) return absl::StrFormat("%d%019d", static_cast<uint64_t>(rest), low);
  return absl::StrFormat("%d%019d%019d", static_cast<uint64_t>(rest / kHalf),
                         static_cast<uint64_t>(rest % kHalf), low);
}

std::string Decimal::ToText() const {
  switch (kind_) {
    case Kind::kNaN:
      return "NaN";
    case Kind::kInfinity:
      return "Infinity";
    case Kind::kNegativeInfinity:
      return "-Infinity";
    case Kind::kNumber:
      break;
  }
  std::string text = digits();
  const auto behind = static_cast<size_t>(scale_);
  if (text.size() <= behind) text.insert(0, behind + 1 - text.size(), '0');
  if (behind > 0) text.insert(text.size() - behind, 1, '.');
  if (sign() < 0) text.insert(0, 1, '-');
  return text;
}

double Decimal::ToDouble() const {
  // If the digits and the power of ten are exact doubles, their quotient is correctly rounded.
  constexpr Small kExact = Small{1} << 53;
  constexpr int kExactPower = 22;
  if (is_number() && large_ == nullptr && small_ <= kExact && small_ >= -kExact &&
      scale_ <= kExactPower) {
    return static_cast<double>(static_cast<int64_t>(small_)) / static_cast<double>(kPowers[scale_]);
  }
  double value = 0;
  if (!absl::SimpleAtod(ToText(), &value)) BrokenInvariant("a numeric has invalid text");
  return value;
}

absl::StatusOr<int64_t> Decimal::ToInteger(TypeId type) const {
  if (!is_number()) {
    return SqlError(sqlstate::kFeatureNotSupported,
                    absl::StrCat("cannot convert ", kind_ == Kind::kNaN ? "NaN" : "infinity",
                                 " to ", TypeName({type})));
  }
  const Decimal whole = Rounded(0);
  const int bits = 8 * LengthOf({type});
  const Small end = Small{1} << (bits - 1);
  if (whole.large_ != nullptr || whole.small_ < -end || whole.small_ >= end) {
    return SqlError(sqlstate::kNumberOutOfRange, absl::StrCat(TypeName({type}), " out of range"));
  }
  return static_cast<int64_t>(whole.small_);
}

Decimal Decimal::FromDouble(double value, int digits) {
  if (std::isnan(value)) return OfKind(Kind::kNaN);
  if (std::isinf(value)) return InfinityOf(value > 0 ? 1 : -1);
  const absl::StatusOr<Decimal> number = FromText(absl::StrFormat("%.*g", digits, value));
  if (!number.ok()) BrokenInvariant("a double precision value does not fit a numeric");
  return number.value_or(Decimal());
}

}  // namespace sql
