// Decides what a statement puts into the audit trail (docs/operate/audit.md), and writes it.
//
// Changes:     their records are writes of the frame's transaction. So they commit with it, and a
//              rollback, a savepoint or a replay treats them like its rows (AUDIT-ATOMIC).
// Reads:       no rollback takes back what a client has seen. So their records commit by
//              themselves, before the statement reads.
// Forwarding:  a statement with a record runs on its session's node, which knows the client.
// Concurrency: the session's loop.
#ifndef SQL_FRAME_AUDITING_H_
#define SQL_FRAME_AUDITING_H_

#include <string>

#include "absl/status/status.h"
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

// Whether the plan uses a table with the parameter `audit`. Call AuditQuery() before it runs then.
bool UsesAuditedTable(const Frame& frame, const PlannedStatement& plan);
runtime::Task<absl::Status> AuditQuery(const Frame* frame, const PlannedStatement* plan);
// Call it before a referential action changes `child`.
absl::Status AuditReferentialAction(const Frame& frame, const Table& child);

// Call it after each commit of the session.
void AuditAfterCommit(SessionState* session);

// The object's name in a record.
std::string AuditedName(const Object& object);

}  // namespace sql

#endif  // SQL_FRAME_AUDITING_H_
