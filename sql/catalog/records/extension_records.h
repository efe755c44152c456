// The stored form of an extension.
#ifndef SQL_CATALOG_RECORDS_EXTENSION_RECORDS_H_
#define SQL_CATALOG_RECORDS_EXTENSION_RECORDS_H_

#include "sql/catalog/catalog.pb.h"
#include "sql/catalog/object.h"

namespace sql {

void EncodeExtension(const ExtensionDefinition& extension, isochron::sql::Table* out);
void DecodeExtension(const isochron::sql::Table& in, ExtensionDefinition* extension);

}  // namespace sql

#endif  // SQL_CATALOG_RECORDS_EXTENSION_RECORDS_H_
