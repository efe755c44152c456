// ColumnSurvey: finds out in which notations all values of one column can be read.
//
// Every value of the column is examined, so one late value such as 13/01/2024 settles a date order.
#ifndef CLI_IMPORT_COLUMN_SURVEY_H_
#define CLI_IMPORT_COLUMN_SURVEY_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cli/import/number_evidence.h"
#include "cli/import/sheet.h"

namespace cli {

enum class Notation : uint8_t {
  kBoolean,
  kDecimalPoint,
  kDecimalComma,
  kDayFirst,
  kMonthFirst,
  kYearFirst,
  kDocument,
  kText,
  kFormulaText,  // Like kText, but ="007" stands for 007.
};

inline bool IsForNumbers(Notation notation) {
  return notation == Notation::kDecimalPoint || notation == Notation::kDecimalComma;
}
inline bool IsForDates(Notation notation) {
  return notation >= Notation::kDayFirst && notation <= Notation::kYearFirst;
}
inline bool IsForText(Notation notation) { return notation >= Notation::kText; }

struct ValueRules {
  std::vector<std::string> nulls = {};  // Words that mean NULL in every column.
  int first_year = 0;                   // See ReadMoment().
  bool numbers_in_strings = false;      // Whether the JSON string "12" can be a number.
};

// Whether the cell stands for NULL. Markers such as "n/a" do so in every notation but text.
bool MeansNull(const Cell& cell, Notation notation, const ValueRules& rules);
// Returns the value in PostgreSQL's input syntax, or nullopt if it is not in that notation.
std::optional<std::string> ReadCell(const Cell& cell, Notation notation, const ValueRules& rules);

struct ColumnSurvey {
  struct Reading {
    size_t fits = 0;
    size_t misfits = 0;
    Witness misfit;
    Witness differs;  // An earlier notation reads this value as another one.
    NumberEvidence numbers;
    Witness with_time;
    Witness with_zone;
    Witness without_zone;
  };

  void Add(size_t line, const Cell& cell, const ValueRules& rules);
  const Reading& as(Notation notation) const { return readings[static_cast<size_t>(notation)]; }

  std::array<Reading, static_cast<size_t>(Notation::kText)> readings = {};
  bool has_values = false;
  bool has_null_markers = false;
  bool has_text_formulas = false;
};

}  // namespace cli

#endif  // CLI_IMPORT_COLUMN_SURVEY_H_
