#include "sql/extensions/spatial/extension.h"

#include "sql/extensions/cube/extension.h"
#include "sql/extensions/geometry/extension.h"
#include "sql/extensions/spatial/spatial_extent.h"
#include "sql/rows/extent.h"
#include "sql/types/type_record.h"

namespace sql {

void RegisterSpatialExtents(ExtensionRegistrar* to) {
  for (const absl::Span<const TypeRecord> family : {ShapeTypes(), CubeTypes()}) {
    for (const TypeRecord& type : family)
      to->Add(ExtentRules{type.id, AppendSpatialExtent, KeysAround});
  }
}

}  // namespace sql
