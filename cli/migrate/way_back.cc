#include "cli/migrate/way_back.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/migrate/late_definitions.h"
#include "cli/migrate/schema_copy.h"
#include "cli/terminal/progress_line.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/error.h"

namespace cli {

namespace {

// From this release on, a subscription changes a table as its owner, whom policies may hold back.
constexpr int kReleaseThatAppliesAsOwner = 16;
// A subscription of a role that is no superuser must log in with a password.
constexpr char kPasswordIsRequired[] = "2F003";

// Each row has a statement that turns a trigger or a foreign key off, and one that turns it on. It
// follows a WITH query `written` of tables.
constexpr char kTriggersOfWritten[] = R"(
  SELECT format('ALTER TABLE ONLY %s DISABLE TRIGGER %I;', tgrelid::regclass, tgname),
         format('ALTER TABLE ONLY %s ENABLE TRIGGER %I;', tgrelid::regclass, tgname)
  FROM pg_trigger WHERE tgrelid IN (TABLE written) AND tgenabled = 'O'
  AND (NOT tgisinternal OR tgparentid <> 0 AND tgconstraint = 0)
  UNION ALL
  SELECT format('ALTER TABLE %s DROP CONSTRAINT %I;', conrelid::regclass, conname),
         format('ALTER TABLE %1$s ADD CONSTRAINT %2$I %3$s; COMMENT ON CONSTRAINT %2$I ON %1$s IS %4$L;',
                conrelid::regclass, conname, pg_get_constraintdef(oid),
                obj_description(oid, 'pg_constraint'))
  FROM pg_constraint WHERE contype = 'f' AND conparentid = 0
  AND ARRAY[conrelid, confrelid] && ARRAY(
    SELECT relid::oid FROM written, pg_partition_ancestors(id) UNION SELECT id::oid FROM written))";

std::string SubscriptionTo(const std::string& connection, const Side& postgresql,
                           const std::string& name, const char* options) {
  return absl::StrCat(
      "CREATE SUBSCRIPTION ", name, " CONNECTION ", QuotedText(connection), " PUBLICATION ", name,
      " WITH (copy_data = false", options,
      postgresql.release() >= kReleaseThatAppliesAsOwner ? ", run_as_owner = true" : "", ");");
}

}  // namespace

std::string WayBackStatement(const Side& postgresql, const Side& isochron,
                             const std::string& name) {
  return SubscriptionTo(isochron.ConnectionString(), postgresql, name, "");
}

absl::Status CheckWayBackFollows(Side* postgresql, const std::string& name,
                                 const std::vector<MovedTable>& tables) {
  ASSIGN_OR_RETURN(const TextRows rows, postgresql->Rows(R"(
      SELECT format('%I.%I', nspname, relname) FROM pg_subscription_rel
      JOIN pg_subscription s ON s.oid = srsubid JOIN pg_class c ON c.oid = srrelid
      JOIN pg_namespace n ON n.oid = relnamespace
      WHERE srsubstate = 'r' AND subname = )" + QuotedText(name)));
  std::set<std::string> others;
  for (const MovedTable& table : tables) others.insert(table.name);
  for (const std::vector<std::string>& row : rows) others.erase(row[0]);
  if (others.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "PostgreSQL does not follow ", absl::StrJoin(others, ", "),
      "; there, run SET default_transaction_read_only = off and then ALTER SUBSCRIPTION ", name,
      " REFRESH PUBLICATION, and wait for the copy; or go back with --go-back --copy"));
}

