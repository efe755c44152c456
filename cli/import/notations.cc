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
#include "absl/strings/strip.h"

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

bool TakeGroupMark(absl::string_view* text, char decimal_mark) {
  const std::array marks = {
      decimal_mark == '.' ? "," : ".", " ", "'", "\u2019", "\u00A0", "\u202F"};
  return std::ranges::any_of(marks,
                             [text](const char* mark) { return absl::ConsumePrefix(text, mark); });
}

// Returns -1 unless `digits` has one to four digits.
int SmallNumber(absl::string_view digits) {
  int number = 0;
  return digits.size() <= 4 && absl::SimpleAtoi(digits, &number) ? number : -1;
}

// Returns 0 unless `word` is the English name of a month, or at least three letters of it.
int MonthNamed(absl::string_view word) {
  constexpr std::array kMonths = {"january",   "february", "march",    "april",
                                  "may",       "june",     "july",     "august",
                                  "september", "october",  "november", "december"};
  for (int i = 0; i < 12 && word.size() >= 3; ++i) {
    if (absl::StartsWithIgnoreCase(kMonths[i], word)) return i + 1;
  }
  return 0;
}

std::optional<std::string> TakeDate(absl::string_view* text, DateOrder order, int first_year) {
  std::array<absl::string_view, 3> parts;
  for (size_t i = 0; i < parts.size(); ++i) {
    if (i > 0)
      TakeWhile(text,
                [](unsigned char c) { return absl::StrContains("-/., ", static_cast<char>(c)); });
    parts[i] = TakeDigits(text);
    if (parts[i].empty()) parts[i] = TakeWhile(text, absl::ascii_isalpha);
  }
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
  const bool is_offset = text.size() >= 3 && (text[0] == '+' || text[0] == '-') &&
                         text.find_first_not_of("0123456789:", 1) == absl::string_view::npos;
  if (!text.empty() && !is_offset) return std::nullopt;
  return absl::StrCat(absl::StrFormat("%02d:%02d:%02d", hour, minute, second),
                      fraction.empty() ? "" : ".", fraction, text.empty() ? "" : " ", text);
}

}  // namespace

std::optional<std::string> ReadNumber(absl::string_view text, char decimal_mark, bool allow_codes) {
  const bool negative = absl::ConsumePrefix(&text, "-") || absl::ConsumePrefix(&text, "\u2212");
  const bool plus = !negative && absl::ConsumePrefix(&text, "+");
  std::string number(TakeDigits(&text));
  const bool may_group = !number.empty() && number.size() <= 3 && number[0] != '0';
  while (may_group && !text.empty() && TakeGroupMark(&text, decimal_mark)) {
    const absl::string_view group = TakeDigits(&text);
    if (group.size() != 3) return std::nullopt;
    absl::StrAppend(&number, group);
  }
  const bool is_code =
      (number.size() > 1 && number[0] == '0') || (plus && number.size() > 6 && text.empty());
  if (is_code && !allow_codes) return std::nullopt;
  if (absl::ConsumePrefix(&text, absl::string_view(&decimal_mark, 1))) {
    absl::StrAppend(&number, ".", TakeDigits(&text));
  }
  if (number.empty() || number.back() == '.') return std::nullopt;
  if (absl::StartsWithIgnoreCase(text, "e")) {
    // Text such as "12E3" is more often an identifier than a number.
    const bool is_plain = !absl::StrContains(number, '.') && text.find_first_of("+-") != 1;
    int exponent = 0;
    if ((is_plain && !allow_codes) || text.size() > 5 ||
        !absl::SimpleAtoi(text.substr(1), &exponent))
      return std::nullopt;
    absl::StrAppend(&number, "e", exponent);
  } else if (!text.empty()) {
    return std::nullopt;
  }
  return negative ? "-" + number : number;
}

std::optional<std::string> ReadMoment(absl::string_view text, DateOrder order, int first_year) {
  std::optional<std::string> date = TakeDate(&text, order, first_year);
  if (!date || text.empty()) return date;
  TakeWhile(&text, [](unsigned char c) { return c == 'T' || c == ' ' || c == ','; });
  const std::optional<std::string> time = ReadTimeAndZone(text);
  if (!time) return std::nullopt;
  return absl::StrCat(*date, " ", *time);
}

bool IsNumberOrDate(absl::string_view text) {
  return ReadNumber(text, '.', true) || ReadNumber(text, ',', true) ||
         ReadMoment(text, DateOrder::kDayFirst, 2000) ||
         ReadMoment(text, DateOrder::kMonthFirst, 2000);
}

}  // namespace cli
