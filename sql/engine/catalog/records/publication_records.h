// The stored form of a publication, and of what a table records for change streams.
#ifndef SQL_ENGINE_CATALOG_RECORDS_PUBLICATION_RECORDS_H_
#define SQL_ENGINE_CATALOG_RECORDS_PUBLICATION_RECORDS_H_

#include "sql/engine/catalog/catalog.pb.h"
#include "sql/engine/catalog/objects/publication.h"

namespace sql {

void EncodePublication(const Publication& publication, isochron::sql::Publication* out);
void DecodePublication(const isochron::sql::Publication& in, Publication* publication);

// Adds nothing to the record of a table that has the initial values.
void EncodeReplication(const Table& table, isochron::sql::Table* out);
// `table` must have its indexes.
void DecodeReplication(const isochron::sql::Table& in, Table* table);

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_RECORDS_PUBLICATION_RECORDS_H_
