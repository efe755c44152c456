// Decides what a statement puts into the audit trail (docs/operate/audit.md), and writes it.
//
// Changes:     their records are writes of the frame's transaction. So they commit with it, and a
//              rollback, a savepoint or a replay treats them like its rows (AUDIT-ATOMIC).
// Reads:       no rollback takes back what a client has seen. So their records commit by
//              themselves, before the statement reads.
// Notes:       calls, refusals and changes of identity wait for no commit (AuditTrail::Note()).
// Forwarding:  a statement with a record runs on its session's node, which knows the client.
// Events:      the engine reports them to its observer (frame/observer.h), which is here. The
//              functions below are for the other services, which have events of their own.
// Concurrency: the session's loop.
#ifndef SQL_SERVICES_AUDIT_AUDITING_H_
#define SQL_SERVICES_AUDIT_AUDITING_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/frame.h"
#include "sql/services/audit/audit_record.h"

namespace sql {

// In these two, `record` says what happens. They add the client and the statement.
absl::Status AuditChange(const Frame& frame, AuditRecord record);
// Commits the record at once.
runtime::Task<absl::Status> AuditRequest(const Frame* frame, AuditRecord record);

// Adds the client and the statement, and records the event at once or a moment later.
void AuditNote(const Frame& frame, AuditRecord record);

// Returns the event under which a call of the function is recorded. It is null for a function that
// every role may call, that changes nothing, or that writes its own record.
const char* AuditEventOf(const Function& function);

// The object's name in a record.
std::string AuditedName(const Object& object);

}  // namespace sql

#endif  // SQL_SERVICES_AUDIT_AUDITING_H_
