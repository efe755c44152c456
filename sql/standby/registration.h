// What standby clusters add to the engine.
#ifndef SQL_STANDBY_REGISTRATION_H_
#define SQL_STANDBY_REGISTRATION_H_

#include "sql/expression/registry.h"
#include "sql/frame/shared/services.h"
#include "sql/plan/system_view.h"

namespace sql {

void RegisterStandby(Services* services);

FunctionEntries StandbyFunctions();
FunctionEntries RecoveryFunctions();
SystemViews StandbyViews();

}  // namespace sql

#endif  // SQL_STANDBY_REGISTRATION_H_
