// The parts of the catalog's records that hold roles, ACLs and policies (catalog_records.h).
#ifndef SQL_ENGINE_CATALOG_RECORDS_RIGHTS_RECORDS_H_
#define SQL_ENGINE_CATALOG_RECORDS_RIGHTS_RECORDS_H_

#include "sql/engine/catalog/catalog.pb.h"
#include "sql/engine/catalog/objects/object.h"
#include "sql/engine/catalog/objects/table.h"

namespace sql {

void EncodeRole(const Role& role, isochron::sql::Role* out);
void DecodeRole(const isochron::sql::Role& in, Role* role);

using AclRecords = google::protobuf::RepeatedPtrField<isochron::sql::Acl>;
void EncodeAcls(const Acls& acls, AclRecords* out);
Acls DecodeAcls(const AclRecords& in);
void EncodeRowSecurity(const RowSecurity& security, isochron::sql::RowSecurity* out);
RowSecurity DecodeRowSecurity(const isochron::sql::RowSecurity& in);

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_RECORDS_RIGHTS_RECORDS_H_
