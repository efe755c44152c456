#include "workload/sql/own_tables.h"

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "sql/engine/types/error.h"

namespace workload {
namespace {

// Tables keep this text, so it must not change.
constexpr char kOwnTableMark[] = "A workload of isochron made this table, and may replace it.";

// Selects the comment, the definition, and whether there are further indexes or foreign keys. The
// definition is NULL unless the relation is a plain table without triggers.
constexpr char kWhoseTableQuery[] = R"(
SELECT obj_description(c.oid, 'pg_class'),
  CASE WHEN c.relkind = 'r' AND NOT c.relispartition
        AND NOT EXISTS (SELECT FROM pg_trigger WHERE tgrelid = c.oid AND NOT tgisinternal)
  THEN concat_ws(', ',
    (SELECT string_agg(concat(attname, ' ', format_type(atttypid, atttypmod),
              CASE WHEN attnotnull AND attnum <> ALL (coalesce(k.conkey, '{}'))
                   THEN ' NOT NULL' END,
              CASE WHEN atthasdef OR attidentity <> '' THEN ' DEFAULT' END), ', ' ORDER BY attnum)
     FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped),
    (SELECT string_agg(pg_get_constraintdef(oid), ', ' ORDER BY contype = 'c')
     FROM pg_constraint WHERE conrelid = c.oid AND contype IN ('p', 'u', 'c', 'x'))) END,
  EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND NOT indisprimary)
    OR EXISTS (SELECT FROM pg_constraint WHERE conrelid = c.oid AND contype = 'f')
FROM pg_class c LEFT JOIN pg_constraint k ON k.conrelid = c.oid AND k.contype = 'p'
WHERE c.oid = to_regclass('$name'))";

// Removes the differences between a definition as it is written and as the catalog prints it.
std::string ComparableDefinition(std::string definition) {
  std::erase_if(definition, absl::ascii_isspace);
  return absl::StrReplaceAll(
      definition,
      {{"charactervarying", "varchar"}, {"character", "char"}, {"withouttimezone", ""}});
}

}  // namespace

std::string CreateOwnTable(const OwnTable& table, const std::string& storage) {
  return absl::StrCat("CREATE TABLE ", table.name, " (", table.definition, ")",
                      storage.empty() ? "" : " WITH (" + storage + ")", "; ",
                      MarkOwnTable(table.name));
}

std::string MarkOwnTable(const std::string& name) {
  return absl::StrCat("COMMENT ON TABLE ", name, " IS '", kOwnTableMark, "'");
}

std::string AskWhoseTable(const OwnTable& table) {
  return absl::StrReplaceAll(kWhoseTableQuery, {{"$name", table.name}});
}

absl::Status CheckOwnTable(const OwnTable& table,
                           const std::vector<std::vector<std::optional<std::string>>>& rows) {
  if (rows.empty()) return absl::OkStatus();
  const std::optional<std::string>& comment = rows.front().at(0);
  const bool has_shape = ComparableDefinition(rows.front().at(1).value_or("")) ==
                             ComparableDefinition(table.definition) &&
                         (table.linked || rows.front().at(2) == "f");
  if (comment ? comment == kOwnTableMark : has_shape) return absl::OkStatus();
  return sql::SqlError(sql::sqlstate::kDuplicateTable,
                       absl::StrCat(table.name,
                                    " exists, and this command has not made it; nothing was "
                                    "changed, so choose another database with -d"));
}

}  // namespace workload
