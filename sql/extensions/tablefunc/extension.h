// The extension tablefunc.
#ifndef SQL_EXTENSIONS_TABLEFUNC_EXTENSION_H_
#define SQL_EXTENSIONS_TABLEFUNC_EXTENSION_H_

#include "sql/engine/expression/registry.h"
#include "sql/engine/types/extension_registrar.h"

namespace sql {

void RegisterTablefunc(ExtensionRegistrar* to);

FunctionEntries TablefuncFunctions();

}  // namespace sql

#endif  // SQL_EXTENSIONS_TABLEFUNC_EXTENSION_H_
