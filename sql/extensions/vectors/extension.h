// The extension vector. The engine has its indexes (sql/engine/expression/vectors/vector_index.h).
#ifndef SQL_EXTENSIONS_VECTORS_EXTENSION_H_
#define SQL_EXTENSIONS_VECTORS_EXTENSION_H_

#include "absl/types/span.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/types/extension_registrar.h"

namespace sql {

void RegisterVectors(ExtensionRegistrar* to);

absl::Span<const TypeRecord> VectorTypes();
FunctionEntries EmbeddingFunctions();
absl::Span<const CastEntry> EmbeddingCasts();

}  // namespace sql

#endif  // SQL_EXTENSIONS_VECTORS_EXTENSION_H_
