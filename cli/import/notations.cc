#include "cli/import/notations.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "absl/types/span.h"

namespace cli {

namespace {

absl::string_view TakeWhile(absl::string_view* text, bool (*test)(unsigned char)) {
  const absl::string_view taken =
      text->substr(0, std::ranges::find_if_not(*text, test) - text->begin());
  text->remove_prefix(taken.size());
  return taken;
}
absl::string_view TakeDigits(absl::string_view* text) {
  return TakeWhile(text, absl::ascii_isdigit);
}

// Removes the first of `choices` that `text` starts with, and returns it.
absl::string_view TakeOneOf(absl::string_view* text, absl::Span<const absl::string_view> choices) {
  if (text->empty() || absl::ascii_isdigit(text->front())) return {};
  for (const absl::string_view choice : choices) {
    if (text->front() == choice.front() && absl::ConsumePrefix(text, choice)) return choice;
  }
  return {};
}

void TakeSpaces(absl::string_view* text) {
  static constexpr absl::string_view kSpaces[] = {" ", "\u00A0", "\u202F"};
  while (!TakeOneOf(text, kSpaces).empty()) {
  }
}

bool TakeMinus(absl::string_view* text) {
  static constexpr absl::string_view kSigns[] = {"-", "\u2212"};
  return !TakeOneOf(text, kSigns).empty();
}

// Removes a currency or a percent sign, and the spaces around it.
absl::string_view TakeUnit(absl::string_view* text) {
  static constexpr absl::string_view kUnits[] = {
      "$",   "€",   "£",   "¥",   "%",   "₹",   "₩",   "₽",   "₺",   "₪",   "₴",
      "₫",   "฿",   "₱",   "₦",   "￥",  "円",  "US$", "R$",  "A$",  "C$",  "CA$",
      "HK$", "NZ$", "zł",  "Kč",  "kr.", "kr",  "USD", "EUR", "GBP", "CHF", "JPY",
      "CNY", "CAD", "AUD", "INR", "SEK", "NOK", "DKK", "PLN"};
  // This spares most numbers and dates the search.
  if (text->empty() || (text->front() >= '(' && text->front() <= ':')) return {};
  absl::string_view rest = *text;
  TakeSpaces(&rest);
  const absl::string_view unit = TakeOneOf(&rest, kUnits);
  if (unit.empty()) return unit;
  // Letters directly before digits, as in CAD100, make a code.
  if (absl::ascii_isalpha(unit.back()) && !rest.empty() && absl::ascii_isdigit(rest[0])) return {};
  TakeSpaces(&rest);
  *text = rest;
  return unit;
}

// Removes digits that may be grouped in threes, or in the Indian way: 12,34,567.
bool TakeWholePart(absl::string_view* text, char decimal_mark, WrittenNumber* number) {
  const absl::string_view start = *text;
  number->value = std::string(TakeDigits(text));
  const size_t first = number->value.size();
  size_t last = 0;
  bool indian = false;
  while (first >= 1 && first <= 3 && start[0] != '0' && !text->empty() &&
         text->front() != decimal_mark) {
    absl::string_view rest = *text;
    const absl::string_view mark = TakeOneOf(
        &rest, {decimal_mark == '.' ? "," : ".", " ", "'", "\u2019", "\u00A0", "\u202F", "\u2009"});
    const absl::string_view group = TakeDigits(&rest);
    if (mark.empty() || group.empty()) break;
    if (last == 0) indian = mark == "," && first <= 2 && group.size() == 2;
    if (last != 0 && (mark != number->group_mark || last != (indian ? 2 : 3))) return false;
    number->group_mark = mark;
    last = group.size();
    absl::StrAppend(&number->value, group);
    *text = rest;
  }
  number->whole = start.substr(0, start.size() - text->size());
  number->whole_digits = static_cast<int>(number->value.size());
  return last == 0 || last == 3;
}

// Removes a number without its sign and unit.
bool TakeMagnitude(absl::string_view* text, char decimal_mark, WrittenNumber* number) {
  if (!TakeWholePart(text, decimal_mark, number)) return false;
  if (absl::ConsumePrefix(text, absl::string_view(&decimal_mark, 1))) {
    number->fraction = TakeDigits(text);
    if (number->fraction.empty()) return false;
    absl::StrAppend(&number->value, ".", number->fraction);
  }
  if (number->value.empty()) return false;
  if (int exponent = 0; absl::StartsWithIgnoreCase(*text, "e") && text->size() <= 5 &&
                        !absl::StrContains(*text, ' ') &&
                        absl::SimpleAtoi(text->substr(1), &exponent)) {
    number->exponent = exponent;
    absl::StrAppend(&number->value, "e", exponent);
    *text = {};
  }
  return true;
}

// Returns -1 unless `digits` has one to four digits.
int SmallNumber(absl::string_view digits) {
  int number = 0;
  return digits.size() <= 4 && absl::SimpleAtoi(digits, &number) ? number : -1;
}

// Returns 0 unless `word` is the English name of a month, or at least three letters of it.
int MonthNamed(absl::string_view word) {
  if (word.empty() || !absl::ascii_isalpha(word[0])) return 0;
  constexpr std::array kMonths = {"january",   "february", "march",    "april",
                                  "may",       "june",     "july",     "august",
                                  "september", "october",  "november", "december"};
  for (int i = 0; i < 12 && word.size() >= 3; ++i) {
    if (absl::StartsWithIgnoreCase(kMonths[i], word)) return i + 1;
  }
  return 0;
}

// Whether the marks between three numbers are those of a date. They are not in the list 1,2,2024
// or in the version 2024.1.5.
bool AreDateMarks(const std::array<absl::string_view, 3>& parts,
                  const std::array<absl::string_view, 2>& marks) {
  if (marks[0] != marks[1] || marks[0].empty() || absl::StrContains(marks[0], ',')) return false;
  const bool padded = parts[1].size() == 2 && parts[2].size() >= 2;
  return padded || (marks[0] != " " && (marks[0] != "." || parts[0].size() != 4));
}

std::optional<std::string> TakeDate(absl::string_view* text, DateOrder order, int first_year) {
  const auto is_mark = [](unsigned char c) {
    return c == '-' || c == '/' || c == '.' || c == ',' || c == ' ';
  };
  std::array<absl::string_view, 3> parts;
  std::array<absl::string_view, 2> marks;
  for (size_t i = 0; i < parts.size(); ++i) {
    if (i > 0) marks[i - 1] = TakeWhile(text, is_mark);
    parts[i] = TakeDigits(text);
    if (parts[i].empty()) parts[i] = TakeWhile(text, absl::ascii_isalpha);
    if (parts[i].empty()) return std::nullopt;
  }
  if (MonthNamed(parts[0]) + MonthNamed(parts[1]) == 0 && !AreDateMarks(parts, marks))
    return std::nullopt;
  auto& [day, month, year] = parts;
  if (MonthNamed(day) != 0) {
    std::swap(day, month);
  } else if (day.size() == 4 || order == DateOrder::kYearFirst) {
    std::swap(day, year);
  } else if (order == DateOrder::kMonthFirst && MonthNamed(month) == 0) {
    day.swap(month);
  }
  int y = SmallNumber(year);
  const int m = std::max(MonthNamed(month), SmallNumber(month));
  const int d = SmallNumber(day);
  if (y < 0 || m > 12 || d < 1 || day.size() > 2) return std::nullopt;
  if (year.size() == 2 && first_year != 0) {
    y = first_year + ((y + 100 - (first_year % 100)) % 100);
  } else if (year.size() != 4 || y == 0) {
    return std::nullopt;
  }
  if (!(std::chrono::year(y) / m / d).ok()) return std::nullopt;
  return absl::StrFormat("%04d-%02d-%02d", y, m, d);
}

// Whether `text` is an offset from UTC, such as +05, +0530 or -03:30.
bool IsUtcOffset(absl::string_view text) {
  if (TakeOneOf(&text, {"+", "-"}).empty() || text.size() < 2) return false;
  const int hours = SmallNumber(text.substr(0, 2));
  return hours >= 0 && hours <= 15 &&
         text.find_first_not_of("0123456789:") == absl::string_view::npos;
}

std::optional<std::string> ReadTimeAndZone(absl::string_view text) {
  int hour = SmallNumber(TakeDigits(&text));
  const int minute = absl::ConsumePrefix(&text, ":") ? SmallNumber(TakeDigits(&text)) : -1;
  const int second = absl::ConsumePrefix(&text, ":") ? SmallNumber(TakeDigits(&text)) : 0;
  absl::string_view fraction = absl::ConsumePrefix(&text, ".") ? TakeDigits(&text) : "";
  while (absl::ConsumeSuffix(&fraction, "0")) {
  }
  absl::ConsumePrefix(&text, "\u202F");
  text = absl::StripLeadingAsciiWhitespace(text);
  const bool pm = absl::StartsWithIgnoreCase(text, "pm");
  if (pm || absl::StartsWithIgnoreCase(text, "am")) {
    if (hour < 1 || hour > 12) return std::nullopt;
    hour = (hour % 12) + (pm ? 12 : 0);
    text = absl::StripLeadingAsciiWhitespace(text.substr(2));
  }
  if (std::min({hour, minute, second}) < 0 || hour > 23 || std::max(minute, second) > 59)
    return std::nullopt;
  if (fraction.size() > 6) return std::nullopt;  // A timestamp would round it.
  if (text == "Z" || text == "UTC" || text == "GMT") text = "+00";
  if (!text.empty() && !IsUtcOffset(text)) return std::nullopt;
  return absl::StrCat(absl::StrFormat("%02d:%02d:%02d", hour, minute, second),
                      fraction.empty() ? "" : ".", fraction, text.empty() ? "" : " ", text);
}

bool IsCodeForm(absl::string_view text) {
  if (absl::StrContains(text, ' ')) return false;
  const size_t at = text.find('@');
  if (absl::StrContains(text, "://") || (at > 0 && text.find('.', at) != absl::string_view::npos))
    return true;
  const auto is_mark = [](char c) { return c == '.' || c == ':' || c == '-'; };
  return std::ranges::all_of(text, [&](char c) { return is_mark(c) || absl::ascii_isxdigit(c); }) &&
         std::ranges::any_of(text, absl::ascii_isdigit) &&
         (std::ranges::count_if(text, is_mark) > 1 || absl::StrContains(text, ':'));
}

}  // namespace

std::optional<WrittenNumber> ReadNumber(absl::string_view text, char decimal_mark) {
  using Sign = WrittenNumber::Sign;
  if (std::ranges::none_of(text, absl::ascii_isdigit)) return std::nullopt;
  WrittenNumber number;
  const auto take_unit = [&] {
    if (number.unit.empty() && !text.empty()) number.unit = TakeUnit(&text);
  };
  take_unit();
  const bool parenthesis = absl::ConsumePrefix(&text, "(");
  if (parenthesis) {
    number.sign = Sign::kAccounting;
  } else if (TakeMinus(&text)) {
    number.sign = Sign::kMinus;
  } else if (absl::ConsumePrefix(&text, "+")) {
    number.sign = Sign::kPlus;
  }
  take_unit();
  if (!TakeMagnitude(&text, decimal_mark, &number)) return std::nullopt;
  take_unit();
  if (parenthesis && !absl::ConsumePrefix(&text, ")")) return std::nullopt;
  if (number.sign == Sign::kNone && TakeMinus(&text)) number.sign = Sign::kAccounting;
  take_unit();
  if (!text.empty()) return std::nullopt;
  if (number.sign == Sign::kMinus || number.sign == Sign::kAccounting) number.value.insert(0, "-");
  return number;
}

std::optional<std::string> ReadMoment(absl::string_view text, DateOrder order, int first_year) {
  std::optional<std::string> date = TakeDate(&text, order, first_year);
  if (!date || text.empty()) return date;
  TakeWhile(&text, [](unsigned char c) { return c == 'T' || c == ' ' || c == ','; });
  const std::optional<std::string> time = ReadTimeAndZone(text);
  if (!time) return std::nullopt;
  return absl::StrCat(*date, " ", *time);
}

std::optional<std::string> ReadTextFormula(absl::string_view text) {
  if (!absl::ConsumePrefix(&text, "=\"") || !absl::ConsumeSuffix(&text, "\"")) return std::nullopt;
  // A single quote inside belongs to a longer formula, such as ="a"&"b".
  if (absl::StrContains(absl::StrReplaceAll(text, {{"\"\"", ""}}), '"')) return std::nullopt;
  return absl::StrReplaceAll(text, {{"\"\"", "\""}});
}

bool IsNullMarker(absl::string_view text) {
  static constexpr absl::string_view kMarkers[] = {"",     "null", "none", "na", "n/a",
                                                   "#n/a", "nan",  "-",    "\\N"};
  if (text.size() > 4 || (!text.empty() && absl::ascii_isdigit(text[0]))) return false;
  return std::ranges::any_of(
      kMarkers, [text](absl::string_view marker) { return absl::EqualsIgnoreCase(text, marker); });
}

ValueForm FormOfValue(absl::string_view text) {
  text = absl::StripAsciiWhitespace(text);
  if (IsNullMarker(text)) return ValueForm::kMissing;
  if (ReadNumber(text, '.') || ReadNumber(text, ',')) return ValueForm::kNumber;
  if (ReadMoment(text, DateOrder::kDayFirst, 2000) ||
      ReadMoment(text, DateOrder::kMonthFirst, 2000))
    return ValueForm::kDate;
  if (absl::EqualsIgnoreCase(text, "true") || absl::EqualsIgnoreCase(text, "false"))
    return ValueForm::kBoolean;
  return IsCodeForm(text) ? ValueForm::kCode : ValueForm::kText;
}

}  // namespace cli
