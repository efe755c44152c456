#include "cli/migrate/source_check.h"

#include "absl/strings/str_cat.h"
#include "cli/migrate/contents.h"
#include "cli/migrate/write_guard.h"
#include "runtime/base/status_macros.h"

namespace cli {

namespace {

constexpr int kOldestSourceRelease = 15;

// Returns one remark for each kind of object that neither the dump nor a copy carries.
constexpr char kRemarksOnObjects[] = R"(
    SELECT count(*) || ' large objects are copied while the writes are stopped.'
    FROM pg_largeobject_metadata HAVING count(*) > 0
    UNION ALL SELECT 'The comments on ' || count(*) || ' large objects do not move.'
    FROM pg_description WHERE classoid = 'pg_largeobject'::regclass HAVING count(*) > 0
    UNION ALL SELECT format('The publication %I does not move.', pubname) FROM pg_publication
    UNION ALL SELECT format('The subscription %I does not move.', subname)
    FROM pg_subscription JOIN pg_database d ON d.oid = subdbid WHERE datname = current_database())";

void RemarkOnTable(const MovedTable& table, std::vector<std::string>* remarks) {
  if (table.unlogged) {
    remarks->push_back(table.name + " is unlogged: it is copied while the writes are stopped.");
  } else if (table.has_virtual_identity) {
    remarks->push_back(table.name + " has a virtual column, and no key as its replica identity: " +
                       "it is copied while the writes are stopped.");
  } else if (table.lacks_identity) {
    remarks->push_back(absl::StrCat(
        table.name, table.has_generated_key ? " has a generated column in its key" : " has no key",
        ": it gets REPLICA IDENTITY FULL in the source."));
  }
  if (table.has_generated_key)
    remarks->push_back("The way back would stop at an update or delete of " + table.name + ".");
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
    return absl::FailedPreconditionError("the source must be PostgreSQL 15 or later");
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
  RETURN_IF_ERROR(CheckMoneyOfSource(source, remarks));
  ASSIGN_OR_RETURN(const TextRows sentences, source->Rows(kRemarksOnObjects));
  for (const std::vector<std::string>& sentence : sentences) remarks->push_back(sentence[0]);
  ASSIGN_OR_RETURN(const std::vector<MovedTable> tables, ListMovedTables(source));
  for (const MovedTable& table : tables) RemarkOnTable(table, remarks);
  return absl::OkStatus();
}

}  // namespace cli
