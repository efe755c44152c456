// The KindBody of each struct that derives from Object. Only the records of kinds name them.
#ifndef SQL_ENGINE_CATALOG_RECORDS_KIND_BODIES_H_
#define SQL_ENGINE_CATALOG_RECORDS_KIND_BODIES_H_

#include "sql/engine/catalog/object_kinds.h"

namespace sql {

extern const KindBody kTableBody;  // In catalog_records.cc.
extern const KindBody kLargeObjectBody;
extern const KindBody kSchemaBody;
extern const KindBody kExtensionBody;
extern const KindBody kDatabaseBody;
extern const KindBody kRoleBody;
extern const KindBody kRoutineBody;
extern const KindBody kCollationBody;
extern const KindBody kDictionaryBody;
extern const KindBody kConfigurationBody;
extern const KindBody kPublicationBody;
extern const KindBody kSubscriptionBody;
extern const KindBody kOperatorBody;  // These two are in operator_records.cc.
extern const KindBody kCastBody;

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_RECORDS_KIND_BODIES_H_
