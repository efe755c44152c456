#include "cli/import/import_plan.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/import/notations.h"
#include "cli/import/text_file.h"
#include "cli/import/value_changes.h"
#include "runtime/base/status_macros.h"

namespace cli {

namespace {

constexpr Notation kTypedNotations[] = {
    Notation::kBoolean,    Notation::kDecimalPoint, Notation::kDecimalComma, Notation::kDayFirst,
    Notation::kMonthFirst, Notation::kYearFirst,    Notation::kDocument};

const char* NameOfNotation(Notation notation) {
  constexpr const char* kNames[] = {
      "", "decimal point", "decimal comma", "day first", "month first", "year first", ""};
  return kNames[static_cast<size_t>(notation)];
}

bool IsNumberType(const sql::Type& type) { return !type.array && sql::IsNumber(type.id); }
bool IsDateType(const sql::Type& type) {
  return !type.array && (type.id == sql::TypeId::kDate || type.id == sql::TypeId::kTimestamp ||
                         type.id == sql::TypeId::kTimestamptz);
}

sql::TypeId NewTypeFor(Notation notation, const ColumnSurvey::Reading& reading) {
  using sql::TypeId;
  if (IsForNumbers(notation))
    return reading.numbers.fits_bigint() ? TypeId::kBigint : TypeId::kNumeric;
  if (!IsForDates(notation))
    return notation == Notation::kBoolean ? TypeId::kBoolean : TypeId::kJsonb;
  if (reading.with_zone) return TypeId::kTimestamptz;
  return reading.with_time ? TypeId::kTimestamp : TypeId::kDate;
}

absl::Status ValueError(const ImportColumn& column, const Witness& value, absl::string_view cause) {
  return absl::InvalidArgumentError(column.Say(value, cause));
}

absl::Status NoSuchColumn(const std::string& name, const std::vector<ImportColumn>& columns) {
  const auto append = [](std::string* out, const ImportColumn& column) { *out += column.name; };
  return absl::InvalidArgumentError(absl::StrCat("the table has no column ", name,
                                                 "; its columns are ",
                                                 absl::StrJoin(columns, ", ", append)));
}

// Gives each column of the sheet a name, and the type of the table's column of that name.
std::vector<ImportColumn> NameColumns(const std::vector<std::string>& headings,
                                      const std::vector<ImportColumn>& table) {
  const bool by_position = std::ranges::all_of(headings, &std::string::empty);
  std::vector<ImportColumn> columns;
  std::set<std::string> taken;
  for (size_t i = 0; i < headings.size(); ++i) {
    std::string stem = SqlNameFor(headings[i]);
    if (stem.empty()) stem = absl::StrCat("column_", i + 1);
    ImportColumn column{.name = stem, .type = ""};
    for (int n = 2; !taken.insert(column.name).second; ++n)
      column.name = absl::StrCat(stem, "_", n);
    auto found = std::ranges::find(table, headings[i], &ImportColumn::name);
    if (found == table.end() || std::ranges::count(headings, found->name) > 1) {
      found = std::ranges::find(table, column.name,
                                [](const ImportColumn& one) { return SqlNameFor(one.name); });
    }
    if (found != table.end()) column = *found;
    if (by_position && i < table.size()) column = table[i];
    column.source = i;
    columns.push_back(std::move(column));
  }
  return columns;
}

// Returns the first sentence of each kind, with the names of the other columns that have one.
std::vector<std::string> GroupNotes(const std::vector<ColumnNote>& notes) {
  constexpr size_t kNamedMax = 10;
  std::map<absl::string_view, std::vector<absl::string_view>> columns;
  for (const ColumnNote& note : notes) columns[note.kind].push_back(note.column);
  std::vector<std::string> sentences;
  for (const ColumnNote& note : notes) {
    const std::vector<absl::string_view> names = std::exchange(columns[note.kind], {});
    if (names.empty()) continue;
    sentences.push_back(note.sentence);
    const size_t others = names.size() - 1;
    if (others == 0) continue;
    const auto end = others > kNamedMax ? names.begin() + 1 + kNamedMax : names.end();
    absl::StrAppend(&sentences.back(), " The same holds for values in ",
                    absl::StrJoin(names.begin() + 1, end, ", "),
                    others > kNamedMax ? absl::StrCat(" and ", others - kNamedMax, " more.") : ".");
  }
  return sentences;
}

class ImportPlanner {
 public:
  ImportPlanner(const Sheet* sheet, ImportChoices choices)
      : sheet_(*sheet), choices_(std::move(choices)) {}

