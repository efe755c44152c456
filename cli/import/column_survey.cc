#include "cli/import/column_survey.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "cli/import/notations.h"

namespace cli {

namespace {

// Returns the number of decimal places that a number or a time needs.
int DecimalsOf(absl::string_view value) {
  int exponent = 0;
  const size_t e = value.find('e');
  if (e != absl::string_view::npos && !absl::SimpleAtoi(value.substr(e + 1), &exponent)) return 0;
  const size_t point = value.find('.');
  if (point == absl::string_view::npos) return -exponent;
  value = value.substr(0, value.find_first_of("e ", point));
  return static_cast<int>(value.find_last_not_of('0') - point) - exponent;
}

void Observe(const std::string& value, size_t line, const Cell& cell,
             ColumnSurvey::Reading* reading) {
  ++reading->fits;
  if (int64_t number = 0; !absl::SimpleAtoi(value, &number)) reading->not_bigint.Keep(line, cell);
  const auto spaces = std::ranges::count(value, ' ');
  if (spaces > 0 && !value.ends_with(" 00:00:00")) reading->with_time.Keep(line, cell);
  (spaces == 2 ? reading->with_zone : reading->without_zone).Keep(line, cell);
  if (const int decimals = DecimalsOf(value); decimals > reading->decimals) {
    reading->decimals = decimals;
    reading->most_decimals = {line, cell.text};
  }
}

}  // namespace

bool MeansNull(const Cell& cell, Notation notation, const ValueRules& rules) {
  if (cell.empty() || std::ranges::find(rules.nulls, cell.text) != rules.nulls.end()) return true;
  if (notation == Notation::kText || cell.text.size() > 4) return false;
  constexpr std::array kMarkers = {"", "null", "none", "na", "n/a", "#n/a", "nan", "-", "\\N"};
  return std::ranges::any_of(
      kMarkers, [&](const char* marker) { return absl::EqualsIgnoreCase(cell.text, marker); });
}

std::optional<std::string> ReadCell(const Cell& cell, Notation notation, const ValueRules& rules) {
  const absl::string_view text = absl::StripAsciiWhitespace(cell.text);
  const bool plain = cell.kind == Cell::Kind::kPlain;
  switch (notation) {
    case Notation::kBoolean:
      if (plain && (absl::EqualsIgnoreCase(text, "true") || absl::EqualsIgnoreCase(text, "false")))
        return absl::AsciiStrToLower(text);
      break;
    case Notation::kDecimalPoint:
    case Notation::kDecimalComma:
      if (!plain) break;
      return ReadNumber(text, notation == Notation::kDecimalPoint ? '.' : ',', rules.allow_codes);
    case Notation::kDayFirst:
      return ReadMoment(text, DateOrder::kDayFirst, rules.first_year);
    case Notation::kMonthFirst:
      return ReadMoment(text, DateOrder::kMonthFirst, rules.first_year);
    case Notation::kYearFirst:
      return ReadMoment(text, DateOrder::kYearFirst, rules.first_year);
    case Notation::kDocument:
      if (cell.kind != Cell::Kind::kDocument) break;
      return cell.text;
    case Notation::kText:
      return cell.text;
  }
  return std::nullopt;
}

void ColumnSurvey::Add(size_t line, const Cell& cell, const ValueRules& rules) {
  if (MeansNull(cell, Notation::kText, rules)) return;
  if (MeansNull(cell, Notation::kBoolean, rules)) return null_marker.Keep(line, cell);
  first.Keep(line, cell);
  std::optional<std::string> earlier;
  for (size_t i = 0; i < readings.size(); ++i) {
    Reading& reading = readings[i];
    if (reading.misfits > reading.fits + 16) continue;  // The notation is hopeless.
    std::optional<std::string> value = ReadCell(cell, static_cast<Notation>(i), rules);
    if (!value) {
      ++reading.misfits;
      reading.misfit.Keep(line, cell);
      continue;
    }
    Observe(*value, line, cell, &reading);
    if (earlier && earlier != value) reading.differs.Keep(line, cell);
    earlier = std::move(value);
  }
}

}  // namespace cli
