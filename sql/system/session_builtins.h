// The functions and system views of a Database that has no cluster around it.
#ifndef SQL_SYSTEM_SESSION_BUILTINS_H_
#define SQL_SYSTEM_SESSION_BUILTINS_H_

#include "sql/catalog/builtins.h"

namespace sql {

// CatalogBuiltins(), and all that needs a Frame.
const Builtins& SessionBuiltins();

}  // namespace sql

#endif  // SQL_SYSTEM_SESSION_BUILTINS_H_
