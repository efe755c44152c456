// The stored form of a definition, for the records of the objects that have any.
#ifndef SQL_ENGINE_CATALOG_RECORDS_DEFINITION_RECORDS_H_
#define SQL_ENGINE_CATALOG_RECORDS_DEFINITION_RECORDS_H_

#include <vector>

#include "sql/engine/catalog/catalog.pb.h"
#include "sql/engine/catalog/objects/definition.h"

namespace sql {

using DependencyRecords = google::protobuf::RepeatedPtrField<isochron::sql::Dependency>;

void EncodeUses(const std::vector<Dependency>& uses, DependencyRecords* out);
std::vector<Dependency> DecodeUses(const DependencyRecords& in);

// These leave out Definition::text.
void EncodeResolved(const Definition& definition, isochron::sql::Resolved* out);
Definition DecodeResolved(const isochron::sql::Resolved& in);

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_RECORDS_DEFINITION_RECORDS_H_
