// The stored form of a named placement.
#ifndef SQL_ENGINE_CATALOG_RECORDS_PLACEMENT_RECORDS_H_
#define SQL_ENGINE_CATALOG_RECORDS_PLACEMENT_RECORDS_H_

#include "sql/engine/catalog/catalog.pb.h"
#include "sql/engine/catalog/objects/object.h"

namespace sql {

void EncodePlacement(const NamedPlacement& placement, isochron::sql::Placement* out);
NamedPlacement DecodePlacement(const isochron::sql::Placement& in);

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_RECORDS_PLACEMENT_RECORDS_H_
