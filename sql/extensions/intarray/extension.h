// The extensions intarray and intagg.
#ifndef SQL_EXTENSIONS_INTARRAY_EXTENSION_H_
#define SQL_EXTENSIONS_INTARRAY_EXTENSION_H_

#include "sql/engine/expression/registry.h"
#include "sql/engine/types/extension_registrar.h"

namespace sql {

void RegisterIntarray(ExtensionRegistrar* to);
void RegisterIntagg(ExtensionRegistrar* to);

FunctionEntries IntarrayFunctions();
FunctionEntries IntaggFunctions();

}  // namespace sql

#endif  // SQL_EXTENSIONS_INTARRAY_EXTENSION_H_
