// Converts an index's repeated columns and libraries to and from its record. Internal to this
// folder.
#ifndef SQL_ENGINE_CATALOG_RECORDS_INDEX_RECORDS_H_
#define SQL_ENGINE_CATALOG_RECORDS_INDEX_RECORDS_H_

#include "absl/status/status.h"
#include "sql/engine/catalog/catalog.pb.h"
#include "sql/engine/catalog/objects/table.h"

namespace sql {

void EncodeIndexLists(const Index& index, isochron::sql::Index* out);
// `index` has its other columns already.
absl::Status DecodeIndexLists(const isochron::sql::Index& in, Index* index);

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_RECORDS_INDEX_RECORDS_H_
