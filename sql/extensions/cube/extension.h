// The extensions cube and earthdistance.
#ifndef SQL_EXTENSIONS_CUBE_EXTENSION_H_
#define SQL_EXTENSIONS_CUBE_EXTENSION_H_

#include "absl/types/span.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/types/extension_registrar.h"

namespace sql {

void RegisterCube(ExtensionRegistrar* to);
void RegisterEarthdistance(ExtensionRegistrar* to);

absl::Span<const TypeRecord> CubeTypes();
FunctionEntries CubeFunctions();
FunctionEntries EarthFunctions();

}  // namespace sql

#endif  // SQL_EXTENSIONS_CUBE_EXTENSION_H_
