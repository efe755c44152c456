#include "cli/import/import_plan.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "cli/import/notations.h"
#include "cli/import/text_file.h"
#include "runtime/status_macros.h"

namespace cli {

namespace {

constexpr Notation kTypedNotations[] = {
    Notation::kBoolean,    Notation::kDecimalPoint, Notation::kDecimalComma, Notation::kDayFirst,
    Notation::kMonthFirst, Notation::kYearFirst,    Notation::kDocument};

bool IsForNumbers(Notation notation) {
  return notation == Notation::kDecimalPoint || notation == Notation::kDecimalComma;
}
bool IsForDates(Notation notation) {
  return notation >= Notation::kDayFirst && notation <= Notation::kYearFirst;
}

bool IsIntegerType(absl::string_view type) {
  return type == "smallint" || type == "integer" || type == "bigint";
}
bool IsNumberType(absl::string_view type) {
  return IsIntegerType(type) || type == "real" || type == "double precision" ||
         (absl::StartsWith(type, "numeric") && !absl::EndsWith(type, "]"));
}
bool IsDateType(absl::string_view type) {
  return type == "date" || (absl::StartsWith(type, "timestamp") && !absl::EndsWith(type, "]"));
}

absl::Status ValueError(const ImportColumn& column, const Witness& value, absl::string_view cause) {
  return absl::InvalidArgumentError(absl::StrCat("line ", value.line, ", column ", column.name,
                                                 ": ", Excerpt(value.text), " ", cause));
}

std::string NewTypeFor(Notation notation, const ColumnSurvey::Reading& reading) {
  if (IsForNumbers(notation)) return reading.not_bigint ? "numeric" : "bigint";
  if (!IsForDates(notation)) return notation == Notation::kBoolean ? "boolean" : "jsonb";
  if (reading.with_zone) return "timestamp with time zone";
  return reading.with_time ? "timestamp" : "date";
}

// Fails if the column's type would drop a part of some value.
absl::Status CheckNothingIsLost(const ImportColumn& column, const ColumnSurvey::Reading& reading) {
  const std::string& type = column.type;
  int scale = 0;
  const size_t start = type.find_last_of("(,") + 1;
  const bool has_scale =
      IsIntegerType(type) || absl::SimpleAtoi(type.substr(start, type.find(')') - start), &scale);
  if (has_scale && reading.decimals > std::max(scale, 0)) {
    return ValueError(column, reading.most_decimals,
                      absl::StrCat("has more decimal places than type ", type, " keeps"));
  }
  if (!IsForDates(column.notation)) return absl::OkStatus();
  if (type == "date" && reading.with_time)
    return ValueError(column, reading.with_time, "has a time of day, which type date would drop");
  if (reading.with_zone && !absl::EndsWith(type, "with time zone")) {
    return ValueError(column, reading.with_zone,
                      absl::StrCat("has a time zone, which type ", type, " would drop"));
  }
  return absl::OkStatus();
}

class ImportPlanner {
 public:
  ImportPlanner(const Sheet* sheet, ImportChoices choices)
      : sheet_(*sheet), choices_(std::move(choices)) {}

  absl::StatusOr<ImportPlan> Run(const std::vector<ImportColumn>& table) {
    RETURN_IF_ERROR(NameColumns(table));
    surveys_.resize(plan_.columns.size());
    RETURN_IF_ERROR(sheet_.for_each_row([this](const SheetRow& row) {
      ++plan_.rows;
      for (const ImportColumn& column : plan_.columns)
        surveys_[column.source].Add(row.line, row.cells[column.source], column.rules);
      return absl::OkStatus();
    }));
    // Spreadsheets save unused columns, which have neither a heading nor values.
    std::erase_if(plan_.columns, [this](const ImportColumn& column) {
      const ColumnSurvey& survey = surveys_[column.source];
      return column.type.empty() && sheet_.headings[column.source].empty() && !survey.first &&
             !survey.null_marker;
    });
    if (plan_.rows == 0 || plan_.columns.empty())
      return absl::InvalidArgumentError("the file has no rows of data");
    for (const ImportColumn& column : plan_.columns) {
      if (!table.empty() && column.type.empty()) return NoSuchColumn(column.name, table);
      if (const std::vector<Notation> fitting = Fitting(column); fitting.size() == 1)
        certain_.insert(fitting[0]);
    }
    for (ImportColumn& column : plan_.columns) RETURN_IF_ERROR(Decide(&column));
    return std::move(plan_);
  }

