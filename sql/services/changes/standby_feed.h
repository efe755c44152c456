// What a cluster sends to its standby: a first copy, and then the stream of its slot
// (sql/services/standby).
//
// Both carry stored keys and values, as StandbyBatch messages. The stream has the frame of
// pgoutput, in which one transaction is a whole window of time, with the last version of each key
// in it (SB-WINDOW). A window is sent while it is read, so its size costs no memory.
//
// Lifetime:    the frame must outlive a stream.
// Concurrency: the session's loop.
#ifndef SQL_SERVICES_CHANGES_STANDBY_FEED_H_
#define SQL_SERVICES_CHANGES_STANDBY_FEED_H_

#include <memory>

#include "absl/status/status.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/frame/results/result_sink.h"
#include "sql/services/changes/change_stream.h"
#include "sql/services/changes/command_words.h"
#include "sql/services/changes/slot_rows.h"

namespace sql::changes {

// Checks the cluster's level, and that the user is a superuser. It also puts the roles into the
// catalog if they are not there yet, and records `command` in the audit trail.
runtime::Task<absl::Status> PrepareToFeedStandby(Frame* frame, const char* command);

// Runs COPY_FOR_STANDBY position [ 'start' 'end' ], whose keys are in hexadecimal digits. Without
// the keys, the command sends the system rows and the list of the other ranges.
runtime::Task<absl::Status> CopyForStandby(Frame* frame, CommandWords words, ResultSink* sink);

// Fails with 55000 unless the slot's stream continues the state that a standby has at `position`.
runtime::Task<absl::Status> CheckSlotCanFeedStandby(Frame* frame, const Slot* slot,
                                                    runtime::Timestamp position);

std::unique_ptr<MessageStream> OpenStandbyStream(Frame* frame, runtime::Timestamp after);

}  // namespace sql::changes

#endif  // SQL_SERVICES_CHANGES_STANDBY_FEED_H_
