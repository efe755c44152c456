// The extensions that bring one trigger each: moddatetime, insert_username, autoinc, lo and tcn.
#ifndef SQL_EXTENSIONS_TRIGGERS_EXTENSION_H_
#define SQL_EXTENSIONS_TRIGGERS_EXTENSION_H_

#include "sql/engine/expression/registry.h"
#include "sql/engine/types/extension_registrar.h"

namespace sql {

void RegisterTriggerExtensions(ExtensionRegistrar* to);

FunctionEntries ModdatetimeFunctions();
FunctionEntries UsernameFunctions();
FunctionEntries AutoincFunctions();
FunctionEntries LoFunctions();
FunctionEntries TcnFunctions();

}  // namespace sql

#endif  // SQL_EXTENSIONS_TRIGGERS_EXTENSION_H_
