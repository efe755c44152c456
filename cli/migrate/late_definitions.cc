#include "cli/migrate/late_definitions.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "cli/migrate/schema_copy.h"
#include "cli/terminal/progress_line.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/error.h"

namespace cli {

namespace {

// Each row has the statements that drop an index, that create it, and that complete it once all
// exist. A subscription needs the index of a replica identity, or else any btree. The unique
// indexes of partitions stay too, because a foreign key may need some of them and not others.
constexpr char kLateIndexes[] = R"(
  SELECT CASE WHEN inhparent IS NOT NULL THEN ''
              WHEN conname IS NULL THEN 'DROP INDEX ' || name
              ELSE format('ALTER TABLE %s DROP CONSTRAINT %I', owner, conname) END,
         CASE WHEN conname IS NULL THEN pg_get_indexdef(indexrelid) || ';'
              ELSE format('ALTER TABLE ONLY %s ADD CONSTRAINT %I %s;', owner, conname,
                          pg_get_constraintdef(k.oid)) END,
         concat('ALTER INDEX ' || inhparent::regclass::text || ' ATTACH PARTITION ' || name || ';',
                'COMMENT ON INDEX ' || name || ' IS '
                  || quote_literal(obj_description(indexrelid, 'pg_class')) || ';',
                'COMMENT ON CONSTRAINT ' || quote_ident(conname) || ' ON ' || owner || ' IS '
                  || quote_literal(obj_description(k.oid, 'pg_constraint')) || ';',
                CASE WHEN indisclustered
                  THEN format('ALTER TABLE %s CLUSTER ON %I;', owner, c.relname) END)
  FROM (SELECT *, indexrelid::regclass::text AS name, indrelid::regclass::text AS owner
        FROM pg_index WHERE indrelid >= 16384 AND NOT indisprimary AND NOT indisreplident) i
  JOIN pg_class c ON c.oid = indexrelid JOIN pg_am m ON m.oid = c.relam
  JOIN pg_class t ON t.oid = indrelid
  LEFT JOIN pg_constraint k ON conindid = indexrelid AND contype IN ('u', 'x')
  LEFT JOIN pg_inherits ON inhrelid = indexrelid
  WHERE t.relkind IN ('r', 'p') AND t.relpersistence = 'p'
  AND NOT (indisunique AND (t.relkind = 'p' OR t.relispartition))
  AND t.oid NOT IN (SELECT objid FROM pg_depend
                    WHERE classid = 'pg_class'::regclass AND deptype = 'e')
  AND (amname <> 'btree'
       OR t.oid IN (SELECT indrelid FROM pg_index WHERE indisprimary OR indisreplident))
  ORDER BY indexrelid)";

// Drops the indexes that the first copy can do without, and returns the statements that add them.
absl::StatusOr<std::string> TakeIndexes(Side* target) {
  ASSIGN_OR_RETURN(const TextRows indexes, target->Rows(kLateIndexes));
  std::string creations;
  std::string details;
  for (const std::vector<std::string>& index : indexes) {
    // An index stays if something depends on it, such as a foreign key.
    if (!index[0].empty()) RETURN_IF_ERROR(TryStatement(target, index[0]).status());
    creations += index[1];
    details += index[2];
  }
  return creations + details;
}

}  // namespace

absl::StatusOr<std::string> TakeUncheckedConstraints(Side* side) {
  ASSIGN_OR_RETURN(const TextRows constraints, side->Rows(R"(
      SELECT CASE conrelid WHEN 0 THEN 'DOMAIN ' || contypid::regtype::text
             ELSE 'TABLE ' || conrelid::regclass::text END,
             quote_ident(conname), pg_get_constraintdef(oid), obj_description(oid, 'pg_constraint')
      FROM pg_constraint WHERE contype = 'c' AND NOT convalidated AND coninhcount = 0)"));
  std::string additions;
  for (const std::vector<std::string>& row : constraints) {
    const std::string& owner = row[0];
    RETURN_IF_ERROR(side->Run(absl::StrCat("ALTER ", owner, " DROP CONSTRAINT ", row[1])));
    absl::StrAppend(&additions, "ALTER ", owner, " ADD CONSTRAINT ", row[1], " ", row[2], ";");
    if (row[3].empty()) continue;
    absl::StrAppend(&additions, "COMMENT ON CONSTRAINT ", row[1], " ON ",
                    absl::StripPrefix(owner, "TABLE "), " IS ", QuotedText(row[3]), ";");
  }
  if (constraints.empty()) return additions;
  // A child that also declares its parent's check has kept it. Only now can that be dropped.
  ASSIGN_OR_RETURN(const std::string of_children, TakeUncheckedConstraints(side));
  return additions + of_children;
}

absl::Status PutDefinitionsAside(Side* target, const std::string& publication) {
  ASSIGN_OR_RETURN(const std::string checks, TakeUncheckedConstraints(target));
  ASSIGN_OR_RETURN(const std::string indexes, TakeIndexes(target));
  if (checks.empty() && indexes.empty()) return absl::OkStatus();
  return target->Run(absl::StrCat("CREATE PUBLICATION ", publication, "; COMMENT ON PUBLICATION ",
                                  publication, " IS ", QuotedText(checks + indexes)));
}

absl::Status AddLateDefinitions(Side* target, const std::string& publication) {
  ASSIGN_OR_RETURN(const std::string text, target->CommentOnPublication(publication));
  if (text.empty()) return absl::OkStatus();
  const std::vector<std::string> statements = SplitStatements(text);
  ProgressLine progress;
  for (size_t i = 0; i < statements.size(); ++i) {
    progress.Show(absl::StrCat("building indexes; statements left: ", statements.size() - i));
    const absl::Status added = target->Run(statements[i]);
    if (sql::HasState(added, sql::sqlstate::kDuplicateTable) ||
        sql::HasState(added, sql::sqlstate::kDuplicateObject))
      continue;
    RETURN_IF_ERROR(Explained(added, HeadOfStatement(statements[i])));
  }
  progress.Erase();
  TellOfMove("The indexes are built.");
  return target->Run("DROP PUBLICATION " + publication);
}

}  // namespace cli
