// ImportPlan: the name, type and notation of each column that an import fills.
//
// Guarantees:  a value with two possible meanings, or one that its column would round, is an error.
//              Everything that is skipped or read as NULL has a note.
#ifndef CLI_IMPORT_IMPORT_PLAN_H_
#define CLI_IMPORT_IMPORT_PLAN_H_

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "cli/import/column_survey.h"
#include "cli/import/sheet.h"

namespace cli {

struct ImportColumn {
  std::string name;
  std::string type;   // As format_type() prints it.
  size_t source = 0;  // The column's position in the sheet.
  Notation notation = Notation::kText;
  ValueRules rules = {};
  std::string remark = {};  // The notation, if the values would mean something else in another.
};

struct ImportPlan {
  std::vector<ImportColumn> columns;
  size_t rows = 0;
  std::vector<std::string> notes;
};

struct ImportChoices {
  ValueRules rules;
  std::optional<Notation> numbers;
  std::optional<Notation> dates;
  std::vector<std::string> text_columns;
};

// `table` has the names and types of the table's columns. It is empty for a new table.
absl::StatusOr<ImportPlan> PlanImport(const Sheet& sheet, const std::vector<ImportColumn>& table,
                                      ImportChoices choices);

// Returns the value to store, or nullopt for NULL.
std::optional<std::string> ImportedValue(const ImportColumn& column, const SheetRow& row);

// Turns a heading such as "First Name" into a name such as first_name.
std::string SqlNameFor(absl::string_view heading);

}  // namespace cli

#endif  // CLI_IMPORT_IMPORT_PLAN_H_
