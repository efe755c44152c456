// What change streams add to the engine.
#ifndef SQL_CHANGES_REGISTRATION_H_
#define SQL_CHANGES_REGISTRATION_H_

#include "sql/expression/registry.h"
#include "sql/frame/shared/services.h"
#include "sql/plan/system_view.h"

namespace sql {

void RegisterChangeStreams(Services* services);

FunctionEntries ReplicationFunctions();
SystemViews ReplicationViews();

}  // namespace sql

#endif  // SQL_CHANGES_REGISTRATION_H_
