// The operators, functions and casts of money, whose values are numbers of cents.
#include <algorithm>
#include <cmath>
#include <cstdint>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "runtime/status_macros.h"
#include "sql/expression/casts/casts.h"
#include "sql/expression/registry.h"
#include "sql/expression/wrap.h"
#include "sql/types/error.h"
#include "sql/types/numbers/decimal.h"

namespace sql {
namespace {

using Cents = absl::StatusOr<int64_t>;

absl::Status MoneyOutOfRange() {
  return SqlError(sqlstate::kNumberOutOfRange, "money out of range");
}
absl::Status MoneyDividedByZero() {
  return SqlError(sqlstate::kDivisionByZero, "division by zero");
}

Cents CheckedCents(__int128 cents) {
  if (cents < INT64_MIN || cents > INT64_MAX) return MoneyOutOfRange();
  return static_cast<int64_t>(cents);
}

Cents RoundedCents(double cents) {
  if (std::isnan(cents) || std::abs(cents) > 0x1p63) return MoneyOutOfRange();
  return CheckedCents(static_cast<__int128>(std::rint(cents)));
}

Cents AddMoney(int64_t a, int64_t b) { return CheckedCents(__int128{a} + b); }
Cents SubtractMoney(int64_t a, int64_t b) { return CheckedCents(__int128{a} - b); }
Cents MultiplyMoney(int64_t a, int64_t b) { return CheckedCents(__int128{a} * b); }
Cents MoneyTimesReal(int64_t a, double b) { return RoundedCents(static_cast<double>(a) * b); }
Cents RealTimesMoney(double a, int64_t b) { return MoneyTimesReal(b, a); }
Cents DivideMoney(int64_t a, int64_t b) {
  return b == 0 ? MoneyDividedByZero() : CheckedCents(__int128{a} / b);
}
Cents DivideMoneyByReal(int64_t a, double b) {
  return b == 0 ? MoneyDividedByZero() : RoundedCents(static_cast<double>(a) / b);
}
absl::StatusOr<double> RatioOfMoney(int64_t a, int64_t b) {
  if (b == 0) return MoneyDividedByZero();
  return static_cast<double>(a) / static_cast<double>(b);
}
int64_t LargerMoney(int64_t a, int64_t b) { return std::max(a, b); }
int64_t SmallerMoney(int64_t a, int64_t b) { return std::min(a, b); }

Cents MoneyOfInteger(int64_t dollars) { return MultiplyMoney(dollars, 100); }
Cents MoneyOfDecimal(const Decimal& dollars) {
  ASSIGN_OR_RETURN(const Decimal cents, Decimal::Multiply(dollars, Decimal(100)));
  return cents.ToInteger(TypeId::kBigint);
}
Decimal DecimalOfMoney(int64_t cents) { return Decimal::FromScaled(cents, 2); }

constexpr FunctionEntry kMoneyFunctions[] = {
    {"+(money, money) money", Wrap<AddMoney>},
    {"-(money, money) money", Wrap<SubtractMoney>},
    {"/(money, money) float8", Wrap<RatioOfMoney>},
    {"*(money, int2) money", Wrap<MultiplyMoney>},
    {"*(int2, money) money", Wrap<MultiplyMoney>},
    {"/(money, int2) money", Wrap<DivideMoney>},
    {"*(money, int4) money", Wrap<MultiplyMoney>},
    {"*(int4, money) money", Wrap<MultiplyMoney>},
    {"/(money, int4) money", Wrap<DivideMoney>},
    {"*(money, int8) money", Wrap<MultiplyMoney>},
    {"*(int8, money) money", Wrap<MultiplyMoney>},
    {"/(money, int8) money", Wrap<DivideMoney>},
    {"*(money, float8) money", Wrap<MoneyTimesReal>},
    {"*(float8, money) money", Wrap<RealTimesMoney>},
    {"/(money, float8) money", Wrap<DivideMoneyByReal>},
    {"cashlarger(money, money) money", Wrap<LargerMoney>},
    {"cashsmaller(money, money) money", Wrap<SmallerMoney>},
};

constexpr CastEntry kMoneyCasts[] = {
    {"money(int4) money", Wrap<MoneyOfInteger>, CastContext::kAssignment},
    {"money(int8) money", Wrap<MoneyOfInteger>, CastContext::kAssignment},
    {"money(numeric) money", Wrap<MoneyOfDecimal>, CastContext::kAssignment},
    {"numeric(money) numeric", Wrap<DecimalOfMoney>, CastContext::kAssignment},
};

}  // namespace

FunctionEntries MoneyFunctions() { return kMoneyFunctions; }
absl::Span<const CastEntry> MoneyCasts() { return kMoneyCasts; }

}  // namespace sql