  absl::StatusOr<ImportPlan> Run(const std::vector<ImportColumn>& table) {
    plan_.columns = NameColumns(sheet_.headings, table);
    for (const auto* names : {&choices_.text_columns, &choices_.number_columns}) {
      for (const std::string& name : *names) {
        if (std::ranges::count(plan_.columns, name, &ImportColumn::name) == 0)
          return NoSuchColumn(name, plan_.columns);
      }
    }
    RETURN_IF_ERROR(Survey());
    for (const ImportColumn& column : plan_.columns) {
      if (!table.empty() && column.type.empty()) return NoSuchColumn(column.name, table);
      if (const std::vector<Notation> fitting = Fitting(column);
          fitting.size() == 1 && !FindDoubt(column, fitting[0]))
        settled_.emplace(fitting[0], &column);
    }
    for (ImportColumn& column : plan_.columns) RETURN_IF_ERROR(Decide(&column));
    RETURN_IF_ERROR(CompareValues());
    plan_.notes = GroupNotes(notes_);
    return std::move(plan_);
  }

 private:
  bool WantsText(const ImportColumn& column) const {
    return std::ranges::count(choices_.text_columns, column.name) > 0;
  }
  bool WantsNumbers(const ImportColumn& column) const {
    return std::ranges::count(choices_.number_columns, column.name) > 0;
  }

  absl::Status Survey() {
    for (ImportColumn& column : plan_.columns) {
      column.rules = choices_.rules;
      column.rules.numbers_in_strings = WantsNumbers(column) || IsNumberType(column.base_type);
    }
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
      return column.type.empty() && sheet_.headings[column.source].empty() && !survey.has_values &&
             !survey.has_null_markers;
    });
    if (plan_.rows == 0 || plan_.columns.empty())
      return absl::InvalidArgumentError("the file has no rows of data");
    return absl::OkStatus();
  }

  // Whether the user's choices and the column's type allow a notation.
  bool Allows(const ImportColumn& column, Notation notation) const {
    if (WantsText(column)) return false;
    const bool is_free = column.type.empty() && !WantsNumbers(column);
    if (IsForNumbers(notation)) {
      return choices_.numbers.value_or(notation) == notation &&
             (is_free || WantsNumbers(column) || IsNumberType(column.base_type));
    }
    if (IsForDates(notation)) {
      return choices_.dates.value_or(notation) == notation &&
             (is_free || IsDateType(column.base_type));
    }
    return is_free;
  }

  std::vector<Notation> Fitting(const ImportColumn& column) const {
    const ColumnSurvey& survey = surveys_[column.source];
    std::vector<Notation> fitting;
    if (!survey.has_values && column.type.empty() && !WantsNumbers(column)) return fitting;
    for (const Notation notation : kTypedNotations) {
      if (Allows(column, notation) && !survey.as(notation).misfit) fitting.push_back(notation);
    }
    return fitting;
  }

  // Returns what speaks against a notation that fits all values.
  std::optional<Doubt> FindDoubt(const ImportColumn& column, Notation notation) const {
    const ColumnSurvey::Reading& reading = surveys_[column.source].as(notation);
    if (column.type.empty() && reading.with_zone && reading.without_zone)
      return Doubt{reading.without_zone, "lacks the time zone that other values have"};
    if (!IsForNumbers(notation) || sheet_.json || WantsNumbers(column)) return std::nullopt;
    return reading.numbers.FindDoubt(
        {.typed = !column.type.empty(),
         .mark_given = choices_.numbers.has_value(),
         .comma_is_suspect = notation == Notation::kDecimalComma && sheet_.separator == ',',
         .named_version = absl::StrContains(column.name, "version") &&
                          !absl::StrContains(column.name, "conversion")});
  }

