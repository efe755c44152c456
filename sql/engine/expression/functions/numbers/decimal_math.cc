// Roots, powers and logarithms of decimals, with as many digits as PostgreSQL gives.
#include <mpfr.h>

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/expression/functions/numbers/number_functions.h"
#include "sql/engine/types/error.h"

namespace sql {
namespace {

constexpr int kSignificantDigitsMin = 16;
constexpr int kScaleMax = 1000;
constexpr double kLog10OfE = 0.434294481903252;

constexpr char kInvalidLogarithmArgument[] = "2201E";
constexpr char kInvalidPowerArgument[] = "2201F";

// e^x overflows from this x on, as in PostgreSQL.
constexpr double kExponentMax = 6000;

absl::Status NumericOverflow() {
  return SqlError(sqlstate::kNumberOutOfRange, "value overflows numeric format");
}

// MPFR caches constants for each thread, and does not free them when the thread ends.
struct MpfrCache {
  MpfrCache() = default;
  MpfrCache(const MpfrCache&) = delete;
  MpfrCache& operator=(const MpfrCache&) = delete;
  ~MpfrCache() { mpfr_free_cache2(MPFR_FREE_LOCAL_CACHE); }
};

// A binary floating-point number with the precision of `digits` decimal digits.
class Float {
 public:
  Float(const std::string& text, size_t digits) {
    thread_local MpfrCache cache;
    mpfr_init2(value_, static_cast<mpfr_prec_t>(digits * 10 / 3));
    mpfr_set_str(value_, text.c_str(), 10, MPFR_RNDN);
  }
  Float(const Float&) = delete;
  Float& operator=(const Float&) = delete;
  ~Float() { mpfr_clear(value_); }

  mpfr_ptr get() { return value_; }

  absl::StatusOr<Decimal> ToDecimal(int scale) {
    char* text = nullptr;
    if (mpfr_asprintf(&text, "%.*Rf", scale, value_) < 0) return NumericOverflow();
    absl::StatusOr<Decimal> result = Decimal::FromText(text);
    mpfr_free_str(text);
    return result;
  }