 private:
  static absl::Status NoSuchColumn(const std::string& name,
                                   const std::vector<ImportColumn>& columns) {
    const auto append = [](std::string* out, const ImportColumn& column) { *out += column.name; };
    return absl::InvalidArgumentError(absl::StrCat("the table has no column ", name,
                                                   "; its columns are ",
                                                   absl::StrJoin(columns, ", ", append)));
  }

  absl::Status NameColumns(const std::vector<ImportColumn>& table) {
    const bool by_position = std::ranges::all_of(sheet_.headings, &std::string::empty);
    std::set<std::string> taken;
    for (size_t i = 0; i < sheet_.headings.size(); ++i) {
      std::string stem = SqlNameFor(sheet_.headings[i]);
      if (stem.empty()) stem = absl::StrCat("column_", i + 1);
      ImportColumn column{.name = stem, .type = ""};
      for (int n = 2; !taken.insert(column.name).second; ++n)
        column.name = absl::StrCat(stem, "_", n);
      auto found = std::ranges::find(table, sheet_.headings[i], &ImportColumn::name);
      if (found == table.end() || std::ranges::count(sheet_.headings, found->name) > 1) {
        found = std::ranges::find(table, column.name,
                                  [](const ImportColumn& one) { return SqlNameFor(one.name); });
      }
      if (found != table.end()) column = *found;
      if (by_position && i < table.size()) column = table[i];
      column.source = i;
      column.rules = choices_.rules;
      column.rules.allow_codes = sheet_.json || IsNumberType(column.type);
      plan_.columns.push_back(std::move(column));
    }
    for (const std::string& name : choices_.text_columns) {
      const auto column = std::ranges::find(plan_.columns, name, &ImportColumn::name);
      if (column == plan_.columns.end()) return NoSuchColumn(name, plan_.columns);
      column->type = "text";
    }
    return absl::OkStatus();
  }

  // Whether the user's choices and the column's type allow a notation.
  bool Allows(const ImportColumn& column, Notation notation) const {
    const bool is_new = column.type.empty();
    if (IsForNumbers(notation))
      return choices_.numbers.value_or(notation) == notation &&
             (is_new || IsNumberType(column.type));
    if (IsForDates(notation))
      return choices_.dates.value_or(notation) == notation && (is_new || IsDateType(column.type));
    return is_new;
  }

  std::vector<Notation> Fitting(const ImportColumn& column) const {
    const ColumnSurvey& survey = surveys_[column.source];
    std::vector<Notation> fitting;
    if (!survey.first && column.type.empty()) return fitting;
    for (const Notation notation : kTypedNotations) {
      if (Allows(column, notation) && !survey.as(notation).misfit) fitting.push_back(notation);
    }
    return fitting;
  }

  absl::Status Decide(ImportColumn* column) {
    const ColumnSurvey& survey = surveys_[column->source];
    const std::vector<Notation> fitting = Fitting(*column);
    if (fitting.empty()) return KeepAsText(column);
    column->notation = fitting[0];
    const auto rival = std::find_if(fitting.begin() + 1, fitting.end(), [&](Notation other) {
      return static_cast<bool>(survey.as(other).differs);
    });
    if (rival != fitting.end()) {
      ASSIGN_OR_RETURN(column->notation, Disambiguate(*column, fitting, survey.as(*rival).differs));
    }
    if (!sheet_.json && (rival != fitting.end() || fitting.size() == 1)) {
      constexpr const char* kRemarks[] = {
          "", "decimal point", "decimal comma", "day first", "month first", "year first", ""};
      column->remark = kRemarks[static_cast<size_t>(column->notation)];
    }
    const ColumnSurvey::Reading& reading = survey.as(column->notation);
    if (column->type.empty()) column->type = NewTypeFor(column->notation, reading);
    if (survey.null_marker) Note(*column, survey.null_marker, "and similar markers become NULL");
    if (absl::EndsWith(column->type, "with time zone") && reading.without_zone) {
      Note(*column, reading.without_zone, "has no time zone, so the session's applies (see PGTZ)");
    }
    return CheckNothingIsLost(*column, reading);
  }

