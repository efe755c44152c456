#include "cli/import/import_column.h"

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "cli/import/text_file.h"
#include "sql/engine/types/numbers/decimal.h"

namespace cli {

std::optional<std::string> ImportColumn::ValueIn(const SheetRow& row) const {
  const Cell& cell = row.cells[source];
  if (MeansNull(cell, notation, rules)) return std::nullopt;
  std::string value = ReadCell(cell, notation, rules).value_or(cell.text);
  // The integer types do not read 3.0 or 1e3.
  if (IsForNumbers(notation) && sql::IsInteger(base_type.id) &&
      value.find_first_of(".e") != std::string::npos) {
    const absl::StatusOr<sql::Decimal> number = sql::Decimal::FromText(value);
    if (number.ok()) return number->Trimmed().ToText();
  }
  return value;
}

std::string ImportColumn::Say(const Witness& value, absl::string_view predicate) const {
  return absl::StrCat("line ", value.line, ", column ", name, ": ", Excerpt(value.text), " ",
                      predicate);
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
