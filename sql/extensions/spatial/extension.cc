#include "sql/extensions/spatial/extension.h"

#include "sql/engine/rows/extent.h"
#include "sql/engine/types/type_record.h"
#include "sql/extensions/cube/extension.h"
#include "sql/extensions/geometry/extension.h"
#include "sql/extensions/spatial/spatial_extent.h"

namespace sql {

void RegisterSpatialExtents(ExtensionRegistrar* to) {
  for (const absl::Span<const TypeRecord> family : {ShapeTypes(), CubeTypes()}) {
    for (const TypeRecord& type : family)
      to->Add(ExtentRules{type.id, AppendSpatialExtent, KeysAround});
  }
}

}  // namespace sql
