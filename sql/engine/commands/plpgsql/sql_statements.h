// Compiles the statements that run SQL: plain SQL with or without INTO, PERFORM, EXECUTE, CALL,
// those of cursors, COMMIT and ROLLBACK.
#ifndef SQL_ENGINE_COMMANDS_PLPGSQL_SQL_STATEMENTS_H_
#define SQL_ENGINE_COMMANDS_PLPGSQL_SQL_STATEMENTS_H_

#include <optional>

#include "absl/strings/string_view.h"
#include "sql/engine/commands/plpgsql/compilation.h"

namespace sql::plpgsql {

// Reads a statement up to its semicolon.
void CompileSqlStatement(Compilation* out);

// Reads a query, or EXECUTE with its text and USING clause, up to the word `end`.
Source ReadSource(absl::string_view end, Compilation* out);

// Returns the variable that the next tokens name, if it is a cursor with a query.
std::optional<Slot> FindBoundCursor(const Compilation& compilation);
// Reads the arguments of such a cursor, and opens it.
void CompileOpenBound(Slot slot, bool loops, Compilation* out);

}  // namespace sql::plpgsql

#endif  // SQL_ENGINE_COMMANDS_PLPGSQL_SQL_STATEMENTS_H_
