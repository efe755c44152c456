// Reads the roles and the schema of a database with pg_dump, and tries them in Isochron.
#ifndef CLI_MIGRATE_SCHEMA_COPY_H_
#define CLI_MIGRATE_SCHEMA_COPY_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cli/migrate/side.h"

namespace cli {

struct DumpedSchema {
  std::string create_database;
  std::vector<std::string> statements;
  std::vector<std::string> remarks;  // Each says how a statement was adapted to Isochron.
  // This hash changes with the schema, but not with what a move itself sets.
  std::string fingerprint;
};

absl::StatusOr<DumpedSchema> DumpSchema(Side* source);

// Returns the statements that create the roles which `target` lacks. Other roles stay as they are.
// `remarks` gets a sentence for each thing that is left out.
absl::StatusOr<std::vector<std::string>> DumpRoles(Side* source, Side* target,
                                                   std::vector<std::string>* remarks);
// Prints the roles that can log in and have no password, unless the passwords have moved too.
absl::Status NameRolesWithoutPassword(Side* source, Side* target);

// Runs the statements in a block, which it leaves open. A statement that fails has no effect.
// Returns a description of each of those. Only a lost connection or a conflict is an error.
absl::StatusOr<std::vector<std::string>> TryStatements(Side* target,
                                                       const std::vector<std::string>& statements);
// The same for one statement in an open block. Returns its error's message, or "" if it succeeds.
absl::StatusOr<std::string> TryStatement(Side* side, const std::string& statement);

// Leaves out psql's commands, which in a dump only connect to the database and guard psql itself.
std::vector<std::string> SplitStatements(const std::string& text);
// Returns the start of a statement, which names its object. It ends before a role's password.
std::string HeadOfStatement(const std::string& statement);

// Puts the name of the step before the message of an error that is not worth another try.
absl::Status Explained(absl::Status status, const std::string& step);
// Returns whether a step with this error may succeed when it runs again, as after a node's loss.
bool IsWorthAnotherTry(const absl::Status& error);

}  // namespace cli

#endif  // CLI_MIGRATE_SCHEMA_COPY_H_
