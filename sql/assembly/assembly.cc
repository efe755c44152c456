#include "sql/assembly/assembly.h"

#include "sql/assembly/session_builtins.h"
#include "sql/audit/registration.h"
#include "sql/changes/registration.h"
#include "sql/check/registration.h"
#include "sql/standby/registration.h"
#include "sql/subscriptions/registration.h"

namespace sql {

Services AssembleServices(const NodeParts& parts) {
  Services services = AuditedServices(&SessionBuiltins(), parts.audit);
  RegisterChecks(&services);
  RegisterChangeStreams(&services);
  RegisterSubscriptions(&services);
  RegisterStandby(&services);
  services.Keep(parts.backups);
  return services;
}

}  // namespace sql
