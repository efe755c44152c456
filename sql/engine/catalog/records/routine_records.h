// The stored form of a routine's body.
#ifndef SQL_ENGINE_CATALOG_RECORDS_ROUTINE_RECORDS_H_
#define SQL_ENGINE_CATALOG_RECORDS_ROUTINE_RECORDS_H_

#include "sql/engine/catalog/catalog.pb.h"
#include "sql/engine/catalog/objects/routine.h"

namespace sql {

void EncodeRoutine(const RoutineBody& routine, isochron::sql::Routine* out);
RoutineBody DecodeRoutine(const isochron::sql::Routine& in);

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_RECORDS_ROUTINE_RECORDS_H_
