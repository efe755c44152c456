#include "sql/schema/relation_names.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sql/types/error.h"

namespace sql {
namespace {

constexpr size_t kNameBytesMax = 63;

// Truncates at a character boundary.
absl::string_view Cut(absl::string_view text, size_t bytes) {
  if (text.size() <= bytes) return text;
  while (bytes > 0 && (static_cast<unsigned char>(text[bytes]) & 0xC0) == 0x80) --bytes;
  return text.substr(0, bytes);
}

// Joins the parts of a name, shortening the longer of `table` and `columns` until it fits.
std::string Join(absl::string_view table, absl::string_view columns, const std::string& label) {
  const size_t rest = kNameBytesMax - label.size() - 1 - (columns.empty() ? 0 : 1);
  size_t of_table = table.size();
  size_t of_columns = columns.size();
  while (of_table + of_columns > rest) --(of_table > of_columns ? of_table : of_columns);
  return absl::StrCat(Cut(table, of_table), columns.empty() ? "" : "_", Cut(columns, of_columns),
                      "_", label);
}

}  // namespace

absl::StatusOr<std::string> PublicName(const syntax::Name& name, int position) {
  const std::string schema = name.size() > 1 ? name[name.size() - 2] : "public";
  if (schema == "public") return name.back();
  if (schema == "pg_catalog" || schema == "information_schema" || schema == "isochron") {
    return SqlError(sqlstate::kInsufficientPrivilege,
                    absl::StrCat("permission denied: schema \"", schema, "\" is a system schema"),
                    position);
  }
  return SqlError(sqlstate::kInvalidSchema, absl::StrCat("schema \"", schema, "\" does not exist"),
                  position);
}

std::string MakeName(absl::string_view table, const std::vector<std::string>& columns,
                     absl::string_view label,
                     absl::FunctionRef<bool(const std::string&)> is_taken) {
  const std::string joined = absl::StrJoin(columns, "_");
  std::string name = Join(table, joined, std::string(label));
  for (int number = 1; is_taken(name); ++number) {
    name = Join(table, joined, absl::StrCat(label, number));
  }
  return name;
}

}  // namespace sql
