// Decides what a statement puts into the audit trail (docs/operate/audit.md), and writes it.
//
// Changes:     their records are writes of the frame's transaction. So they commit with it, and a
//              rollback, a savepoint or a replay treats them like its rows (AUDIT-ATOMIC).
// Reads:       no rollback takes back what a client has seen. So their records commit by
//              themselves, before the statement reads.
// Notes:       calls, refusals and changes of identity wait for no commit (AuditTrail::Note()).
// Forwarding:  a statement with a record runs on its session's node, which knows the client.
// Concurrency: the session's loop.
#ifndef SQL_FRAME_AUDITING_H_
#define SQL_FRAME_AUDITING_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/task.h"
#include "sql/audit/audit_record.h"
#include "sql/frame/frame.h"

namespace sql {

// In these two, `record` says what happens. They add the client and the statement.
absl::Status AuditChange(const Frame& frame, AuditRecord record);
// Commits the record at once.
runtime::Task<absl::Status> AuditRequest(const Frame* frame, AuditRecord record);

// Call it after the frame's statement has done this step.
absl::Status AuditSchemaChange(const Frame& frame, const SchemaStep& step);

// Whether the plan uses an audited table. Call AuditQuery() before it runs then.
bool UsesAuditedTable(const Frame& frame, const PlannedStatement& plan);
runtime::Task<absl::Status> AuditQuery(const Frame* frame, const PlannedStatement* plan);
// Call it before a referential action changes `child`.
absl::Status AuditReferentialAction(const Frame& frame, const Table& child);

// Call it before a system view is read. It records a read of the passwords' verifiers.
runtime::Task<absl::Status> AuditViewRead(const Frame* frame, const ViewRequest* request);

// Adds the client and the statement, and records the event at once or a moment later.
void AuditNote(const Frame& frame, AuditRecord record);
// Call it for an error that reaches the client or a handler. It records those with 42501.
absl::Status AuditRefusal(const Frame& frame, const absl::Status& error);
// Call it after `setting`, which is "role" or "session_authorization", has been set.
absl::Status AuditIdentity(const Frame& frame, absl::string_view setting);

// Returns the event under which AuditedCall() records the function. It is null for a function that
// every role may call, that changes nothing, or that writes its own record.
const char* AuditEventOf(const Function& function);
// Runs the body of a function that has such an event, and records the call with its outcome.
runtime::Task<absl::StatusOr<Datum>> AuditedCall(const Function* function, Row arguments,
                                                 Frame* frame);

// Call it after each commit of the session.
void AuditAfterCommit(SessionState* session);

// The object's name in a record.
std::string AuditedName(const Object& object);

}  // namespace sql

#endif  // SQL_FRAME_AUDITING_H_
