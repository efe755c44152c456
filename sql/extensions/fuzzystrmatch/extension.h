// The extension fuzzystrmatch.
#ifndef SQL_EXTENSIONS_FUZZYSTRMATCH_EXTENSION_H_
#define SQL_EXTENSIONS_FUZZYSTRMATCH_EXTENSION_H_

#include "sql/engine/expression/registry.h"
#include "sql/engine/types/extension_registrar.h"

namespace sql {

void RegisterFuzzystrmatch(ExtensionRegistrar* to);

FunctionEntries FuzzyFunctions();

}  // namespace sql

#endif  // SQL_EXTENSIONS_FUZZYSTRMATCH_EXTENSION_H_
