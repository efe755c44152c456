// The functions and system views of a Database that has no cluster around it.
#ifndef SQL_ASSEMBLY_SESSION_BUILTINS_H_
#define SQL_ASSEMBLY_SESSION_BUILTINS_H_

#include "sql/engine/catalog/builtins/builtins.h"

namespace sql {

// CatalogBuiltins(), and the tables of sql/engine/system and of the services. The order of the
// tables gives the functions their OIDs.
const Builtins& SessionBuiltins();

}  // namespace sql

#endif  // SQL_ASSEMBLY_SESSION_BUILTINS_H_
