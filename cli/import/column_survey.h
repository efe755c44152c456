// ColumnSurvey: finds out in which notations all values of one column can be read.
//
// Every value of the file is examined, so one late value such as 13/01/2024 settles a date order.
#ifndef CLI_IMPORT_COLUMN_SURVEY_H_
#define CLI_IMPORT_COLUMN_SURVEY_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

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
  kText
};

struct ValueRules {
  std::vector<std::string> nulls = {};  // Words that mean NULL in every column.
  int first_year = 0;                   // See ReadMoment().
  bool allow_codes = false;             // See ReadNumber().
};

// Whether the cell stands for NULL. Markers such as "n/a" do so in every notation but kText.
bool MeansNull(const Cell& cell, Notation notation, const ValueRules& rules);
// Returns the value in PostgreSQL's input syntax, or nullopt if it is not in that notation.
std::optional<std::string> ReadCell(const Cell& cell, Notation notation, const ValueRules& rules);

// The first value with some property, for messages. It is false if there was none.
struct Witness {
  size_t line = 0;
  std::string text = {};

  explicit operator bool() const { return line != 0; }
  void Keep(size_t at, const Cell& cell) {
    if (line == 0) *this = {at, cell.text};
  }
};

struct ColumnSurvey {
  struct Reading {
    size_t fits = 0;
    size_t misfits = 0;
    Witness misfit;
    Witness differs;  // An earlier notation reads this value as another one.
    Witness not_bigint;
    Witness with_time;
    Witness with_zone;
    Witness without_zone;
    Witness most_decimals;
    int decimals = 0;
  };

  void Add(size_t line, const Cell& cell, const ValueRules& rules);
  const Reading& as(Notation notation) const { return readings[static_cast<size_t>(notation)]; }

  std::array<Reading, static_cast<size_t>(Notation::kText)> readings = {};
  Witness first = {};
  Witness null_marker = {};
};

}  // namespace cli

#endif  // CLI_IMPORT_COLUMN_SURVEY_H_
