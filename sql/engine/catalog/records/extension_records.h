// The stored form of an extension.
#ifndef SQL_ENGINE_CATALOG_RECORDS_EXTENSION_RECORDS_H_
#define SQL_ENGINE_CATALOG_RECORDS_EXTENSION_RECORDS_H_

#include "sql/engine/catalog/catalog.pb.h"
#include "sql/engine/catalog/objects/object.h"

namespace sql {

void EncodeExtension(const ExtensionDefinition& extension, isochron::sql::Table* out);
void DecodeExtension(const isochron::sql::Table& in, ExtensionDefinition* extension);

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_RECORDS_EXTENSION_RECORDS_H_
