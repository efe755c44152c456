// The extension pg_trgm.
#ifndef SQL_EXTENSIONS_TRIGRAMS_EXTENSION_H_
#define SQL_EXTENSIONS_TRIGRAMS_EXTENSION_H_

#include "sql/engine/expression/registry.h"
#include "sql/engine/types/extension_registrar.h"

namespace sql {

void RegisterTrigrams(ExtensionRegistrar* to);

FunctionEntries TrigramFunctions();

}  // namespace sql

#endif  // SQL_EXTENSIONS_TRIGRAMS_EXTENSION_H_