  absl::Status Decide(ImportColumn* column) {
    const ColumnSurvey& survey = surveys_[column->source];
    const std::vector<Notation> fitting = Fitting(*column);
    if (fitting.empty()) return ExplainMisfit(column);
    const auto rival = std::find_if(fitting.begin() + 1, fitting.end(), [&](Notation other) {
      return static_cast<bool>(survey.as(other).differs);
    });
    Notation notation = fitting[0];
    const auto doubted = [&](Notation one) { return FindDoubt(*column, one).has_value(); };
    if (rival != fitting.end() && !std::ranges::all_of(fitting, doubted)) {
      ASSIGN_OR_RETURN(notation, Disambiguate(*column, notation, survey.as(*rival).differs));
    }
    if (const std::optional<Doubt> doubt = FindDoubt(*column, notation)) {
      if (!column->type.empty()) {
        return ValueError(*column, doubt->value,
                          absl::StrCat(doubt->cause, "; correct it, or use --number"));
      }
      Note(*column, doubt->value,
           absl::StrCat(doubt->cause, ", so the column is text",
                        IsForNumbers(notation) ? " (see --number)" : ""));
      column->type = "text";
      return absl::OkStatus();
    }
    if (!sheet_.json && (rival != fitting.end() || fitting.size() == 1))
      column->remark = NameOfNotation(notation);
    Adopt(column, notation);
    return absl::OkStatus();
  }

  void Adopt(ImportColumn* column, Notation notation) {
    const ColumnSurvey::Reading& reading = surveys_[column->source].as(notation);
    column->notation = notation;
    if (column->type.empty()) {
      column->base_type = sql::Type{NewTypeFor(notation, reading)};
      column->type = column->base_type.id == sql::TypeId::kTimestamp
                         ? "timestamp"
                         : sql::TypeName(column->base_type);
    }
    column->unit = reading.numbers.unit();
    if (reading.numbers.abbreviated() && !sheet_.json) {
      Note(*column, reading.numbers.abbreviated(),
           "is probably a longer number whose last digits a spreadsheet has cut off");
    }
    if (column->base_type.id == sql::TypeId::kTimestamptz && reading.without_zone)
      Note(*column, reading.without_zone, "has no time zone, so the session's applies (see PGTZ)");
  }

  std::string AdviceOnDates() const {
    const bool day_first = settled_.contains(Notation::kDayFirst);
    if (day_first == settled_.contains(Notation::kMonthFirst))
      return "; use --dates dmy, mdy or ymd";
    const ImportColumn& other =
        *settled_.at(day_first ? Notation::kDayFirst : Notation::kMonthFirst);
    const Witness& proof =
        surveys_[other.source].as(day_first ? Notation::kMonthFirst : Notation::kDayFirst).misfit;
    return absl::StrCat("; column ", other.name, " has ", Excerpt(proof.text), ", so use --dates ",
                        day_first ? "dmy" : "mdy", " if both have one order");
  }

  // Settles a value that two notations read differently. Another column never proves a notation,
  // but it can speak against the usual one.
  absl::StatusOr<Notation> Disambiguate(const ImportColumn& column, Notation first,
                                        const Witness& value) {
    if (IsForDates(first)) {
      return ValueError(column, value, "can be read as more than one date" + AdviceOnDates());
    }
    const NumberEvidence& numbers = surveys_[column.source].as(first).numbers;
    const std::string& unit = numbers.unit();
    const bool has_comma = absl::StrContains(value.text, ',');
    if (!settled_.contains(Notation::kDecimalComma)) {
      // These currencies are written with commas between thousands.
      if (has_comma && (unit == "$" || unit == "£" || unit == "¥" || unit == "₹"))
        return Notation::kDecimalPoint;
      if (has_comma && sheet_.separator == ',' && numbers.GroupsAreUnlikeDecimals())
        return Notation::kDecimalPoint;
      if (!has_comma && sheet_.separator == ',') {
        Note(column, value,
             "is read with a decimal point, as usual between commas (see --decimal)");
        return Notation::kDecimalPoint;
      }
    }
    return ValueError(column, value,
                      absl::StrCat("may have decimals or thousands; use --decimal point, --decimal "
                                   "comma or --text ",
                                   column.name));
  }

