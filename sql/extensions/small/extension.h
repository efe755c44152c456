// The extensions that have little code, or that only switch on code of other folders.
#ifndef SQL_EXTENSIONS_SMALL_EXTENSION_H_
#define SQL_EXTENSIONS_SMALL_EXTENSION_H_

#include "sql/engine/expression/registry.h"
#include "sql/engine/types/extension_registrar.h"

namespace sql {

void RegisterInspections(ExtensionRegistrar* to);
void RegisterAccessMethods(ExtensionRegistrar* to);

FunctionEntries PgstattupleFunctions();
FunctionEntries PrewarmFunctions();

}  // namespace sql

#endif  // SQL_EXTENSIONS_SMALL_EXTENSION_H_
