// Sends a ChangeStream in PostgreSQL's streaming replication protocol, and stores in the slot what
// the client confirms.
#ifndef SQL_SERVICES_CHANGES_SENDER_H_
#define SQL_SERVICES_CHANGES_SENDER_H_

#include "absl/status/status.h"
#include "runtime/tasks/task.h"
#include "sql/services/changes/change_stream.h"
#include "sql/services/changes/slot_rows.h"

namespace sql::changes {

// Returns OK when the client ends the stream. `slot` is acquired, or null for a stream without one.
// It has the last confirmed position afterwards, also after an error.
runtime::Task<absl::Status> SendStream(Frame* frame, MessageStream* stream, Slot* slot,
                                       ResultSink* sink);

}  // namespace sql::changes

#endif  // SQL_SERVICES_CHANGES_SENDER_H_
