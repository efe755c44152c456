#include "cli/migrate/differences.h"

#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/migrate/contents.h"
#include "cli/migrate/inventory.h"
#include "runtime/base/status_macros.h"

namespace cli {

namespace {

// The keys name objects. Each value changes with its object.
using ObjectTexts = std::map<std::string, std::string>;

absl::StatusOr<ObjectTexts> DefinitionsOfSide(Side* side) {
  ASSIGN_OR_RETURN(const TextRows rows, side->Rows(R"(
      SELECT format('index %I.%I', nspname, relname), pg_get_indexdef(c.oid)
      FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
      WHERE relkind IN ('i', 'I') AND c.oid >= 16384 AND relpersistence <> 't'
      AND nspname <> 'pg_toast'
      UNION ALL
      SELECT format('routine %I.%I(%s)', nspname, proname,
                    pg_get_function_identity_arguments(p.oid)),
             CASE prokind WHEN 'a' THEN '' ELSE pg_get_functiondef(p.oid) END
      FROM pg_proc p JOIN pg_namespace n ON n.oid = pronamespace
      WHERE p.oid >= 16384 AND nspname !~ '^(pg_|(information_schema|isochron(_migrate)?)$)'
      AND p.oid NOT IN (SELECT objid FROM pg_depend
                        WHERE classid = 'pg_proc'::regclass AND deptype IN ('e', 'i')))"));
  ObjectTexts definitions;
  for (const std::vector<std::string>& row : rows) definitions[row[0]] = row[1];
  return definitions;
}

// Leaves out the views that have never been filled.
absl::StatusOr<ObjectTexts> ChecksumsOfViews(Side* side) {
  ASSIGN_OR_RETURN(const TextRows views, side->Rows(R"(
      SELECT format('%I.%I', schemaname, matviewname) FROM pg_matviews WHERE ispopulated)"));
  ObjectTexts checksums;
  for (const std::vector<std::string>& view : views) {
    const MovedTable table = {.name = view[0], .columns = view[0] + ".*"};
    ASSIGN_OR_RETURN(checksums[view[0]], LineOfChecksum(table, side));
  }
  return checksums;
}

// Returns `start` and the names of the objects that differ in `ours`, or "" if there is none.
std::string ReportOtherTexts(const char* start, const ObjectTexts& theirs,
                             const ObjectTexts& ours) {
  std::vector<std::string> names;
  for (const auto& [name, text] : theirs) {
    const auto found = ours.find(name);
    if (found == ours.end() || found->second != text) names.push_back(name);
  }
  return names.empty() ? "" : absl::StrCat(start, absl::StrJoin(names, ", "), ".");
}

}  // namespace

absl::StatusOr<std::vector<std::string>> OutlineOfSide(Side* side) {
  ASSIGN_OR_RETURN(std::vector<std::string> outline, ListRelations(side, 'S'));
  ASSIGN_OR_RETURN(const std::vector<MovedTable> tables, ListMovedTables(side));
  ASSIGN_OR_RETURN(const ObjectTexts definitions, DefinitionsOfSide(side));
  outline.reserve(outline.size() + tables.size() + definitions.size());
  for (const MovedTable& table : tables) outline.push_back(table.name + " " + table.columns);
  for (const auto& [name, text] : definitions) outline.push_back(absl::StrCat(name, " ", text));
  return outline;
}

absl::StatusOr<std::string> ReportLeftBehind(Side* from, Side* to) {
  ASSIGN_OR_RETURN(const std::string left, ListLeftBehind(from, to));
  return left.empty() ? "" : "These have stayed behind, and were not compared: " + left + ".";
}

absl::StatusOr<std::string> ReportOtherDefinitions(Side* from, Side* to) {
  ASSIGN_OR_RETURN(const ObjectTexts theirs, DefinitionsOfSide(from));
  ASSIGN_OR_RETURN(const ObjectTexts ours, DefinitionsOfSide(to));
  return ReportOtherTexts("The new side lacks these, or defines them in another way: ", theirs,
                          ours);
}

absl::StatusOr<std::string> ReportOtherViewRows(Side* from, Side* to) {
  ASSIGN_OR_RETURN(const ObjectTexts theirs, ChecksumsOfViews(from));
  ASSIGN_OR_RETURN(const ObjectTexts ours, ChecksumsOfViews(to));
  return ReportOtherTexts(
      "These materialized views differ between the sides; refresh them: ", theirs, ours);
}

}  // namespace cli