  // No notation fits all values. That is an error for a column that must have numbers or dates.
  absl::Status ExplainMisfit(ImportColumn* column) {
    const ColumnSurvey& survey = surveys_[column->source];
    const ColumnSurvey::Reading* best = nullptr;
    for (const Notation notation : kTypedNotations) {
      if (Allows(*column, notation) && (best == nullptr || survey.as(notation).fits > best->fits))
        best = &survey.as(notation);
    }
    const bool is_new = column->type.empty();
    if (is_new) column->type = "text";
    if (survey.has_text_formulas && !WantsText(*column)) column->notation = Notation::kFormulaText;
    if (best == nullptr) return absl::OkStatus();
    const std::string& text = best->misfit.text;
    const auto lacks_century = [&](DateOrder order) {
      return ReadMoment(text, order, 2000) && !ReadMoment(text, order, column->rules.first_year);
    };
    const bool short_year =
        lacks_century(DateOrder::kDayFirst) || lacks_century(DateOrder::kMonthFirst);
    if (WantsNumbers(*column))
      return ValueError(*column, best->misfit, "is not a number; correct it, or use --null");
    if (!is_new) {
      return ValueError(*column, best->misfit,
                        short_year ? "has no century; use --first-year"
                                   : absl::StrCat("cannot be read as type ", column->type,
                                                  "; correct it, or use --null"));
    }
    if (short_year) {
      Note(*column, best->misfit, "has no century, so the column is text (see --first-year)");
    } else if (best->misfit && best->fits > 0) {
      const bool is_odd = best->fits >= best->misfits;
      Note(*column, best->misfit,
           absl::StrCat("differs from ", is_odd ? "the" : "some",
                        " other values, so the column is text (see --null",
                        is_odd && !sheet_.json ? ", --skip-lines)" : ")"));
    }
    return absl::OkStatus();
  }

  absl::Status CompareValues() {
    std::vector<ValueChanges> columns;
    columns.reserve(plan_.columns.size());
    for (const ImportColumn& column : plan_.columns) columns.emplace_back(&column);
    const auto compare = [&](const SheetRow& row) -> absl::Status {
      for (ValueChanges& changes : columns) RETURN_IF_ERROR(changes.Add(row));
      return absl::OkStatus();
    };
    RETURN_IF_ERROR(sheet_.for_each_row(compare));
    for (const ValueChanges& changes : columns) changes.Describe(&notes_);
    return absl::OkStatus();
  }

  void Note(const ImportColumn& column, const Witness& value, absl::string_view text) {
    notes_.push_back(
        {std::string(text), column.name, absl::StrCat("In ", column.Say(value, text), ".")});
  }

  const Sheet& sheet_;
  const ImportChoices choices_;
  ImportPlan plan_;
  std::vector<ColumnSurvey> surveys_;                // One per column of the sheet.
  std::map<Notation, const ImportColumn*> settled_;  // A column that only this notation fits.
  std::vector<ColumnNote> notes_;
};

}  // namespace

absl::StatusOr<ImportPlan> PlanImport(const Sheet& sheet, const std::vector<ImportColumn>& table,
                                      ImportChoices choices) {
  if (sheet.json) choices.numbers = Notation::kDecimalPoint;
  return ImportPlanner(&sheet, std::move(choices)).Run(table);
}

}  // namespace cli
