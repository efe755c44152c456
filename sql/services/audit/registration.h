// What the audit trail adds to the engine.
#ifndef SQL_SERVICES_AUDIT_REGISTRATION_H_
#define SQL_SERVICES_AUDIT_REGISTRATION_H_

#include "sql/engine/expression/registry.h"
#include "sql/engine/frame/shared/services.h"
#include "sql/engine/plan/system_view.h"

namespace sql {

class AuditTrail;

// Returns the services of a node that so far has only the audit trail, which is their observer. If
// `trail` is null, nothing is recorded. Otherwise Services::Find() has it.
Services AuditedServices(const Builtins* builtins, AuditTrail* trail);

FunctionEntries AuditFunctions();
SystemViews AuditViews();

}  // namespace sql

#endif  // SQL_SERVICES_AUDIT_REGISTRATION_H_
