#include "cli/migrate/source_check.h"

#include "absl/strings/str_cat.h"
#include "cli/migrate/contents.h"
#include "cli/migrate/schema_copy.h"
#include "cli/migrate/source_rights.h"
#include "cli/migrate/write_guard.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/error.h"

namespace cli {

namespace {

constexpr int kOldestSourceRelease = 14;

// Returns one remark for each kind of object that neither the dump nor a copy carries.
constexpr char kRemarksOnObjects[] = R"(
    SELECT count(*) || ' large objects are copied while the writes are stopped.'
    FROM pg_largeobject_metadata HAVING count(*) > 0
    UNION ALL SELECT 'The comments on ' || count(*) || ' large objects do not move.'
    FROM pg_description WHERE classoid = 'pg_largeobject'::regclass HAVING count(*) > 0
    UNION ALL SELECT format('The publication %I does not move.', pubname) FROM pg_publication
    UNION ALL SELECT format('The subscription %I does not move.', subname)
    FROM pg_subscription JOIN pg_database d ON d.oid = subdbid WHERE datname = current_database()
    UNION ALL SELECT format('The trigger %I of %s fires for a subscription too, and so changes the '
                            'copy.', tgname, tgrelid::regclass)
    FROM pg_trigger WHERE tgenabled IN ('A', 'R') AND NOT tgisinternal AND tgtype & 1 = 1
    UNION ALL SELECT CASE
      WHEN current_setting('synchronized_standby_slots', true) IS NULL
        THEN 'A failover of the source ends the move, unless something copies its logical slots.'
      ELSE 'The move outlives a failover of the source only if the standby has '
           'sync_replication_slots, and the source has synchronized_standby_slots.' END
    WHERE coalesce(current_setting('synchronized_standby_slots', true), '') = ''
    AND (EXISTS (SELECT FROM pg_replication_slots WHERE slot_type = 'physical') OR EXISTS (
      SELECT FROM pg_stat_replication r
      WHERE NOT EXISTS (SELECT FROM pg_replication_slots WHERE active_pid = r.pid))))";

// Each row has a table, and an expression with qualified names that each new row must pass.
constexpr char kExpressionsOfTables[] = R"(
    SELECT owner::regclass, expression FROM (
      SELECT conrelid, pg_get_expr(conbin, conrelid) FROM pg_constraint WHERE contype = 'c'
      UNION ALL SELECT indrelid, format('CASE WHEN %s THEN ROW(%s) END',
        coalesce(pg_get_expr(indpred, indrelid), 'true'), pg_get_expr(indexprs, indrelid))
      FROM pg_index
      UNION ALL SELECT attrelid, pg_get_expr(adbin, adrelid)
      FROM pg_attribute JOIN pg_attrdef ON (adrelid, adnum) = (attrelid, attnum)
      WHERE attgenerated <> ''
      UNION ALL SELECT DISTINCT attrelid, format('%I::text::%s', attname, atttypid::regtype)
      FROM pg_attribute JOIN pg_constraint ON contypid = atttypid
      WHERE NOT attisdropped) uses (owner, expression)
    JOIN pg_class c ON c.oid = owner
    WHERE owner >= 16384 AND relkind = 'r' AND relpersistence <> 't' AND expression ~ '\.')";

// A subscription has an empty search path, and so has this session.
absl::Status FindRoutinesThatNeedPath(Side* source, std::vector<std::string>* obstacles) {
  ASSIGN_OR_RETURN(const TextRows uses, source->Rows(kExpressionsOfTables));
  for (const std::vector<std::string>& use : uses) {
    const absl::Status tried =
        source->Run(absl::StrCat("SELECT ", use[1], " FROM ONLY ", use[0], " LIMIT 100"));
    if (IsWorthAnotherTry(tried)) return tried;
    if (!sql::HasState(tried, sql::sqlstate::kUndefinedFunction) &&
        !sql::HasState(tried, sql::sqlstate::kUndefinedTable) &&
        !sql::HasState(tried, sql::sqlstate::kUndefinedObject))
      continue;
    obstacles->push_back(absl::StrCat("A routine that ", use[0], " calls in ", use[1],
                                      " relies on the search path: ", tried.message(),
                                      ". Give it one with ALTER FUNCTION ... SET search_path."));
  }
  return absl::OkStatus();
}

absl::Status RemarkOnWayBack(const MovedTable& table, Side* source,
                             std::vector<std::string>* remarks) {
  std::string cause = table.has_generated_key ? "its key has a generated column" : "";
  if (table.is_found_by_all_columns && !table.columns.empty()) {
    const absl::Status compares = source->Run(
        absl::StrCat("SELECT DISTINCT ", table.columns, " FROM ONLY ", table.name, " LIMIT 0"));
    if (IsWorthAnotherTry(compares)) return compares;
    if (!compares.ok()) cause = absl::StrCat("it has no key, and PostgreSQL ", compares.message());
  }
  if (cause.empty()) return absl::OkStatus();
  remarks->push_back(absl::StrCat("The way back would stop at an update or delete of ", table.name,
                                  ": ", cause, ". It would then need --go-back --copy."));
  return absl::OkStatus();
}

