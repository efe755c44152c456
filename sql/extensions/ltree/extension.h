// The extension ltree.
#ifndef SQL_EXTENSIONS_LTREE_EXTENSION_H_
#define SQL_EXTENSIONS_LTREE_EXTENSION_H_

#include "absl/types/span.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/types/extension_registrar.h"

namespace sql {

void RegisterLtree(ExtensionRegistrar* to);

absl::Span<const TypeRecord> LtreeTypes();
FunctionEntries LtreeFunctions();

}  // namespace sql

#endif  // SQL_EXTENSIONS_LTREE_EXTENSION_H_
