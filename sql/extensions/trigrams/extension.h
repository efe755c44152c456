// The extension pg_trgm.
#ifndef SQL_EXTENSIONS_TRIGRAMS_EXTENSION_H_
#define SQL_EXTENSIONS_TRIGRAMS_EXTENSION_H_

#include "sql/expression/registry.h"
#include "sql/types/extension_registrar.h"

namespace sql {

void RegisterTrigrams(ExtensionRegistrar* to);

FunctionEntries TrigramFunctions();

}  // namespace sql

#endif  // SQL_EXTENSIONS_TRIGRAMS_EXTENSION_H_
