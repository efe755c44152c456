#include "workload/sql/script/value.h"

#include <algorithm>
#include <cmath>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "runtime/base/status_macros.h"

namespace workload::script {

std::string ToText(const Value& value) {
  if (const auto* const truth = std::get_if<bool>(&value)) return *truth ? "true" : "false";
  if (const auto* const integer = std::get_if<int64_t>(&value)) return absl::StrCat(*integer);
  if (const auto* const real = std::get_if<double>(&value)) return absl::StrFormat("%.15g", *real);
  if (const auto* const text = std::get_if<std::string>(&value)) return *text;
  return "NULL";
}

absl::StatusOr<Value> ParseValue(absl::string_view text) {
  const std::string word = absl::AsciiStrToLower(text);
  const auto begins = [&word](const char* whole) {
    return !word.empty() && absl::StartsWith(whole, word);
  };
  if (word == "null") return Value();
  if (begins("true") || begins("yes") || word == "on") return Value(true);
  if (begins("false") || begins("no") || word == "of" || word == "off") return Value(false);
  if (int64_t integer = 0; absl::SimpleAtoi(word, &integer)) return Value(integer);
  double real = 0;
  if (!absl::SimpleAtod(word, &real))
    return absl::InvalidArgumentError(absl::StrCat("'", text, "' is not a number or a Boolean"));
  if (word.find_first_not_of("+-0123456789") == std::string::npos || !std::isfinite(real))
    return absl::InvalidArgumentError(absl::StrCat(text, " is out of range"));
  return Value(real);
}

bool IsTrue(const Value& value) { return value == Value(true) || ToDouble(value).value_or(0) != 0; }

absl::StatusOr<int64_t> ToInteger(const Value& value) {
  if (const auto* const integer = std::get_if<int64_t>(&value)) return *integer;
  ASSIGN_OR_RETURN(const double real, ToDouble(value));
  if (real >= -0x1p63 && real < 0x1p63) return static_cast<int64_t>(std::rint(real));
  return absl::InvalidArgumentError(ToText(value) + " is out of range for an integer");
}

absl::StatusOr<double> ToDouble(const Value& value) {
  if (const auto* const real = std::get_if<double>(&value)) return *real;
  if (const auto* const whole = std::get_if<int64_t>(&value)) return static_cast<double>(*whole);
  return absl::InvalidArgumentError(ToText(value) + " is not a number");
}

size_t NameLength(absl::string_view text) {
  if (text.empty() || absl::ascii_isdigit(text[0])) return 0;
  const auto is_part = [](char c) { return absl::ascii_isalnum(c) || c == '_' || (c & 0x80) != 0; };
  return static_cast<size_t>(std::ranges::find_if_not(text, is_part) - text.begin());
}

std::string Substitute(absl::string_view text, const Variables& variables) {
  std::string result;
  for (size_t colon = text.find(':'); colon != text.npos; colon = text.find(':')) {
    const size_t name = std::min(text.find_first_not_of(':', colon), text.size());
    const size_t length = NameLength(text.substr(name));
    const auto found = variables.find(std::string(text.substr(name, length)));
    if (name == colon + 1 && found != variables.end()) {
      absl::StrAppend(&result, text.substr(0, colon), ToText(found->second));
    } else {
      absl::StrAppend(&result, text.substr(0, name + length));
    }
    text.remove_prefix(name + length);
  }
  return absl::StrCat(result, text);
}

}  // namespace workload::script
