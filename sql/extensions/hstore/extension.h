// The extension hstore.
#ifndef SQL_EXTENSIONS_HSTORE_EXTENSION_H_
#define SQL_EXTENSIONS_HSTORE_EXTENSION_H_

#include "absl/types/span.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/types/extension_registrar.h"

namespace sql {

void RegisterHstore(ExtensionRegistrar* to);

FunctionEntries HstoreFunctions();
absl::Span<const CastEntry> HstoreCasts();

}  // namespace sql

#endif  // SQL_EXTENSIONS_HSTORE_EXTENSION_H_
