// The SQL functions isochron.recover_table() and isochron.table_history().
#ifndef SQL_SERVICES_FLASHBACK_FUNCTIONS_H_
#define SQL_SERVICES_FLASHBACK_FUNCTIONS_H_

#include "sql/engine/expression/registry.h"

namespace sql {

FunctionTable FlashbackFunctions();

}  // namespace sql

#endif  // SQL_SERVICES_FLASHBACK_FUNCTIONS_H_
