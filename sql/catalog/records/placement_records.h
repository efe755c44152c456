// The stored form of a named placement.
#ifndef SQL_CATALOG_RECORDS_PLACEMENT_RECORDS_H_
#define SQL_CATALOG_RECORDS_PLACEMENT_RECORDS_H_

#include "sql/catalog/catalog.pb.h"
#include "sql/catalog/object.h"

namespace sql {

void EncodePlacement(const NamedPlacement& placement, isochron::sql::Placement* out);
NamedPlacement DecodePlacement(const isochron::sql::Placement& in);

}  // namespace sql

#endif  // SQL_CATALOG_RECORDS_PLACEMENT_RECORDS_H_
