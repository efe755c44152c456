// The parts of a table's record that describe its partition key, its bound and its parents.
#ifndef SQL_ENGINE_CATALOG_RECORDS_PARTITION_RECORDS_H_
#define SQL_ENGINE_CATALOG_RECORDS_PARTITION_RECORDS_H_

#include "absl/status/status.h"
#include "sql/engine/catalog/objects/table.h"

namespace isochron::sql {
class Table;  // Defined in catalog.proto.
}  // namespace isochron::sql

namespace sql {

void EncodePartitioning(const Table& table, isochron::sql::Table* out);
// `table` must have its columns. Fails with DATA_LOSS.
absl::Status DecodePartitioning(const isochron::sql::Table& in, Table* table);

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_RECORDS_PARTITION_RECORDS_H_
