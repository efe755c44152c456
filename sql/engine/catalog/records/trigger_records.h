// The stored form of a trigger. Only catalog_records.cc uses it.
#ifndef SQL_ENGINE_CATALOG_RECORDS_TRIGGER_RECORDS_H_
#define SQL_ENGINE_CATALOG_RECORDS_TRIGGER_RECORDS_H_

#include "sql/engine/catalog/catalog.pb.h"
#include "sql/engine/catalog/objects/trigger.h"

namespace sql {

void EncodeTrigger(const Trigger& trigger, isochron::sql::Trigger* out);
Trigger DecodeTrigger(const isochron::sql::Trigger& in);

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_RECORDS_TRIGGER_RECORDS_H_
