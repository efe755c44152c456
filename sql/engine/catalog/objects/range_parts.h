// The objects that CREATE TYPE ... AS RANGE makes besides the range type: its multirange type, and
// the constructors of both. They are dropped, backed up and recovered together.
#ifndef SQL_ENGINE_CATALOG_OBJECTS_RANGE_PARTS_H_
#define SQL_ENGINE_CATALOG_OBJECTS_RANGE_PARTS_H_

#include <vector>

#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/objects/object.h"
#include "sql/engine/types/type.h"

namespace sql {

// Returns the range type of a multirange type, or the type of a constructor. Otherwise returns 0.
ObjectId TypeThatRequires(const Object& object);
// Returns the objects for which TypeThatRequires() gives this one.
std::vector<ObjectId> RequiredPartsOf(const Catalog& catalog, const Object& object);

// `range` may also be built in.
Type MultirangeTypeOf(const Catalog& catalog, const Type& range);

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_OBJECTS_RANGE_PARTS_H_
