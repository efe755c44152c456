// Compiles the statements that contain only expressions: assignments, EXIT, CONTINUE, RETURN,
// RAISE, ASSERT, GET DIAGNOSTICS and NULL.
#ifndef SQL_ENGINE_COMMANDS_PLPGSQL_SIMPLE_STATEMENTS_H_
#define SQL_ENGINE_COMMANDS_PLPGSQL_SIMPLE_STATEMENTS_H_

#include <string>
#include <vector>

#include "sql/engine/commands/plpgsql/compilation.h"

namespace sql::plpgsql {

// Whether the next statement is an assignment, even if its first word is also a keyword.
bool IsAssignment(const TokenReader& in);
// Reads a statement up to its semicolon. Returns false, and reads nothing, for other kinds.
bool CompileSimpleStatement(Compilation* out);
// Reads the name of a condition or SQLSTATE '...'. Returns at least one SQLSTATE.
std::vector<std::string> ReadCondition(TokenReader* in);

}  // namespace sql::plpgsql

#endif  // SQL_ENGINE_COMMANDS_PLPGSQL_SIMPLE_STATEMENTS_H_
