// The extension uuid-ossp.
#ifndef SQL_EXTENSIONS_UUID_EXTENSION_H_
#define SQL_EXTENSIONS_UUID_EXTENSION_H_

#include "sql/engine/expression/registry.h"
#include "sql/engine/types/extension_registrar.h"

namespace sql {

void RegisterUuidOssp(ExtensionRegistrar* to);

FunctionEntries UuidFunctions();

}  // namespace sql

#endif  // SQL_EXTENSIONS_UUID_EXTENSION_H_