 private:
  mpfr_t value_;
};

int ScaleOf(int weight, const Decimal& a, const Decimal& b = Decimal()) {
  return std::min(std::max({kSignificantDigitsMin - weight, a.scale(), b.scale(), 0}), kScaleMax);
}

// Returns the decimal exponent of the leading digit of a nonzero value.
int WeightOf(const Decimal& value) {
  return static_cast<int>(value.digits().size()) - value.scale() - 1;
}

// `compute` replaces its first operand by the result, which has about `weight` digits before the
// point and is rounded to `scale` digits after it.
absl::StatusOr<Decimal> Computed(int weight, int scale, void (*compute)(mpfr_ptr, mpfr_ptr),
                                 const Decimal& a, const Decimal& b = Decimal()) {
  constexpr int kGuard = 20;
  const std::string first = a.ToText(), second = b.ToText();
  // The operands' digits count too, because they cancel in the logarithm of a number close to 1.
  // A long integer part cannot cancel, and MPFR cannot be interrupted, so only its start counts.
  const size_t cancelling = std::min<size_t>(first.size(), a.scale() + kScaleMax);
  const size_t digits = std::max(weight, 0) + scale + 2 * kGuard + cancelling + second.size();
  RETURN_IF_ERROR(runtime::CheckInterrupt());
  constexpr size_t kQuickDigitsMax = 2000;
  const runtime::SelfContained alone;
  if (digits > kQuickDigitsMax) alone.LeaveLoop();
  Float x(first, digits), y(second, digits);
  compute(x.get(), y.get());
  // Rounding in two steps restores an exact half, which binary digits can only approximate.
  const int guarded = scale + kGuard + static_cast<int>(cancelling);
  ASSIGN_OR_RETURN(const Decimal result, x.ToDecimal(std::min(guarded, Decimal::kScaleMax)));
  return result.Rounded(scale);
}

void ComputeRoot(mpfr_ptr x, mpfr_ptr) { mpfr_sqrt(x, x, MPFR_RNDN); }
void ComputeExp(mpfr_ptr x, mpfr_ptr) { mpfr_exp(x, x, MPFR_RNDN); }
void ComputeLn(mpfr_ptr x, mpfr_ptr) { mpfr_log(x, x, MPFR_RNDN); }
void ComputePower(mpfr_ptr x, mpfr_ptr y) { mpfr_pow(x, x, y, MPFR_RNDN); }
void ComputeLog(mpfr_ptr x, mpfr_ptr base) {
  mpfr_log(x, x, MPFR_RNDN);
  mpfr_log(base, base, MPFR_RNDN);
  mpfr_div(x, x, base, MPFR_RNDN);
}

// Estimates the decimal exponent of ln(value) in the same way as PostgreSQL.
int LogarithmWeight(const Decimal& value) {
  const double number = value.ToDouble();
  if (number >= 0.9 && number <= 1.1) {
    const absl::StatusOr<Decimal> distance = Decimal::Subtract(value, Decimal(1));
    return !distance.ok() || distance->sign() == 0 ? 0 : WeightOf(*distance);
  }
  const double logarithm =
      std::isfinite(number) && number > 0 ? std::log(number) : WeightOf(value) / kLog10OfE;
  return static_cast<int>(std::log10(std::abs(logarithm)));
}

absl::Status CheckLogarithm(const Decimal& value) {
  if (value.kind() == Decimal::Kind::kNegativeInfinity || value.sign() < 0) {
    return SqlError(kInvalidLogarithmArgument, "cannot take logarithm of a negative number");
  }
  if (value.is_number() && value.sign() == 0) {
    return SqlError(kInvalidLogarithmArgument, "cannot take logarithm of zero");
  }
  return absl::OkStatus();
}

bool IsWhole(const Decimal& value) { return value.Truncated(0) == value; }

// A double that behaves like `value` next to an infinity or NaN: it has the same sign, the same
// side of 1, and is odd, even or fractional as `value` is.
double StandIn(const Decimal& value) {
  const int size = Decimal::Compare(AbsoluteDecimal(value), Decimal(1));
  if (!value.is_number() || value.sign() == 0 || size == 0) return value.ToDouble();
  if (!IsWhole(value)) return value.sign() * (size < 0 ? 0.5 : 1.5);
  return value.sign() * (2 + (value.Truncated(0).digits().back() - '0') % 2);
}

absl::StatusOr<Decimal> SpecialPower(const Decimal& base, const Decimal& exponent) {
  ASSIGN_OR_RETURN(const double result, Power(StandIn(base), StandIn(exponent)));
  return Decimal::FromDouble(result);
}

// ln(|base| ^ exponent) to about eight digits. The scale of a power depends on this estimate.
absl::StatusOr<double> EstimateLnOfPower(const Decimal& base, const Decimal& exponent) {
  const Decimal size = AbsoluteDecimal(base);
  const int weight = LogarithmWeight(size), scale = std::max(8 - weight, 0);
  ASSIGN_OR_RETURN(const Decimal ln, Computed(weight, scale, ComputeLn, size));
  ASSIGN_OR_RETURN(const Decimal product, Decimal::Multiply(ln, exponent));
  return product.Rounded(scale).ToDouble();
}

}  // namespace

absl::StatusOr<Decimal> DecimalSquareRoot(const Decimal& value) {
  if (value.kind() == Decimal::Kind::kNegativeInfinity || value.sign() < 0) {
    return SqlError(kInvalidPowerArgument, "cannot take square root of a negative number");
  }
  if (!value.is_number()) return value;
  // PostgreSQL counts in groups of four digits.
  const int group = value.sign() == 0 ? 0 : static_cast<int>(std::floor(WeightOf(value) / 4.0));
  const int weight = (group + 1) * 2 - 1;
  return DecimalSquareRootAt(value, ScaleOf(weight, value));
}

absl::StatusOr<Decimal> DecimalSquareRootAt(const Decimal& value, int scale) {
  return Computed(WeightOf(value) / 2, scale, ComputeRoot, value);
}

absl::StatusOr<Decimal> DecimalExp(const Decimal& value) {
  if (value.kind() == Decimal::Kind::kNegativeInfinity) return Decimal(0);
  if (!value.is_number()) return value;
  const double exponent = value.ToDouble();
  if (exponent >= kExponentMax) return NumericOverflow();
  if (exponent <= -kExponentMax) return Decimal(0).Rounded(kScaleMax);
  const int weight = static_cast<int>(exponent * kLog10OfE);
  return Computed(weight, ScaleOf(weight, value), ComputeExp, value);
}

absl::StatusOr<Decimal> DecimalLn(const Decimal& value) {
  RETURN_IF_ERROR(CheckLogarithm(value));
  if (!value.is_number()) return value;
  const int weight = LogarithmWeight(value);
  return Computed(weight, ScaleOf(weight, value), ComputeLn, value);
}

absl::StatusOr<Decimal> DecimalLog(const Decimal& base, const Decimal& value) {
  if (base.kind() == Decimal::Kind::kNaN) return base;
  if (value.kind() == Decimal::Kind::kNaN) return value;
  RETURN_IF_ERROR(CheckLogarithm(base));
  RETURN_IF_ERROR(CheckLogarithm(value));
  if (!base.is_number())
    return value.is_number() ? Decimal(0) : Decimal::OfKind(Decimal::Kind::kNaN);
  if (!value.is_number()) return value;
  if (base == Decimal(1)) return DivisionByZero();
  const int weight = LogarithmWeight(value) - LogarithmWeight(base);
  return Computed(weight, ScaleOf(weight, base, value), ComputeLog, value, base);
}

absl::StatusOr<Decimal> DecimalPower(const Decimal& base, const Decimal& exponent) {
  if (!base.is_number() || !exponent.is_number()) return SpecialPower(base, exponent);
  if (base.sign() == 0 && exponent.sign() < 0) {
    return SqlError(kInvalidPowerArgument, "zero raised to a negative power is undefined");
  }
  if (base.sign() < 0 && !IsWhole(exponent)) {
    return SqlError(kInvalidPowerArgument,
                    "a negative number raised to a non-integer power yields a complex result");
  }
  const bool is_integer = IsWhole(exponent) && exponent.ToInteger(TypeId::kInteger).ok();
  if (base.sign() == 0) {
    return Decimal(exponent.sign() == 0)
        .Rounded(is_integer ? ScaleOf(0, base) : kSignificantDigitsMin);
  }
  constexpr double kWeightMax = 131073;
  ASSIGN_OR_RETURN(const double ln, EstimateLnOfPower(base, exponent));
  if (is_integer ? ln * kLog10OfE > kWeightMax : ln >= kExponentMax) return NumericOverflow();
  const int weight = static_cast<int>(std::max(ln, -kExponentMax) * kLog10OfE);
  const int scale = is_integer ? ScaleOf(0, base) : ScaleOf(weight, base, exponent);
  if (weight < -scale - 1) return Decimal(0).Rounded(scale);
  return Computed(weight, scale, ComputePower, base, exponent);
}

}  // namespace sql
