// The operators, functions and casts of money, whose values are numbers of cents.
#include <algorithm>
#include <cmath>
#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/types/span.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/casts/casts.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/numbers/decimal.h"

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

std::string WordsBelowThousand(uint64_t number) {
  constexpr const char* kOnes[] = {"zero",    "one",     "two",       "three",    "four",
                                   "five",    "six",     "seven",     "eight",    "nine",
                                   "ten",     "eleven",  "twelve",    "thirteen", "fourteen",
                                   "fifteen", "sixteen", "seventeen", "eighteen", "nineteen"};
  constexpr const char* kTens[] = {"twenty", "thirty",  "forty",  "fifty",
                                   "sixty",  "seventy", "eighty", "ninety"};
  if (number < 20) return kOnes[number];
  const bool hundreds = number >= 100;
  const uint64_t rest = number % (hundreds ? 100 : 10);
  std::string words =
      hundreds ? absl::StrCat(kOnes[number / 100], " hundred") : kTens[(number / 10) - 2];
  if (rest > 0)
    absl::StrAppend(&words, hundreds && rest < 20 ? " and " : " ", WordsBelowThousand(rest));
  return words;
}

// As in PostgreSQL, whole thousands have two blanks before "dollars".
std::string MoneyInWords(int64_t amount) {
  const auto bits = static_cast<uint64_t>(amount);
  const uint64_t cents = amount < 0 ? 0 - bits : bits, dollars = cents / 100;
  std::string words = amount < 0 ? "minus " : "";
  uint64_t unit = 1'000'000'000'000'000;
  for (const char* const name :
       {" quadrillion ", " trillion ", " billion ", " million ", " thousand ", ""}) {
    if (const uint64_t count = dollars / unit % 1000; count > 0)
      absl::StrAppend(&words, WordsBelowThousand(count), name);
    unit /= 1000;
  }
  absl::StrAppend(&words, dollars == 0 ? "zero" : "",
                  dollars == 1 ? " dollar and " : " dollars and ", WordsBelowThousand(cents % 100),
                  cents % 100 == 1 ? " cent" : " cents");
  words[0] = absl::ascii_toupper(static_cast<unsigned char>(words[0]));
  return words;
}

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
    {"cash_words(money) text", Wrap<MoneyInWords>},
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
