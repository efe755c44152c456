#include "sql/assembly/assembly.h"

#include "sql/assembly/session_builtins.h"
#include "sql/services/audit/registration.h"
#include "sql/services/changes/registration.h"
#include "sql/services/check/registration.h"
#include "sql/services/standby/registration.h"
#include "sql/services/subscriptions/registration.h"

namespace sql {

Services AssembleServices(const NodeParts& parts) {
  Services services = AuditedServices(&SessionBuiltins(), parts.audit);
  RegisterChecks(&services);
  RegisterChangeStreams(&services);
  RegisterSubscriptions(&services);
  RegisterStandby(&services);
  services.Keep(parts.backups);
  services.Keep(parts.apply_loops);
  return services;
}

}  // namespace sql
