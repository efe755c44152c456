// The statements that are embedded in CREATE SCHEMA.
#ifndef SQL_COMMANDS_SCHEMA_SCHEMA_ELEMENTS_H_
#define SQL_COMMANDS_SCHEMA_SCHEMA_ELEMENTS_H_

#include "absl/status/status.h"
#include "runtime/task.h"
#include "sql/frame/frame.h"
#include "sql/syntax/schema_statement.h"

namespace sql {

// Runs them as the owner of the new schema, with that schema first on the search path.
runtime::Task<absl::Status> RunSchemaElements(Frame* frame, const syntax::CreateSchema* written,
                                              const Object* schema);

}  // namespace sql

#endif  // SQL_COMMANDS_SCHEMA_SCHEMA_ELEMENTS_H_
