// ImportPlan: the name, type and notation of each column that an import fills.
//
// Guarantees:  a column's notation rests on its own values, its type or a flag. A value with two
//              possible meanings, or one that its column cannot hold whole, is an error. A column
//              in which a value changes has a note with the line, and the value before and after.
#ifndef CLI_IMPORT_IMPORT_PLAN_H_
#define CLI_IMPORT_IMPORT_PLAN_H_

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/import/column_survey.h"
#include "cli/import/import_column.h"
#include "cli/import/sheet.h"

namespace cli {

struct ImportPlan {
  std::vector<ImportColumn> columns;
  size_t rows = 0;
  std::vector<std::string> notes;
};

struct ImportChoices {
  ValueRules rules = {};
  std::optional<Notation> numbers = {};
  std::optional<Notation> dates = {};
  std::vector<std::string> text_columns = {};
  std::vector<std::string> number_columns = {};
};

// `table` has the names and types of the table's columns. It is empty for a new table.
absl::StatusOr<ImportPlan> PlanImport(const Sheet& sheet, const std::vector<ImportColumn>& table,
                                      ImportChoices choices);

}  // namespace cli

#endif  // CLI_IMPORT_IMPORT_PLAN_H_
