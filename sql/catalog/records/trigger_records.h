// The stored form of a trigger. Only catalog_records.cc uses it.
#ifndef SQL_CATALOG_RECORDS_TRIGGER_RECORDS_H_
#define SQL_CATALOG_RECORDS_TRIGGER_RECORDS_H_

#include "sql/catalog/catalog.pb.h"
#include "sql/catalog/trigger.h"

namespace sql {

void EncodeTrigger(const Trigger& trigger, isochron::sql::Trigger* out);
Trigger DecodeTrigger(const isochron::sql::Trigger& in);

}  // namespace sql

#endif  // SQL_CATALOG_RECORDS_TRIGGER_RECORDS_H_
