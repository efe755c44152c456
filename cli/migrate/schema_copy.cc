#include "cli/migrate/schema_copy.h"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "cli/migrate/dump_dialect.h"
#include "cli/shell/statement_splitter.h"
#include "cli/shell/user_programs.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/error.h"

namespace cli {

namespace {

constexpr char kReadsPasswords[] = "SELECT has_table_privilege('pg_authid', 'SELECT')";

std::vector<std::string> StatementsOfDump(const std::string& dump,
                                          std::vector<std::string>* remarks) {
  std::vector<std::string> statements = SplitStatements(dump);
  AdaptDump(&statements, remarks);
  return statements;
}

// Until PostgreSQL 14, everybody may create objects in the schema public, and so no dump says so.
constexpr char kOpenPublicSchema[] = R"(
  SELECT 'GRANT CREATE ON SCHEMA public TO PUBLIC;' FROM pg_namespace
  WHERE nspname = 'public' AND has_schema_privilege('public', oid, 'CREATE')
  AND current_setting('server_version_num')::int < 150000)";

}  // namespace

std::vector<std::string> SplitStatements(const std::string& text) {
  using Found = StatementSplitter::Found;
  std::vector<std::string> statements;
  StatementSplitter splitter;
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    splitter.Feed(std::string(line));
    while (splitter.Next(nullptr) == Found::kStatement)
      statements.emplace_back(absl::StripAsciiWhitespace(splitter.Take()));
  }
  return statements;
}

std::string HeadOfStatement(const std::string& statement) {
  constexpr size_t kBytesMax = 100;
  const size_t end = std::min({statement.find('\n'), statement.find(" PASSWORD "), kBytesMax});
  return statement.substr(0, end) + (end < statement.size() ? " ..." : "");
}

absl::Status Explained(absl::Status status, const std::string& step) {
  if (status.ok() || IsWorthAnotherTry(status)) return status;
  return absl::FailedPreconditionError(absl::StrCat(step, ": ", status.message()));
}

bool IsWorthAnotherTry(const absl::Status& error) {
  constexpr std::array<const char*, 8> kStates = {"08001", "08006", "40001", "40003",
                                                  "40P01", "53000", "57P01", "57P03"};
  return absl::IsUnavailable(error) || std::ranges::any_of(kStates, [&](const char* state) {
           return sql::HasState(error, state);
         });
}

absl::StatusOr<DumpedSchema> DumpSchema(Side* source) {
  ASSIGN_OR_RETURN(const std::string dump,
                   source->Dump("pg_dump --schema-only --create --no-publications "
                                "--no-subscriptions --no-tablespaces"));
  DumpedSchema schema;
  std::string lasting;
  for (std::string& statement : StatementsOfDump(dump, &schema.remarks)) {
    if (statement.starts_with("CREATE DATABASE ")) {
      schema.create_database = std::move(statement);
      continue;
    }
    const bool of_a_move = statement.ends_with(" REPLICA IDENTITY FULL;") ||
                           statement.starts_with("ALTER DATABASE ") ||
                           statement.starts_with("SET ") ||
                           statement.starts_with("SELECT pg_catalog.set_config(");
    if (!of_a_move) lasting += statement;
    schema.statements.push_back(std::move(statement));
  }
  ASSIGN_OR_RETURN(const std::string open_schema, source->Value(kOpenPublicSchema));
  if (!open_schema.empty()) schema.statements.push_back(open_schema);
  ASSIGN_OR_RETURN(schema.fingerprint,
                   source->Value(absl::StrCat("SELECT encode(sha256(convert_to(",
                                              QuotedText(lasting), ", 'UTF8')), 'hex')")));
  return schema;
}

absl::Status NameRolesWithoutPassword(Side* source, Side* target) {
  ASSIGN_OR_RETURN(const std::string reads_passwords, source->Value(kReadsPasswords));
  if (reads_passwords == "t") return absl::OkStatus();
  ASSIGN_OR_RETURN(const std::string roles, target->Value(R"(
      SELECT string_agg(rolname, ', ' ORDER BY rolname) FROM pg_authid
      WHERE rolcanlogin AND rolpassword IS NULL AND NOT rolsuper)"));
  if (!roles.empty()) TellOfMove("These roles have no password in Isochron: " + roles + ".");
  return absl::OkStatus();
}

absl::StatusOr<std::vector<std::string>> DumpRoles(Side* source, Side* target,
                                                   std::vector<std::string>* remarks) {
  ASSIGN_OR_RETURN(const std::string reads_passwords, source->Value(kReadsPasswords));
  if (reads_passwords != "t") {
    remarks->emplace_back(
        "The roles get no passwords: only a superuser of the source can read them. After the "
        "copy, set them with ALTER ROLE in the database \"isochron\".");
  }
  ASSIGN_OR_RETURN(
      const std::string dump,
      source->Dump(absl::StrCat("pg_dumpall --roles-only --quote-all-identifiers --database=",
                                QuotedForShell(source->database()),
                                reads_passwords == "t" ? "" : " --no-role-passwords")));
  ASSIGN_OR_RETURN(const TextRows existing, target->Rows("SELECT rolname FROM pg_roles"));
  std::set<std::string> kept;
  std::vector<std::string> statements = StatementsOfDump(dump, remarks);
  std::erase_if(statements, [&](const std::string& statement) {
    if (statement.starts_with("SET ")) return true;
    for (const std::vector<std::string>& role : existing) {
      const std::string name = QuotedName(role[0]);
      const bool creates = statement == "CREATE ROLE " + name + ";";
      if (creates) kept.insert(role[0]);
      if (creates || statement.starts_with("ALTER ROLE " + name + " ")) return true;
    }
    return false;
  });
  if (!kept.empty()) {
    remarks->push_back("These roles exist in Isochron, and keep their attributes and passwords: " +
                       absl::StrJoin(kept, ", ") + ".");
  }
  return statements;
}

absl::StatusOr<std::string> TryStatement(Side* side, const std::string& statement) {
  RETURN_IF_ERROR(side->Run("SAVEPOINT one"));
  const absl::Status tried = side->Run(statement);
  if (IsWorthAnotherTry(tried) || SqlClient::interrupted()) RETURN_IF_ERROR(tried);
  RETURN_IF_ERROR(side->Run(tried.ok() ? "RELEASE one" : "ROLLBACK TO one; RELEASE one"));
  return std::string(tried.message());
}

absl::StatusOr<std::vector<std::string>> TryStatements(Side* target,
                                                       const std::vector<std::string>& statements) {
  std::vector<std::string> refused;
  RETURN_IF_ERROR(target->Run("BEGIN"));
  for (const std::string& statement : statements) {
    ASSIGN_OR_RETURN(const std::string error, TryStatement(target, statement));
    if (!error.empty()) refused.push_back(HeadOfStatement(statement) + "\n    " + error);
  }
  return refused;
}

}  // namespace cli
