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
#include "absl/strings/strip.h"
#include "cli/migrate/dump_dialect.h"
#include "cli/shell/statement_splitter.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/error.h"

namespace cli {

namespace {

// Splits a dump into statements for Isochron. It leaves out psql's commands, which only connect to
// the database and guard psql itself.
std::vector<std::string> StatementsOfDump(const std::string& dump,
                                          std::vector<std::string>* remarks) {
  using Found = StatementSplitter::Found;
  std::vector<std::string> statements;
  StatementSplitter splitter;
  for (const absl::string_view line : absl::StrSplit(dump, '\n')) {
    splitter.Feed(std::string(line));
    while (splitter.Next(nullptr) == Found::kStatement)
      statements.emplace_back(absl::StripAsciiWhitespace(splitter.Take()));
  }
  AdaptDump(&statements, remarks);
  return statements;
}

// Returns the start of a statement, which names its object. It ends before a role's password.
std::string HeadOfStatement(const std::string& statement) {
  constexpr size_t kBytesMax = 100;
  const size_t end = std::min({statement.find('\n'), statement.find(" PASSWORD "), kBytesMax});
  return statement.substr(0, end) + (end < statement.size() ? " ..." : "");
}

}  // namespace

bool IsWorthAnotherTry(const absl::Status& error) {
  constexpr std::array<const char*, 7> kStates = {"08001", "08006", "40001", "40003",
                                                  "40P01", "57P01", "57P03"};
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
  ASSIGN_OR_RETURN(schema.fingerprint,
                   source->Value(absl::StrCat("SELECT encode(sha256(convert_to(",
                                              QuotedText(lasting), ", 'UTF8')), 'hex')")));
  return schema;
}

absl::StatusOr<std::vector<std::string>> DumpRoles(Side* source, Side* target,
                                                   std::vector<std::string>* remarks) {
  ASSIGN_OR_RETURN(const std::string reads_passwords,
                   source->Value("SELECT has_table_privilege('pg_authid', 'SELECT')"));
  if (reads_passwords != "t")
    remarks->push_back("The roles get no passwords: only a superuser of the source can read them.");
  ASSIGN_OR_RETURN(
      const std::string dump,
      source->Dump(absl::StrCat("pg_dumpall --roles-only --quote-all-identifiers",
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

absl::StatusOr<std::vector<std::string>> TryStatements(Side* target,
                                                       const std::vector<std::string>& statements) {
  std::vector<std::string> refused;
  RETURN_IF_ERROR(target->Run("BEGIN"));
  for (const std::string& statement : statements) {
    RETURN_IF_ERROR(target->Run("SAVEPOINT one"));
    const absl::Status tried = target->Run(statement);
    if (IsWorthAnotherTry(tried) || SqlClient::interrupted()) RETURN_IF_ERROR(tried);
    if (!tried.ok()) {
      refused.push_back(absl::StrCat(HeadOfStatement(statement), "\n    ", tried.message()));
      RETURN_IF_ERROR(target->Run("ROLLBACK TO one"));
    }
    RETURN_IF_ERROR(target->Run("RELEASE one"));
  }
  return refused;
}

absl::StatusOr<std::string> TakeUncheckedConstraints(Side* target) {
  ASSIGN_OR_RETURN(const TextRows constraints, target->Rows(R"(
      SELECT CASE conrelid WHEN 0 THEN 'DOMAIN ' || contypid::regtype::text
             ELSE 'TABLE ' || conrelid::regclass::text END,
             quote_ident(conname), pg_get_constraintdef(oid), obj_description(oid, 'pg_constraint')
      FROM pg_constraint WHERE contype = 'c' AND NOT convalidated AND coninhcount = 0)"));
  std::string additions;
  for (const std::vector<std::string>& row : constraints) {
    const std::string& owner = row[0];
    RETURN_IF_ERROR(target->Run(absl::StrCat("ALTER ", owner, " DROP CONSTRAINT ", row[1])));
    absl::StrAppend(&additions, "ALTER ", owner, " ADD CONSTRAINT ", row[1], " ", row[2], ";");
    if (row[3].empty()) continue;
    absl::StrAppend(&additions, "COMMENT ON CONSTRAINT ", row[1], " ON ",
                    absl::StripPrefix(owner, "TABLE "), " IS ", QuotedText(row[3]), ";");
  }
  if (constraints.empty()) return additions;
  // A child that also declares its parent's check has kept it. Only now can that be dropped.
  ASSIGN_OR_RETURN(const std::string of_children, TakeUncheckedConstraints(target));
  return additions + of_children;
}

}  // namespace cli
