#include "cli/migrate/write_guard.h"

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/substitute.h"
#include "cli/migrate/contents.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/error.h"

namespace cli {

namespace {

constexpr char kGuardRefuses[] = R"(
  RAISE 'isochron migrate has stopped the writes to this database'
    USING ERRCODE = '25006', HINT = 'Connect to the other side of the move.';)";

// These statements give the table $0 its trigger.
constexpr char kGuardTable[] =
    "CREATE OR REPLACE TRIGGER isochron_migrate BEFORE INSERT OR UPDATE OR DELETE OR TRUNCATE "
    "ON $0 EXECUTE FUNCTION isochron_migrate.refuse_writes(); "
    "ALTER TABLE ONLY $0 ENABLE ALWAYS TRIGGER isochron_migrate";

std::string GuardFunction(const std::string& head, const std::string& statements) {
  return absl::StrCat("CREATE OR REPLACE FUNCTION isochron_migrate.", head, " LANGUAGE plpgsql AS ",
                      QuotedText(absl::StrCat("BEGIN ", statements, " END")), ";");
}

std::string GuardTriggerFunction(const std::string& statements) {
  return GuardFunction("refuse_writes() RETURNS trigger", statements);
}

// Returns the statements for an event trigger that gives each new table its trigger, and refuses a
// table that is created with rows. Those of an extension get theirs when its script has ended.
std::string GuardOfNewTables() {
  constexpr char kBody[] = R"(
    DECLARE created regclass; has_rows bool;
    BEGIN
      FOR created IN SELECT DISTINCT objid FROM pg_event_trigger_ddl_commands()
        JOIN pg_class c ON c.oid = objid AND classid = 'pg_class'::regclass
        WHERE relkind IN ('p', 'r') AND relpersistence <> 't' AND NOT in_extension
        AND command_tag <> 'ALTER TABLE'
      LOOP
        EXECUTE format('SELECT true FROM ONLY %s LIMIT 1', created) INTO has_rows;
        IF has_rows THEN $0 END IF;
        EXECUTE format($1, created);
      END LOOP;
      FOR created IN SELECT objid FROM pg_depend JOIN pg_class c ON c.oid = objid
        WHERE tg_tag ~ 'EXTENSION' AND classid = 'pg_class'::regclass AND deptype = 'e'
        AND relkind IN ('p', 'r') AND NOT EXISTS (
          SELECT FROM pg_trigger WHERE tgrelid = objid AND tgname = 'isochron_migrate')
      LOOP
        EXECUTE format($1, created);
      END LOOP;
    END;)";
  return absl::StrCat(
      GuardFunction("guard_new_tables() RETURNS event_trigger SECURITY DEFINER "
                    "SET search_path = pg_catalog, pg_temp",
                    absl::Substitute(kBody, kGuardRefuses,
                                     QuotedText(absl::Substitute(kGuardTable, "%1$s")))),
      "CREATE EVENT TRIGGER isochron_migrate ON ddl_command_end "
      "WHEN TAG IN ('CREATE TABLE', 'CREATE TABLE AS', 'SELECT INTO', 'CREATE SCHEMA', "
      "'CREATE EXTENSION', 'ALTER EXTENSION') "
      "EXECUTE FUNCTION isochron_migrate.guard_new_tables(); "
      "ALTER EVENT TRIGGER isochron_migrate ENABLE ALWAYS;");
}

// Returns the statements for an event trigger that warns of each schema change. It refuses none,
// because the way back needs them.
std::string GuardOfSchemaChanges(const std::string& application) {
  constexpr char kBody[] = R"(
    DECLARE callers text;
    BEGIN
      GET DIAGNOSTICS callers = PG_CONTEXT;
      IF pg_catalog.current_setting('application_name') <> $0
        AND callers !~ 'TRIGGER isochron_migrate'
      THEN RAISE WARNING 'this database has moved, and % does not reach the other side', tg_tag;
      END IF;
    END;)";
  return absl::StrCat(GuardFunction("warn_of_changes() RETURNS event_trigger",
                                    absl::Substitute(kBody, application)),
                      "CREATE EVENT TRIGGER isochron_migrate_warning ON ddl_command_end "
                      "EXECUTE FUNCTION isochron_migrate.warn_of_changes(); "
                      "ALTER EVENT TRIGGER isochron_migrate_warning ENABLE ALWAYS;");
}

// Returns a statement of PL/pgSQL that alters the database. That may have another name by then, or
// be a copy that was restored from a dump.
std::string AlterGuardedDatabase(const std::string& action) {
  return absl::StrCat("EXECUTE format('ALTER DATABASE %I %s', current_database(), ",
                      QuotedText(action), ");");
}

