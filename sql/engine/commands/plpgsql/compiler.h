// Compiles PL/pgSQL to a Program. The SQL in it goes to the SQL parser.
#ifndef SQL_ENGINE_COMMANDS_PLPGSQL_COMPILER_H_
#define SQL_ENGINE_COMMANDS_PLPGSQL_COMPILER_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/engine/catalog/objects/routine.h"
#include "sql/engine/commands/plpgsql/program.h"
#include "sql/engine/types/error.h"

namespace sql::plpgsql {

// The defaults of the options that may precede a body, such as #variable_conflict.
struct CompilerOptions {
  std::string variable_conflict = "error";
  bool print_strict_params = false;
  // If not null, it gets a report for each declaration that hides another variable.
  std::vector<ErrorReport>* shadows = nullptr;
};

// `name` labels the parameters. A DO block is like a void function. Fails with 42601 for a
// syntax error. The position of an error refers to the source, which is its query.
absl::StatusOr<std::shared_ptr<const Program>> Compile(const RoutineBody& routine,
                                                       const std::string& name,
                                                       const CompilerOptions& options);

// The line of context for an error in a declaration.
std::string CompilationContext(const std::string& name, int line);

}  // namespace sql::plpgsql

#endif  // SQL_ENGINE_COMMANDS_PLPGSQL_COMPILER_H_
