// What change streams add to the engine.
#ifndef SQL_SERVICES_CHANGES_REGISTRATION_H_
#define SQL_SERVICES_CHANGES_REGISTRATION_H_

#include "sql/engine/expression/registry.h"
#include "sql/engine/frame/shared/services.h"
#include "sql/engine/plan/system_view.h"

namespace sql {

void RegisterChangeStreams(Services* services);

FunctionEntries ReplicationFunctions();
SystemViews ReplicationViews();

}  // namespace sql

#endif  // SQL_SERVICES_CHANGES_REGISTRATION_H_
