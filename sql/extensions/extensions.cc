// The list of all built-in extensions.
#include "sql/engine/types/extension_registrar.h"
#include "sql/extensions/citext/extension.h"
#include "sql/extensions/cube/extension.h"
#include "sql/extensions/fuzzystrmatch/extension.h"
#include "sql/extensions/geometry/extension.h"
#include "sql/extensions/hstore/extension.h"
#include "sql/extensions/intarray/extension.h"
#include "sql/extensions/ltree/extension.h"
#include "sql/extensions/pgcrypto/extension.h"
#include "sql/extensions/search/extension.h"
#include "sql/extensions/small/extension.h"
#include "sql/extensions/spatial/extension.h"
#include "sql/extensions/tablefunc/extension.h"
#include "sql/extensions/triggers/extension.h"
#include "sql/extensions/trigrams/extension.h"
#include "sql/extensions/uuid/extension.h"
#include "sql/extensions/vectors/extension.h"
#include "sql/extensions/xml/extension.h"

namespace sql {

// Within a FunctionSlot, functions get their OIDs in this order.
void RegisterExtensions(ExtensionRegistrar* to) {
  RegisterGeometry(to);
  RegisterCube(to);
  RegisterEarthdistance(to);
  RegisterSpatialExtents(to);
  RegisterUuidOssp(to);
  RegisterPgcrypto(to);
  RegisterCitext(to);
  RegisterHstore(to);
  RegisterLtree(to);
  RegisterIntarray(to);
  RegisterIntagg(to);
  RegisterTextSearch(to);
  RegisterTrigrams(to);
  RegisterUnaccent(to);
  RegisterVectors(to);
  RegisterFuzzystrmatch(to);
  RegisterXml(to);
  RegisterTriggerExtensions(to);
  RegisterTablefunc(to);
  RegisterInspections(to);
  RegisterAccessMethods(to);
}

}  // namespace sql
