// Text search, which pg_catalog has, and the extension unaccent.
#ifndef SQL_EXTENSIONS_SEARCH_EXTENSION_H_
#define SQL_EXTENSIONS_SEARCH_EXTENSION_H_

#include "absl/types/span.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/types/extension_registrar.h"

namespace sql {

void RegisterTextSearch(ExtensionRegistrar* to);
void RegisterUnaccent(ExtensionRegistrar* to);

absl::Span<const TypeRecord> SearchTypes();
FunctionEntries TsvectorFunctions();
FunctionEntries TsqueryFunctions();
FunctionEntries DocumentFunctions();
FunctionEntries RankFunctions();
FunctionEntries SearchFunctions();
FunctionEntries UnaccentFunctions();

}  // namespace sql

#endif  // SQL_EXTENSIONS_SEARCH_EXTENSION_H_
