// The keys by which an index finds shapes and cubes (spatial_extent.h).
#ifndef SQL_EXTENSIONS_SPATIAL_EXTENSION_H_
#define SQL_EXTENSIONS_SPATIAL_EXTENSION_H_

#include "sql/engine/types/extension_registrar.h"

namespace sql {

void RegisterSpatialExtents(ExtensionRegistrar* to);

}  // namespace sql

#endif  // SQL_EXTENSIONS_SPATIAL_EXTENSION_H_
