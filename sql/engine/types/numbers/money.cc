// The record of the type money (type_record.h). A value is a number of cents. Its text is that of
// the locale C, such as -$1,234.50.
#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "absl/types/span.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/binary_format.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/type_record.h"

namespace sql {
namespace {

// Drops the blanks and a dollar sign at the start.
absl::string_view AfterDollarSign(absl::string_view text) {
  return absl::StripLeadingAsciiWhitespace(
      absl::StripPrefix(absl::StripLeadingAsciiWhitespace(text), "$"));
}

absl::string_view TakeDigitsOfMoney(absl::string_view* text) {
  const absl::string_view digits = text->substr(0, text->find_first_not_of("0123456789,"));
  text->remove_prefix(digits.size());
  return digits;
}

absl::StatusOr<int64_t> ParseMoney(absl::string_view text) {
  RETURN_IF_ERROR(CheckText(text));
  absl::string_view rest = AfterDollarSign(text);
  bool negative = absl::ConsumePrefix(&rest, "-") || absl::ConsumePrefix(&rest, "(");
  if (!negative) absl::ConsumePrefix(&rest, "+");
  rest = AfterDollarSign(rest);
  std::string whole(TakeDigitsOfMoney(&rest));
  std::string fraction(absl::ConsumePrefix(&rest, ".") ? TakeDigitsOfMoney(&rest) : "");
  if (rest.find_first_not_of(" \t\n\r\f\v)+-$") != absl::string_view::npos) {
    return SqlError(sqlstate::kInvalidText,
                    absl::StrCat("invalid input syntax for type money: \"", text, "\""));
  }
  negative |= absl::StrContains(rest, '-');
  std::erase(whole, ',');
  std::erase(fraction, ',');
  fraction.resize(3, '0');
  const int rounding = fraction[2] < '5' ? 0 : negative ? -1 : 1;
  int64_t cents = 0;
  if (absl::SimpleAtoi(absl::StrCat(negative ? "-" : "", whole, fraction.substr(0, 2)), &cents) &&
      !__builtin_add_overflow(cents, rounding, &cents)) {
    return cents;
  }
  return SqlError(sqlstate::kNumberOutOfRange,
                  absl::StrCat("value \"", text, "\" is out of range for type money"));
}

void AppendMoney(const Type& /*type*/, const Datum& value, const FormatOptions& /*options*/,
                 std::string* out) {
  const int64_t cents = value.integer();
  std::string whole = absl::StrCat(std::abs(cents / 100));
  for (size_t end = whole.size(); end > 3; end -= 3) whole.insert(end - 3, ",");
  absl::StrAppend(out, cents < 0 ? "-$" : "$", whole, ".",
                  absl::Dec(std::abs(cents % 100), absl::kZeroPad2));
}

constexpr TypeRecord kMoneyTypeRecords[] = {
    {.id = TypeId::kMoney,
     .listing = {"money", 790, 791, 886, 8, 'd', TypeCategory::kNumber},
     .held_as = Datum::Kind::kInteger,
     .text = {ParseWith<ParseMoney>, AppendMoney},
     .binary = kSentAsInteger<int64_t>,
     .order = kIntegerOrder},
};

}  // namespace

absl::Span<const TypeRecord> MoneyTypes() { return kMoneyTypeRecords; }

}  // namespace sql