  // Uses the notation that the file's other columns are certain to have.
  absl::StatusOr<Notation> Disambiguate(const ImportColumn& column, std::vector<Notation> fitting,
                                        const Witness& value) const {
    const bool numbers = IsForNumbers(fitting[0]);
    std::erase_if(fitting, [this](Notation notation) { return !certain_.contains(notation); });
    if (fitting.size() == 1) return fitting[0];
    // Programs that write decimal commas do not separate fields by commas.
    if (numbers && fitting.empty() && sheet_.separator == ',' &&
        !absl::StrContains(value.text, ','))
      return Notation::kDecimalPoint;
    return ValueError(column, value,
                      numbers
                          ? "may have decimals or thousands; use --decimal point or --decimal comma"
                          : "can be read as more than one date; use --dates dmy, mdy or ymd");
  }

  // No notation fits all values. That is an error for an existing column of numbers or dates.
  absl::Status KeepAsText(ImportColumn* column) {
    const ColumnSurvey& survey = surveys_[column->source];
    const ColumnSurvey::Reading* best = nullptr;
    for (const Notation notation : kTypedNotations) {
      if (Allows(*column, notation) && (best == nullptr || survey.as(notation).fits > best->fits))
        best = &survey.as(notation);
    }
    if (best == nullptr) return absl::OkStatus();
    const std::string& text = best->misfit.text;
    const auto lacks_century = [&](DateOrder order) {
      return ReadMoment(text, order, 2000) && !ReadMoment(text, order, column->rules.first_year);
    };
    const bool short_year =
        lacks_century(DateOrder::kDayFirst) || lacks_century(DateOrder::kMonthFirst);
    if (!column->type.empty()) {
      return ValueError(*column, best->misfit,
                        short_year ? "has no century; use --first-year"
                                   : absl::StrCat("cannot be read as type ", column->type,
                                                  "; correct it, or use --null"));
    }
    column->type = "text";
    if (short_year) {
      Note(*column, best->misfit, "has no century, so the column is text (see --first-year)");
    } else if (best->misfit && best->fits >= best->misfits) {
      Note(*column, best->misfit, "differs from the other values, so the column is text");
    }
    return absl::OkStatus();
  }

  void Note(const ImportColumn& column, const Witness& value, absl::string_view text) {
    plan_.notes.push_back(absl::StrCat("In ", ValueError(column, value, text).message(), "."));
  }

  const Sheet& sheet_;
  const ImportChoices choices_;
  ImportPlan plan_;
  std::vector<ColumnSurvey> surveys_;  // One per column of the sheet.
  std::set<Notation> certain_;
};

}  // namespace

absl::StatusOr<ImportPlan> PlanImport(const Sheet& sheet, const std::vector<ImportColumn>& table,
                                      ImportChoices choices) {
  if (sheet.json) choices.numbers = Notation::kDecimalPoint;
  return ImportPlanner(&sheet, std::move(choices)).Run(table);
}

std::optional<std::string> ImportedValue(const ImportColumn& column, const SheetRow& row) {
  const Cell& cell = row.cells[column.source];
  if (MeansNull(cell, column.notation, column.rules)) return std::nullopt;
  std::string value = ReadCell(cell, column.notation, column.rules).value_or(cell.text);
  // The plan has checked that the decimals of an integer, as in 3.0, are zeros.
  if (IsIntegerType(column.type) && !absl::StrContains(value, 'e'))
    value.resize(std::min(value.size(), value.find('.')));
  return value;
}

std::string SqlNameFor(absl::string_view heading) {
  constexpr size_t kLengthMax = 56;  // Leaves room for a number within PostgreSQL's 63 bytes.
  std::string name;
  for (const char c : absl::StrReplaceAll(heading, {{"\u00A0", " "}, {"\u200B", ""}})) {
    if (name.size() >= kLengthMax && (c & 0xC0) != 0x80) break;
    if (absl::ascii_isalnum(c) || !absl::ascii_isascii(c) || c == '_') {
      name += absl::ascii_tolower(c);
    } else if (!name.empty() && name.back() != '_') {
      name += '_';
    }
  }
  return std::string(absl::StripSuffix(name, "_"));
}

}  // namespace cli
