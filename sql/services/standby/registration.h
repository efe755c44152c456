// What standby clusters add to the engine.
#ifndef SQL_SERVICES_STANDBY_REGISTRATION_H_
#define SQL_SERVICES_STANDBY_REGISTRATION_H_

#include "sql/engine/expression/registry.h"
#include "sql/engine/frame/shared/services.h"
#include "sql/engine/plan/system_view.h"

namespace sql {

void RegisterStandby(Services* services);

FunctionEntries StandbyFunctions();
FunctionEntries RecoveryFunctions();
SystemViews StandbyViews();

}  // namespace sql

#endif  // SQL_SERVICES_STANDBY_REGISTRATION_H_
