// The SQL functions isochron.recover_table() and isochron.table_history().
#ifndef SQL_FLASHBACK_FUNCTIONS_H_
#define SQL_FLASHBACK_FUNCTIONS_H_

#include "sql/expression/registry.h"

namespace sql {

FunctionTable FlashbackFunctions();

}  // namespace sql

#endif  // SQL_FLASHBACK_FUNCTIONS_H_
