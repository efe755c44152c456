// What the audit trail adds to the engine.
#ifndef SQL_AUDIT_REGISTRATION_H_
#define SQL_AUDIT_REGISTRATION_H_

#include "sql/expression/registry.h"
#include "sql/frame/shared/services.h"
#include "sql/plan/system_view.h"

namespace sql {

class AuditTrail;

// Returns the services of a node that so far has only the audit trail, which is their observer. If
// `trail` is null, nothing is recorded. Otherwise Services::Find() has it.
Services AuditedServices(const Builtins* builtins, AuditTrail* trail);

FunctionEntries AuditFunctions();
SystemViews AuditViews();

}  // namespace sql

#endif  // SQL_AUDIT_REGISTRATION_H_