absl::StatusOr<std::string> WhyPostgresqlMustWait(const Side& postgresql, const Side& isochron,
                                                  const std::string& name, bool connects) {
  ASSIGN_OR_RETURN(Side session, postgresql.NewSession());
  ASSIGN_OR_RETURN(const std::string encoding, session.Value("SHOW server_encoding"));
  if (encoding != "UTF8" && encoding != "SQL_ASCII")
    return "it would ask for texts in " + encoding + ", and Isochron sends only UTF8";
  const auto attempt = [&](const std::string& connection, const char* options) {
    return session.Run("BEGIN;" + SubscriptionTo(connection, postgresql, name, options) +
                       "ROLLBACK");
  };
  // PostgreSQL logs a statement that fails, so the first has no real password.
  absl::Status tried = attempt("password=none", ", connect = false");
  bool lacks_password = false;
  // Without a connection, PostgreSQL cannot notice that Isochron trusts its clients.
  if (tried.ok() && !connects && !isochron.used_password()) {
    ASSIGN_OR_RETURN(const std::string is_superuser, session.Value("SHOW is_superuser"));
    lacks_password = is_superuser != "on";
  }
  if (tried.ok() && connects) {
    tried = attempt(isochron.ConnectionString(), ", create_slot = false");
    lacks_password = sql::HasState(tried, kPasswordIsRequired);
  }
  if (lacks_password) {
    return "its role is no superuser, so it needs a password for Isochron, and an access rule "
           "there that asks for it";
  }
  if (tried.ok()) return "";
  if (sql::HasState(tried, sql::sqlstate::kInsufficientPrivilege)) {
    return postgresql.release() >= kReleaseThatAppliesAsOwner
               ? "its role lacks pg_create_subscription"
               : "only a superuser may create a subscription before PostgreSQL 16";
  }
  if (!connects) return std::string(tried.message());
  return absl::FailedPreconditionError(absl::StrCat(
      "the writes have not moved, because PostgreSQL cannot follow Isochron: ", tried.message()));
}

absl::StatusOr<std::string> SuspendTriggers(const std::vector<std::string>& tables,
                                            Side* postgresql) {
  ASSIGN_OR_RETURN(const std::string refusal,
                   TryStatement(postgresql, "SET LOCAL session_replication_role = replica"));
  if (refusal.empty()) return "";
  const auto quote = [](std::string* out, const std::string& name) { *out += QuotedText(name); };
  ASSIGN_OR_RETURN(const TextRows switches,
                   postgresql->Rows(absl::StrCat("WITH written (id) AS (SELECT unnest(ARRAY[",
                                                 absl::StrJoin(tables, ", ", quote),
                                                 "]::regclass[]))", kTriggersOfWritten)));
  std::string restore;
  for (const std::vector<std::string>& both : switches) {
    RETURN_IF_ERROR(postgresql->Run(both[0]));
    restore += both[1];
  }
  return restore;
}

absl::StatusOr<size_t> CopyChangedTables(const std::vector<MovedTable>& tables, Side* isochron,
                                         const Side& postgresql) {
  ASSIGN_OR_RETURN(Side session, postgresql.NewSession());
  ProgressLine progress;
  std::vector<const MovedTable*> changed;
  std::vector<std::string> names;
  for (const MovedTable& table : tables) {
    progress.Show("comparing " + table.name);
    ASSIGN_OR_RETURN(const std::string ours, LineOfChecksum(table, isochron));
    ASSIGN_OR_RETURN(const std::string theirs, LineOfChecksum(table, &session));
    if (ours == theirs) continue;
    changed.push_back(&table);
    names.push_back(table.name);
  }
  // A table cannot be altered while a check of its rows is deferred.
  RETURN_IF_ERROR(
      session.Run("BEGIN; SET LOCAL lock_timeout = '10s'; SET CONSTRAINTS ALL IMMEDIATE"));
  ASSIGN_OR_RETURN(const std::string triggers, SuspendTriggers(names, &session));
  ASSIGN_OR_RETURN(const std::string checks, TakeUncheckedConstraints(&session));
  for (const MovedTable* const table : changed) {
    progress.Show("copying " + table->name);
    RETURN_IF_ERROR(
        Explained(CopyWholeTable(*table, isochron, &session), "cannot copy " + table->name));
  }
  RETURN_IF_ERROR(session.Run(absl::StrCat(checks, triggers, "COMMIT")));
  return changed.size();
}

}  // namespace cli
