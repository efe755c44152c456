#include "sql/engine/types/numbers/number_text.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstdlib>
#include <limits>
#include <system_error>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/strip.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/internal_error.h"

namespace sql {
namespace {

absl::Status InvalidInput(const Type& type, absl::string_view text) {
  return SqlError(sqlstate::kInvalidText, absl::StrCat("invalid input syntax for type ",
                                                       TypeName({type.id}), ": \"", text, "\""));
}

struct IntegerRange {
  int64_t min;
  int64_t max;
};

IntegerRange RangeOf(TypeId type) {
  if (type == TypeId::kBigint) {
    return {std::numeric_limits<int64_t>::min(), std::numeric_limits<int64_t>::max()};
  }
  if (type == TypeId::kSmallint) return {-32'768, 32'767};
  constexpr int64_t kIntegerMin = std::numeric_limits<int32_t>::min();
  // An oid is unsigned, but PostgreSQL accepts a negative number and reinterprets its bits.
  if (IsRegistered(type)) return {kIntegerMin, std::numeric_limits<uint32_t>::max()};
  return {kIntegerMin, std::numeric_limits<int32_t>::max()};
}

// The digits and the exponent of a number in the form "d.ddde+xx".
struct Scientific {
  std::string digits;
  int exponent = 0;
};

Scientific Split(const char* begin, const char* end) {
  const absl::string_view text(begin, static_cast<size_t>(end - begin));
  const size_t e = text.find('e');
  Scientific split{.digits = std::string(text.substr(0, 1))};
  if (e > 2) absl::StrAppend(&split.digits, text.substr(2, e - 2));
  if (e == absl::string_view::npos || !absl::SimpleAtoi(text.substr(e + 1), &split.exponent))
    BrokenInvariant("a number in scientific notation has no exponent");
  return split;
}

// Whether `decimal` is exactly halfway between `value` and an adjacent float. This happens only for
// integers so large that adjacent floats are more than 1 apart.
template <typename Float>
bool IsHalfway(Float value, const Scientific& decimal) {
  using Whole = unsigned __int128;
  constexpr double kWholeEnd = 1e38;
  const int zeros = decimal.exponent + 1 - static_cast<int>(decimal.digits.size());
  if (zeros < 0 || static_cast<double>(value) >= kWholeEnd) return false;
  Whole read = 0;
  for (const char digit : decimal.digits) read = read * 10 + static_cast<Whole>(digit - '0');
  for (int i = 0; i < zeros; ++i) read *= 10;
  const auto own = static_cast<Whole>(value);
  if (read == own) return false;
  const Float end = read > own ? std::numeric_limits<Float>::infinity() : Float{0};
  const auto neighbour = static_cast<Whole>(std::nextafter(value, end));
  return read > own ? (read - own) * 2 == neighbour - own : (own - read) * 2 == own - neighbour;
}

// Returns the fewest digits that parse as the positive `value`, however the parser breaks ties.
template <typename Float>
Scientific Shortest(Float value) {
  char buffer[40];
  char* const end = buffer + sizeof(buffer);
  Scientific shortest =
      Split(buffer, std::to_chars(buffer, end, value, std::chars_format::scientific).ptr);
  while (IsHalfway(value, shortest)) {
    const int behind_point = static_cast<int>(shortest.digits.size());
    shortest = Split(
        buffer, std::to_chars(buffer, end, value, std::chars_format::scientific, behind_point).ptr);
  }
  return shortest;
}

template <typename Float>
void AppendShortest(Float value, int plain_exponent_end, std::string* out) {
  if (std::signbit(value)) out->push_back('-');
  auto [digits, exponent] = Shortest(std::abs(value));
  if (exponent < -4 || exponent >= plain_exponent_end) {
    if (digits.size() > 1) digits.insert(1, 1, '.');
    absl::StrAppendFormat(out, "%se%+03d", digits, exponent);
    return;
  }
  if (exponent < 0) {
    absl::StrAppend(out, "0.", std::string(static_cast<size_t>(-exponent - 1), '0'), digits);
    return;
  }
  const auto whole = static_cast<size_t>(exponent) + 1;
  if (digits.size() > whole) {
    digits.insert(whole, 1, '.');
  } else {
    digits.append(whole - digits.size(), '0');
  }
  out->append(digits);
}

}  // namespace

absl::StatusOr<int64_t> ParseInteger(const Type& type, absl::string_view text) {
  absl::string_view digits = absl::StripAsciiWhitespace(text);
  const char* const end = digits.data() + digits.size();
  if (absl::StartsWith(digits, "+") && !absl::StartsWith(digits, "+-")) digits.remove_prefix(1);
  int64_t value = 0;
  const std::from_chars_result result = std::from_chars(digits.data(), end, value);
  if (result.ptr != end || result.ec == std::errc::invalid_argument)
    return InvalidInput(type, text);
  const IntegerRange range = RangeOf(type.id);
  if (result.ec != std::errc() || value < range.min || value > range.max) {
    return SqlError(
        sqlstate::kNumberOutOfRange,
        absl::StrCat("value \"", text, "\" is out of range for type ", TypeName({type.id})));
  }
  return IsRegistered(type.id) ? int64_t{static_cast<uint32_t>(value)} : value;
}

absl::StatusOr<double> ParseReal(const Type& type, absl::string_view text) {
  absl::string_view digits = absl::StripAsciiWhitespace(text);
  const char* const end = digits.data() + digits.size();
  if (absl::StartsWith(digits, "+") && !absl::StartsWith(digits, "+-")) digits.remove_prefix(1);
  double value = 0;
  std::from_chars_result result{};
  if (type.id == TypeId::kReal) {
    float real = 0;
    result = std::from_chars(digits.data(), end, real);
    value = real;
  } else {
    result = std::from_chars(digits.data(), end, value);
  }
  // C accepts "nan(123)", but SQL does not.
  if (result.ptr != end || result.ec == std::errc::invalid_argument || digits.back() == ')') {
    return InvalidInput(type, text);
  }
  if (result.ec == std::errc::result_out_of_range) {
    return SqlError(sqlstate::kNumberOutOfRange,
                    absl::StrCat("\"", absl::StripAsciiWhitespace(text),
                                 "\" is out of range for type ", TypeName({type.id})));
  }
  return value;
}

void AppendReal(const Type& type, double value, int extra_digits, std::string* out) {
  if (std::isnan(value)) {
    out->append("NaN");
  } else if (std::isinf(value)) {
    out->append(value > 0 ? "Infinity" : "-Infinity");
  } else if (extra_digits <= 0) {
    const int digits = type.id == TypeId::kReal ? std::numeric_limits<float>::digits10
                                                : std::numeric_limits<double>::digits10;
    absl::StrAppendFormat(out, "%.*g", std::max(1, digits + extra_digits), value);
  } else if (type.id == TypeId::kReal) {
    AppendShortest(static_cast<float>(value), 6, out);
  } else {
    AppendShortest(value, 15, out);
  }
}

absl::StatusOr<bool> ParseBoolean(absl::string_view text) {
  struct Word {
    absl::string_view word;
    size_t letters_min;  // The shortest accepted prefix: "o" could be on or off.
    bool value;
  };
  constexpr Word kWords[] = {{"true", 1, true}, {"false", 1, false}, {"yes", 1, true},
                             {"no", 1, false},  {"on", 2, true},     {"off", 2, false},
                             {"1", 1, true},    {"0", 1, false}};
  const absl::string_view trimmed = absl::StripAsciiWhitespace(text);
  for (const Word& word : kWords) {
    if (trimmed.size() >= word.letters_min && absl::StartsWithIgnoreCase(word.word, trimmed)) {
      return word.value;
    }
  }
  return InvalidInput(kBooleanType, text);
}

}  // namespace sql
