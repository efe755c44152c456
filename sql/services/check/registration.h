// What the checks of tables, indexes and replicas add to the engine.
#ifndef SQL_SERVICES_CHECK_REGISTRATION_H_
#define SQL_SERVICES_CHECK_REGISTRATION_H_

#include "sql/engine/expression/registry.h"
#include "sql/engine/frame/shared/services.h"

namespace sql {

void RegisterChecks(Services* services);

FunctionEntries CheckFunctions();
FunctionEntries AmcheckFunctions();

}  // namespace sql

#endif  // SQL_SERVICES_CHECK_REGISTRATION_H_
