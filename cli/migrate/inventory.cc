#include "cli/migrate/inventory.h"

#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/status_macros.h"

namespace cli {

namespace {

// Each row has a kind, an object, a part of that object, and the extension that it belongs to.
constexpr char kInventory[] = R"(
  WITH members AS (
    SELECT classid, objid, quote_ident(extname) AS extension, extversion
    FROM pg_depend JOIN pg_extension e ON e.oid = refobjid WHERE deptype = 'e'),
  relations AS (
    SELECT c.oid, format('%I.%I', nspname, relname) AS name, extension, extversion,
      CASE relkind WHEN 'S' THEN 'sequence' WHEN 'm' THEN 'materialized view'
                   WHEN 'f' THEN 'foreign table' WHEN 'v' THEN 'view' ELSE 'table' END AS kind
    FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
    LEFT JOIN members ON objid = c.oid AND classid = 'pg_class'::regclass
    WHERE c.oid >= 16384 AND relpersistence <> 't' AND relkind IN ('r', 'p', 'S', 'm', 'f', 'v')),
  parts (owner, part) AS (
    SELECT attrelid, format('column %I %s', attname, format_type(atttypid, atttypmod))
    FROM pg_attribute WHERE attnum > 0 AND NOT attisdropped
    UNION ALL SELECT indrelid, format('index %I', relname)
    FROM pg_index JOIN pg_class c ON c.oid = indexrelid
    UNION ALL SELECT conrelid, format('constraint %I', conname)
    FROM pg_constraint WHERE contype IN ('c', 'f') AND conparentid = 0
    UNION ALL SELECT tgrelid, format('trigger %I', tgname)
    FROM pg_trigger WHERE NOT tgisinternal AND tgname <> 'isochron_migrate')
  SELECT kind, name, '', extension FROM relations
  UNION SELECT kind, name, part, extension FROM relations JOIN parts ON owner = oid
  WHERE kind = 'table'
  UNION SELECT 'version', extversion, '', extension FROM relations
  WHERE kind = 'table' AND extension IS NOT NULL
  UNION SELECT 'routine', p.oid::regprocedure::text, '', extension
  FROM pg_proc p LEFT JOIN members ON objid = p.oid AND classid = 'pg_proc'::regclass
  WHERE p.oid >= 16384
  ORDER BY 1, 2, 3)";

struct InventoryItem {
  explicit InventoryItem(const std::vector<std::string>& row)
      : kind(row[0]),
        object(absl::StrCat(kind, " ", row[1], kind == "version" ? " of extension " + row[3] : "")),
        name(row[2].empty() ? object : absl::StrCat(row[2], " of ", object)),
        extension(row[3]) {}

  std::string kind;
  std::string object;
  std::string name;  // It names the object, or a part of it.
  std::string extension;
};

}  // namespace

absl::StatusOr<std::string> ListLeftBehind(Side* from, Side* to) {
  ASSIGN_OR_RETURN(const TextRows theirs, from->Rows(kInventory));
  ASSIGN_OR_RETURN(const TextRows ours, to->Rows(kInventory));
  std::set<std::string> present;
  // An extension that is built into Isochron has no members there.
  std::set<std::string> with_members;
  for (const std::vector<std::string>& row : ours) {
    const InventoryItem item(row);
    present.insert(item.name);
    if (!item.extension.empty()) with_members.insert(item.extension);
  }
  std::vector<std::string> names;
  for (const std::vector<std::string>& row : theirs) {
    const InventoryItem item(row);
    if (present.contains(item.name)) continue;
    const bool is_member = !item.extension.empty();
    bool counts = true;
    if (item.name != item.object) {
      counts = is_member && present.contains(item.object);
    } else if (item.kind == "routine" || item.kind == "version" ||
               (item.kind == "view" && is_member)) {
      counts = with_members.contains(item.extension);
    }
    if (!counts) continue;
    names.push_back(is_member && item.kind != "version"
                        ? absl::StrCat(item.name, " in extension ", item.extension)
                        : item.name);
  }
  return absl::StrJoin(names, ", ");
}

absl::Status AskForSameVersions(Side* source, Side* target, std::vector<std::string>* statements) {
  ASSIGN_OR_RETURN(const TextRows extensions, source->Rows(R"(
      SELECT DISTINCT extname, quote_ident(extname), extversion
      FROM pg_extension e JOIN pg_depend ON refobjid = e.oid AND deptype = 'e'
      JOIN pg_class c ON c.oid = objid AND classid = 'pg_class'::regclass
      WHERE relkind IN ('r', 'p'))"));
  for (const std::vector<std::string>& extension : extensions) {
    ASSIGN_OR_RETURN(const std::string is_offered,
                     target->Value(absl::StrCat(
                         "SELECT true FROM pg_available_extension_versions WHERE name = ",
                         QuotedText(extension[0]), " AND version = ", QuotedText(extension[2]))));
    if (is_offered.empty()) continue;
    const std::string start = "CREATE EXTENSION IF NOT EXISTS " + extension[1] + " WITH ";
    for (std::string& statement : *statements) {
      if (statement.starts_with(start))
        statement.insert(start.size(), "VERSION " + QuotedText(extension[2]) + " ");
    }
  }
  return absl::OkStatus();
}

}  // namespace cli
