// What the checks of tables, indexes and replicas add to the engine.
#ifndef SQL_CHECK_REGISTRATION_H_
#define SQL_CHECK_REGISTRATION_H_

#include "sql/expression/registry.h"
#include "sql/frame/shared/services.h"

namespace sql {

void RegisterChecks(Services* services);

FunctionEntries CheckFunctions();
FunctionEntries AmcheckFunctions();

}  // namespace sql

#endif  // SQL_CHECK_REGISTRATION_H_
