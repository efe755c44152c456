#include "sql/extensions/cube/extension.h"

#include "sql/engine/catalog/builtins/extensions.h"
#include "sql/engine/rows/index_classes.h"
#include "sql/engine/types/type_record.h"
#include "sql/extensions/cube/earthdistance_script.h"

namespace sql {

void RegisterCube(ExtensionRegistrar* to) {
  to->Add(Extension{.name = "cube",
                    .version = "1.5",
                    .comment = "points and boxes of many dimensions",
                    .since = runtime::Level::k3});
  to->Add(CubeTypes());
  to->Add(FunctionTable{.subject = "Extension cube",
                        .entries = CubeFunctions(),
                        .extension = "cube",
                        .slot = FunctionSlot::kAfterNetworks});
  using enum IndexMethod;
  using enum IndexClass::Entries;
  to->Add(IndexClass{
      "gist_cube_ops", kGist, {TypeId::kCube}, true, "cube", kByExtent, kValueTerms, 10'020});
}

void RegisterEarthdistance(ExtensionRegistrar* to) {
  to->Add(Extension{.name = "earthdistance",
                    .version = "1.1",
                    .comment = "distances on the surface of the Earth",
                    .since = runtime::Level::k3,
                    .trusted = false,
                    .required = "cube",
                    .script = kEarthdistanceScript});
  to->Add(FunctionTable{.subject = "Extension earthdistance",
                        .entries = EarthFunctions(),
                        .extension = "earthdistance",
                        .slot = FunctionSlot::kAfterNetworks});
}

}  // namespace sql
