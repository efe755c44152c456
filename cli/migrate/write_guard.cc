#include "cli/migrate/write_guard.h"

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cli/migrate/contents.h"
#include "runtime/status_macros.h"
#include "sql/types/error.h"

namespace cli {

namespace {

// A subscription fires no statement triggers, except those for TRUNCATE and in a first copy.
constexpr char kGuardRefuses[] = R"(
  IF EXISTS (SELECT FROM pg_catalog.pg_stat_subscription WHERE pid = pg_catalog.pg_backend_pid())
    THEN RETURN NULL;
  END IF;
  RAISE 'isochron migrate has stopped the writes to this database'
    USING ERRCODE = '25006', HINT = 'Connect to the other side of the move.';)";

std::string GuardFunction(const std::string& head, const std::string& statements) {
  return absl::StrCat("CREATE OR REPLACE FUNCTION isochron_migrate.", head, " LANGUAGE plpgsql AS ",
                      QuotedText(absl::StrCat("BEGIN ", statements, " END")), ";");
}

std::string GuardTriggerFunction(const std::string& statements) {
  return GuardFunction("refuse_writes() RETURNS trigger", statements);
}

// Creates the schema, and takes the functions that change large objects from PUBLIC. Isochron keeps
// them, because a REVOKE would make its whole cluster enforce rights.
absl::Status CreateGuardSchema(Side* side) {
  ASSIGN_OR_RETURN(const std::string functions, side->Value(R"(
      SELECT string_agg(oid::regprocedure::text, ', ') FROM pg_proc
      WHERE pronamespace = 'pg_catalog'::regnamespace AND version() !~ 'Isochron'
      AND proname ~ '^(lo_(create?|from_bytea|put|truncate(64)?|unlink)|lowrite)$'
      AND has_function_privilege('public', oid, 'EXECUTE'))"));
  std::string take;
  std::string undo =
      absl::StrCat("DROP SCHEMA isochron_migrate CASCADE; ALTER DATABASE ",
                   QuotedName(side->database()), " RESET default_transaction_read_only;");
  if (!functions.empty()) {
    take = absl::StrCat("REVOKE EXECUTE ON FUNCTION ", functions, " FROM PUBLIC");
    absl::StrAppend(&undo, " GRANT EXECUTE ON FUNCTION ", functions, " TO PUBLIC;");
  }
  return side->Run(absl::StrCat("CREATE SCHEMA isochron_migrate;",
                                GuardFunction("allow_writes() RETURNS void", undo), take));
}

// The table's users queue behind DROP TRIGGER, so each try waits only briefly for its lock.
absl::Status DropGuardTrigger(const std::string& table, Side* side) {
  constexpr int kTriesMax = 60;
  for (int tries = 1;; ++tries) {
    absl::Status dropped =
        side->Run("SET LOCAL lock_timeout = '1s'; DROP TRIGGER isochron_migrate ON " + table);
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
  RETURN_IF_ERROR(side->SetWritable(false));
  RETURN_IF_ERROR(CheckNothingIsPrepared(side));
  ASSIGN_OR_RETURN(const bool has_guard, HasWriteGuard(side));
  if (!has_guard) RETURN_IF_ERROR(CreateGuardSchema(side));
  RETURN_IF_ERROR(side->Run(GuardTriggerFunction(kGuardRefuses)));
  // A statement fires only the statement triggers of the table that it names.
  for (const char kind : {'p', 'r'}) {
    ASSIGN_OR_RETURN(const std::vector<std::string> tables, ListRelations(side, kind));
    // CREATE TRIGGER waits for the table's writers. One table at a time cannot deadlock with them.
    for (const std::string& table : tables) {
      RETURN_IF_ERROR(side->Run(absl::StrCat(
          "SET LOCAL lock_timeout = '10s'; SET LOCAL synchronous_commit = off; CREATE OR REPLACE "
          "TRIGGER isochron_migrate BEFORE INSERT OR UPDATE OR DELETE OR TRUNCATE ON ",
          table, " EXECUTE FUNCTION isochron_migrate.refuse_writes(); ALTER TABLE ONLY ", table,
          " ENABLE ALWAYS TRIGGER isochron_migrate")));
    }
  }
  return absl::OkStatus();
}

absl::Status ResumeWrites(Side* side) {
  ASSIGN_OR_RETURN(const bool has_guard, HasWriteGuard(side));
  if (!has_guard) return side->SetWritable(true);
  // The triggers first become harmless, so that no write waits until they are dropped.
  RETURN_IF_ERROR(side->SetWritable(true, GuardTriggerFunction("RETURN NULL;")));
  ASSIGN_OR_RETURN(
      const TextRows tables,
      side->Rows("SELECT tgrelid::regclass FROM pg_trigger WHERE tgname = 'isochron_migrate'"));
  for (const std::vector<std::string>& table : tables)
    RETURN_IF_ERROR(DropGuardTrigger(table[0], side));
  return side->Run("SELECT isochron_migrate.allow_writes()");
}

}  // namespace cli
