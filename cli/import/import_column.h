// ImportColumn: a column of the table, and how the cells of one column of the file become its
// values.
#ifndef CLI_IMPORT_IMPORT_COLUMN_H_
#define CLI_IMPORT_IMPORT_COLUMN_H_

#include <cstddef>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "cli/import/column_survey.h"
#include "cli/import/sheet.h"
#include "sql/engine/types/type.h"

namespace cli {

struct ImportColumn {
  std::string name;
  std::string type;  // As format_type() prints it. It is empty until a new column has a type.
  // The built-in type under any domains. An enum or a composite type counts as text.
  sql::Type base_type = sql::kTextType;
  size_t source = 0;  // The column's position in the sheet.
  Notation notation = Notation::kText;
  ValueRules rules = {};
  std::string remark = {};  // The notation, if the values would mean something else in another.
  std::string unit = {};    // The currency or percent sign that the values lose.

  // Returns the value to store, or nullopt for NULL.
  std::optional<std::string> ValueIn(const SheetRow& row) const;
  // Returns `line 2, column price: "$3" ` followed by `predicate`.
  std::string Say(const Witness& value, absl::string_view predicate) const;
};

// Turns a heading such as "First Name" into a name such as first_name.
std::string SqlNameFor(absl::string_view heading);

}  // namespace cli

#endif  // CLI_IMPORT_IMPORT_COLUMN_H_
