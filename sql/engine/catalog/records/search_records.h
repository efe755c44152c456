// The stored form of the dictionaries and configurations of text search.
#ifndef SQL_ENGINE_CATALOG_RECORDS_SEARCH_RECORDS_H_
#define SQL_ENGINE_CATALOG_RECORDS_SEARCH_RECORDS_H_

#include "sql/engine/catalog/catalog.pb.h"
#include "sql/engine/catalog/objects/object.h"

namespace sql {

void EncodeSearchObject(const Object& object, isochron::sql::TextSearch* out);
void DecodeSearchObject(const isochron::sql::TextSearch& in, Object* object);

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_RECORDS_SEARCH_RECORDS_H_
