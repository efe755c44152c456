// Runs a series of statements as a part of another statement, in that statement's transaction.
#ifndef SQL_ENGINE_COMMANDS_EXTENSIONS_SCRIPT_H_
#define SQL_ENGINE_COMMANDS_EXTENSIONS_SCRIPT_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "runtime/tasks/task.h"
#include "sql/engine/catalog/objects/routine.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/syntax/trees/schema_statement.h"

namespace sql {

struct SqlScript {
  std::string text = {};
  std::vector<Routine::Setting> settings = {};  // They hold while it runs.
  const Object* as_owner_of = nullptr;          // If null, it runs as the current user.
  std::string file = {};                        // If set, errors name it, and the line.
};
// Discards the results. The script cannot control the transaction.
runtime::Task<absl::Status> RunSqlScript(Frame* caller, SqlScript script);

// Runs a schema change that has no text of its own.
runtime::Task<absl::Status> RunSchemaCommand(Frame* caller, std::string tag,
                                             syntax::SchemaCommand command);

}  // namespace sql

#endif  // SQL_ENGINE_COMMANDS_EXTENSIONS_SCRIPT_H_
