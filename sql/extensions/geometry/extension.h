// The geometric types, which pg_catalog has: point, lseg, box, line, circle, path and polygon.
#ifndef SQL_EXTENSIONS_GEOMETRY_EXTENSION_H_
#define SQL_EXTENSIONS_GEOMETRY_EXTENSION_H_

#include "absl/types/span.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/types/extension_registrar.h"

namespace sql {

void RegisterGeometry(ExtensionRegistrar* to);

absl::Span<const TypeRecord> ShapeTypes();
FunctionEntries ShapeFunctions();
absl::Span<const CastEntry> ShapeCasts();

}  // namespace sql

#endif  // SQL_EXTENSIONS_GEOMETRY_EXTENSION_H_
