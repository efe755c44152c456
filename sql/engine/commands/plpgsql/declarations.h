// Compiles the DECLARE section of a block.
#ifndef SQL_ENGINE_COMMANDS_PLPGSQL_DECLARATIONS_H_
#define SQL_ENGINE_COMMANDS_PLPGSQL_DECLARATIONS_H_

#include "sql/engine/commands/plpgsql/compilation.h"

namespace sql::plpgsql {

// Reads up to BEGIN, and adds the names to the innermost level.
void CompileDeclarations(Compilation* out);

}  // namespace sql::plpgsql

#endif  // SQL_ENGINE_COMMANDS_PLPGSQL_DECLARATIONS_H_
