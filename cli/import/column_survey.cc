#include "cli/import/column_survey.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "cli/import/notations.h"

namespace cli {

namespace {

std::optional<WrittenNumber> NumberInCell(const Cell& cell, Notation notation,
                                          const ValueRules& rules) {
  std::optional<WrittenNumber> number = ReadNumber(absl::StripAsciiWhitespace(cell.text),
                                                   notation == Notation::kDecimalPoint ? '.' : ',');
  if (!number || cell.kind == Cell::Kind::kPlain) return number;
  return rules.numbers_in_strings && number->value == cell.text ? number : std::nullopt;
}

// Reads the cell, and records in `reading` how it is written.
std::optional<std::string> SurveyCell(size_t line, const Cell& cell, Notation notation,
                                      const ValueRules& rules, ColumnSurvey::Reading* reading) {
  if (IsForNumbers(notation)) {
    std::optional<WrittenNumber> number = NumberInCell(cell, notation, rules);
    if (!number) return std::nullopt;
    reading->numbers.Add(line, cell.text, *number);
    return std::move(number->value);
  }
  std::optional<std::string> value = ReadCell(cell, notation, rules);
  if (value && IsForDates(notation)) {
    const auto spaces = std::ranges::count(*value, ' ');
    if (spaces > 0 && !value->ends_with(" 00:00:00")) reading->with_time.Keep(line, cell.text);
    (spaces == 2 ? reading->with_zone : reading->without_zone).Keep(line, cell.text);
  }
  return value;
}

}  // namespace

bool MeansNull(const Cell& cell, Notation notation, const ValueRules& rules) {
  if (cell.empty() || std::ranges::find(rules.nulls, cell.text) != rules.nulls.end()) return true;
  if (notation == Notation::kFormulaText) return cell.text == "=\"\"";
  return notation != Notation::kText && IsNullMarker(absl::StripAsciiWhitespace(cell.text));
}

std::optional<std::string> ReadCell(const Cell& cell, Notation notation, const ValueRules& rules) {
  const absl::string_view text = absl::StripAsciiWhitespace(cell.text);
  switch (notation) {
    case Notation::kBoolean:
      if (cell.kind == Cell::Kind::kPlain &&
          (absl::EqualsIgnoreCase(text, "true") || absl::EqualsIgnoreCase(text, "false")))
        return absl::AsciiStrToLower(text);
      break;
    case Notation::kDecimalPoint:
    case Notation::kDecimalComma:
      if (std::optional<WrittenNumber> number = NumberInCell(cell, notation, rules))
        return std::move(number->value);
      break;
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
    case Notation::kFormulaText:
      return ReadTextFormula(cell.text).value_or(cell.text);
  }
  return std::nullopt;
}

void ColumnSurvey::Add(size_t line, const Cell& cell, const ValueRules& rules) {
  if (MeansNull(cell, Notation::kText, rules)) return;
  if (MeansNull(cell, Notation::kBoolean, rules)) {
    has_null_markers = true;
    return;
  }
  has_values = true;
  has_text_formulas |= cell.kind == Cell::Kind::kPlain && ReadTextFormula(cell.text).has_value();
  std::optional<std::string> earlier;
  for (size_t i = 0; i < readings.size(); ++i) {
    Reading& reading = readings[i];
    if (reading.misfits > reading.fits + 16) continue;  // The notation is hopeless.
    std::optional<std::string> value =
        SurveyCell(line, cell, static_cast<Notation>(i), rules, &reading);
    if (!value) {
      ++reading.misfits;
      reading.misfit.Keep(line, cell.text);
      continue;
    }
    ++reading.fits;
    if (earlier && earlier != value) reading.differs.Keep(line, cell.text);
    earlier = std::move(value);
  }
}

}  // namespace cli