absl::Status StopAt(const std::vector<std::string>& obstacles) {
  if (obstacles.empty()) return absl::OkStatus();
  for (const std::string& obstacle : obstacles) TellOfMove(obstacle);
  return absl::FailedPreconditionError("nothing has changed, because the move would fail");
}

void RemarkOnTable(const MovedTable& table, std::vector<std::string>* remarks) {
  if (table.unlogged) {
    remarks->push_back(table.name + " is unlogged: it is copied while the writes are stopped.");
  } else if (table.has_virtual_identity) {
    remarks->push_back(table.name + " has a virtual column, and no key as its replica identity: " +
                       "it is copied while the writes are stopped.");
  } else if (table.lacks_identity) {
    remarks->push_back(absl::StrCat(table.name,
                                    table.has_generated_key
                                        ? " has a generated column in its key"
                                        : " has no key, or only a deferrable one",
                                    ": it gets REPLICA IDENTITY FULL in the source."));
  }
}

// A value of money is a count of the locale's smallest unit, and in Isochron one of cents.
absl::Status CheckMoneyOfSource(Side* source, std::vector<std::string>* remarks) {
  ASSIGN_OR_RETURN(const std::string users, source->Value(R"(
      SELECT string_agg(name, ', ' ORDER BY name) FROM (
        SELECT format('%s.%I', c.oid::regclass, attname), atttypid
        FROM pg_attribute JOIN pg_class c ON c.oid = attrelid
        WHERE c.oid >= 16384 AND relkind IN ('r', 'p', 'm', 'c') AND relpersistence <> 't'
        UNION ALL SELECT oid::regtype::text, typbasetype FROM pg_type
        UNION ALL SELECT rngtypid::regtype::text, rngsubtype FROM pg_range) uses (name, used)
      WHERE used IN ('money'::regtype, 'money[]'::regtype))"));
  if (users.empty()) return absl::OkStatus();
  ASSIGN_OR_RETURN(const Side::MoneyFormat format, source->OtherMoneyFormat());
  if (!format.has_cents) {
    return absl::FailedPreconditionError(absl::StrCat(
        "money has two decimals in Isochron, but not under the source's lc_monetary, so the "
        "amounts would change; use numeric in ",
        users));
  }
  if (!format.example.empty()) {
    remarks->push_back(absl::StrCat("Isochron reads and writes money as -$1,234.50, and not as ",
                                    format.example, ". The amounts stay the same."));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status CheckSource(Side* source, bool only_checks, std::vector<std::string>* remarks) {
  if (source->release() < kOldestSourceRelease)
    return absl::FailedPreconditionError("the source must be PostgreSQL 14 or later");
  ASSIGN_OR_RETURN(const bool has_guard, HasWriteGuard(source));
  if (has_guard) {
    return absl::FailedPreconditionError(
        "the source has moved before, and refuses writes; isochron_migrate.allow_writes() opens "
        "it");
  }
  ASSIGN_OR_RETURN(const std::string level, source->Value("SHOW wal_level"));
  if (level != "logical") {
    constexpr char kRemedy[] = "needs wal_level = logical: set it with ALTER SYSTEM, and restart";
    if (!only_checks) return absl::FailedPreconditionError(absl::StrCat("the source ", kRemedy));
    remarks->push_back(absl::StrCat("The source ", kRemedy, "."));
  }
  ASSIGN_OR_RETURN(std::vector<std::string> obstacles, ListLackingRights(source, remarks));
  RETURN_IF_ERROR(StopAt(obstacles));
  // The subscription needs one slot, and its first copy and each comparison another one.
  ASSIGN_OR_RETURN(obstacles, source->Column(R"(
      SELECT 'The source needs two free replication slots: raise max_replication_slots.'
      FROM pg_replication_slots
      HAVING count(*) + 2 > current_setting('max_replication_slots')::int)"));
  RETURN_IF_ERROR(FindRoutinesThatNeedPath(source, &obstacles));
  RETURN_IF_ERROR(StopAt(obstacles));
  RETURN_IF_ERROR(CheckMoneyOfSource(source, remarks));
  ASSIGN_OR_RETURN(const TextRows sentences, source->Rows(kRemarksOnObjects));
  for (const std::vector<std::string>& sentence : sentences) remarks->push_back(sentence[0]);
  ASSIGN_OR_RETURN(const std::vector<MovedTable> tables, ListMovedTables(source));
  for (const MovedTable& table : tables) {
    RemarkOnTable(table, remarks);
    RETURN_IF_ERROR(RemarkOnWayBack(table, source, remarks));
  }
  return absl::OkStatus();
}

}  // namespace cli