// Returns a statement of PL/pgSQL that gives the database its present default back.
absl::StatusOr<std::string> RestoreOfReadOnlyDefault(Side* side) {
  ASSIGN_OR_RETURN(const std::string value, side->Value(R"(
      SELECT split_part(setting, '=', 2)
      FROM pg_db_role_setting JOIN pg_database d ON d.oid = setdatabase, unnest(setconfig) setting
      WHERE datname = current_database() AND setrole = 0
      AND setting ~* '^default_transaction_read_only=')"));
  return AlterGuardedDatabase(value.empty()
                                  ? "RESET default_transaction_read_only"
                                  : "SET default_transaction_read_only = " + QuotedText(value));
}

// The way back reads money with the lc_monetary of its owner, and Isochron writes it as the locale
// C does. Adds the statement that sets this, and to `restore` the one of PL/pgSQL that takes it
// back.
absl::Status ReadMoneyAsIsochron(Side* side, std::string* statements, std::string* restore) {
  ASSIGN_OR_RETURN(const Side::MoneyFormat format, side->OtherMoneyFormat());
  if (format.example.empty()) return absl::OkStatus();
  ASSIGN_OR_RETURN(const std::string user, side->Value("SELECT quote_ident(current_user)"));
  ASSIGN_OR_RETURN(const std::string before, side->Value(R"(
      SELECT split_part(setting, '=', 2)
      FROM pg_db_role_setting JOIN pg_database d ON d.oid = setdatabase, unnest(setconfig) setting
      WHERE datname = current_database() AND pg_get_userbyid(setrole) = current_user
      AND setting ~* '^lc_monetary=')"));
  absl::StrAppend(statements, "ALTER ROLE ", user, " IN DATABASE ", QuotedName(side->database()),
                  " SET lc_monetary = 'C';");
  absl::StrAppend(
      restore, "EXECUTE format('ALTER ROLE %s IN DATABASE %I %s', ", QuotedText(user),
      ", current_database(), ",
      QuotedText(before.empty() ? "RESET lc_monetary" : "SET lc_monetary = " + QuotedText(before)),
      ");");
  return absl::OkStatus();
}

// Returns the statements that create the schema, and stop the writes that fire no trigger. Isochron
// has a setting for that. In PostgreSQL, PUBLIC loses the functions that change large objects and
// sequences. `application` is the quoted application_name of this command.
absl::StatusOr<std::string> GuardSchema(Side* side, const std::string& application) {
  ASSIGN_OR_RETURN(const std::string functions, side->Value(R"(
      SELECT string_agg(oid::regprocedure::text, ', ') FROM pg_proc
      WHERE pronamespace = 'pg_catalog'::regnamespace AND version() !~ 'Isochron'
      AND current_setting('is_superuser') = 'on'
      AND proname ~ '^(lo_(create?|from_bytea|put|truncate(64)?|unlink)|lowrite|nextval|setval)$'
      AND has_function_privilege('public', oid, 'EXECUTE'))"));
  ASSIGN_OR_RETURN(
      const std::string has_event_triggers,
      side->Value("SELECT version() !~ 'Isochron' AND current_setting('is_superuser') = 'on'"));
  ASSIGN_OR_RETURN(const std::string is_isochron, side->Value("SELECT version() ~ 'Isochron'"));
  ASSIGN_OR_RETURN(std::string restore, RestoreOfReadOnlyDefault(side));
  std::string statements = "CREATE SCHEMA isochron_migrate;";
  if (is_isochron == "t") {
    absl::StrAppend(&statements, "ALTER DATABASE ", QuotedName(side->database()),
                    " SET isochron_migrate.refuse_writes = 'on';");
    restore += AlterGuardedDatabase("RESET isochron_migrate.refuse_writes");
  } else {
    RETURN_IF_ERROR(ReadMoneyAsIsochron(side, &statements, &restore));
  }
  if (!functions.empty()) {
    absl::StrAppend(&statements, "REVOKE EXECUTE ON FUNCTION ", functions, " FROM PUBLIC;");
    absl::StrAppend(&restore, "GRANT EXECUTE ON FUNCTION ", functions, " TO PUBLIC;");
  }
  constexpr char kUndo[] = R"(
    PERFORM set_config('application_name', $0, true);
    PERFORM set_config('isochron_migrate.refuse_writes', 'off', true);
    PERFORM isochron_migrate.restore_settings();
    DROP SCHEMA isochron_migrate CASCADE;)";
  return absl::StrCat(
      statements, GuardFunction("restore_settings() RETURNS void", restore),
      GuardFunction("allow_writes() RETURNS void", absl::Substitute(kUndo, application)),
      has_event_triggers == "t" ? GuardOfNewTables() + GuardOfSchemaChanges(application) : "");
}

// The table's users queue behind DROP TRIGGER, so each try waits only briefly for its lock. It
// waits longer than the default deadlock_timeout, after which an autovacuum gives way.
absl::Status DropGuardTrigger(const std::string& table, Side* side) {
  constexpr int kTriesMax = 40;
  for (int tries = 1;; ++tries) {
    absl::Status dropped =
        side->Run("SET LOCAL lock_timeout = '2s'; DROP TRIGGER isochron_migrate ON " + table);
    if (tries == kTriesMax || !sql::HasState(dropped, sql::sqlstate::kLockNotAvailable))
      return dropped;
    PauseMove(1000);
  }
}

absl::Status CheckNothingIsPrepared(Side* side) {
  ASSIGN_OR_RETURN(
      const std::string prepared,
      side->Value("SELECT gid FROM pg_prepared_xacts WHERE database = current_database()"));
  if (prepared.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError("the prepared transaction " + prepared + " must end first");
}

}  // namespace

absl::Status CheckWritesCanStop(Side* side) {
  ASSIGN_OR_RETURN(const std::string exempt, side->Value(R"(
      SELECT pg_get_userbyid(setrole) FROM pg_db_role_setting, unnest(setconfig) setting
      WHERE setrole <> 0 AND setting ~* '^default_transaction_read_only=(of|f|n|0)'
      AND setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_database())))"));
  if (!exempt.empty()) {
    return absl::FailedPreconditionError(
        absl::StrCat("the role ", exempt, " would take this side for the writable one; reset its ",
                     "default_transaction_read_only"));
  }
  ASSIGN_OR_RETURN(const std::string subscription, side->Value(R"(
      SELECT subname FROM pg_subscription JOIN pg_database d ON d.oid = subdbid
      WHERE subenabled AND datname = current_database())"));
  if (subscription.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("the subscription ", subscription, " would go on writing; disable it"));
}

absl::StatusOr<bool> HasWriteGuard(Side* side) {
  ASSIGN_OR_RETURN(const std::string found, side->Value(R"(
      SELECT true FROM pg_proc JOIN pg_namespace n ON n.oid = pronamespace
      WHERE nspname = 'isochron_migrate' AND proname = 'allow_writes')"));
  return !found.empty();
}

absl::Status StopWrites(Side* side) {
  // A subscription fires no statement triggers, except those for TRUNCATE and in a first copy. This
  // command passes too, because its statements may fire an event trigger that writes to a table.
  constexpr char kPasses[] = R"(
    IF pg_catalog.current_setting('application_name') = $0 OR EXISTS (
      SELECT FROM pg_catalog.pg_stat_subscription WHERE pid = pg_catalog.pg_backend_pid())
    THEN RETURN NULL;
    END IF;)";
  ASSIGN_OR_RETURN(const std::string application,
                   side->Value("SELECT quote_literal(current_setting('application_name'))"));
  ASSIGN_OR_RETURN(const bool has_guard, HasWriteGuard(side));
  std::string guard;
  if (!has_guard) {
    ASSIGN_OR_RETURN(guard, GuardSchema(side, application));
  }
  guard += GuardTriggerFunction(absl::Substitute(kPasses, application) + kGuardRefuses);
  // The schema commits with the default, so the next command sees whether a killed one has set it.
  RETURN_IF_ERROR(side->SetWritable(false, guard));
  RETURN_IF_ERROR(CheckNothingIsPrepared(side));
  // A statement fires only the statement triggers of the table that it names.
  for (const char kind : {'p', 'r'}) {
    ASSIGN_OR_RETURN(const std::vector<std::string> tables, ListRelations(side, kind));
    // CREATE TRIGGER waits for the table's writers. One table at a time cannot deadlock with them.
    for (const std::string& table : tables) {
      RETURN_IF_ERROR(
          side->Run("SET LOCAL lock_timeout = '10s'; SET LOCAL synchronous_commit = off;" +
                    absl::Substitute(kGuardTable, table)));
    }
  }
  return absl::OkStatus();
}

absl::Status ResumeWrites(Side* side) {
  ASSIGN_OR_RETURN(const bool has_guard, HasWriteGuard(side));
  if (!has_guard) return absl::OkStatus();
  // A guard that an earlier build has left has the second name.
  ASSIGN_OR_RETURN(const std::string restore, side->Value(R"(
      SELECT proname FROM pg_proc JOIN pg_namespace n ON n.oid = pronamespace
      WHERE nspname = 'isochron_migrate'
      AND proname IN ('restore_settings', 'allow_large_objects'))"));
  // The triggers first become harmless, so that no write waits until they are dropped.
  RETURN_IF_ERROR(side->SetWritable(
      true, absl::StrCat(GuardTriggerFunction("RETURN NULL;"), "SELECT isochron_migrate.", restore,
                         "(); DROP FUNCTION IF EXISTS isochron_migrate.guard_new_tables() CASCADE;"
                         "DROP FUNCTION IF EXISTS isochron_migrate.warn_of_changes() CASCADE")));
  ASSIGN_OR_RETURN(
      const TextRows tables,
      side->Rows("SELECT tgrelid::regclass FROM pg_trigger WHERE tgname = 'isochron_migrate'"));
  for (const std::vector<std::string>& table : tables)
    RETURN_IF_ERROR(DropGuardTrigger(table[0], side));
  return side->Run("SELECT isochron_migrate.allow_writes()");
}

}  // namespace cli
