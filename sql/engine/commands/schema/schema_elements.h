// The statements that are embedded in CREATE SCHEMA.
#ifndef SQL_ENGINE_COMMANDS_SCHEMA_SCHEMA_ELEMENTS_H_
#define SQL_ENGINE_COMMANDS_SCHEMA_SCHEMA_ELEMENTS_H_

#include "absl/status/status.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/syntax/trees/schema_statement.h"

namespace sql {

// Runs them as the owner of the new schema, with that schema first on the search path.
runtime::Task<absl::Status> RunSchemaElements(Frame* frame, const syntax::CreateSchema* written,
                                              const Object* schema);

}  // namespace sql

#endif  // SQL_ENGINE_COMMANDS_SCHEMA_SCHEMA_ELEMENTS_H_
