// The extension citext. The engine has its order (sql/engine/types/text/folded_text.h).
#ifndef SQL_EXTENSIONS_CITEXT_EXTENSION_H_
#define SQL_EXTENSIONS_CITEXT_EXTENSION_H_

#include "absl/types/span.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/types/extension_registrar.h"

namespace sql {

void RegisterCitext(ExtensionRegistrar* to);

FunctionEntries CitextFunctions();
absl::Span<const CastEntry> CitextCasts();

}  // namespace sql

#endif  // SQL_EXTENSIONS_CITEXT_EXTENSION_H_
