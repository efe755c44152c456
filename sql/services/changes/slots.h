// What a session does with replication slots. Each call commits at once, whatever becomes of the
// session's transaction.
//
// Guarantee: a slot has one user at a time, and only that user moves its position, and only forward
//            (CS-SLOT).
#ifndef SQL_SERVICES_CHANGES_SLOTS_H_
#define SQL_SERVICES_CHANGES_SLOTS_H_

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/frame.h"
#include "sql/services/changes/slot_rows.h"

namespace sql::changes {

// Checks the cluster's level and the user's attribute REPLICATION. Call it before those below.
runtime::Task<absl::Status> CheckMayReplicate(Frame* frame);
// Returns a timestamp at or above that of each commit that was acknowledged.
absl::StatusOr<runtime::Timestamp> EndOfStream(const Frame& frame);
// Returns such a timestamp after it has passed, so that all later commits lie above it.
runtime::Task<absl::StatusOr<runtime::Timestamp>> AwaitEndOfStream(Frame* frame);

// Returns the slot's position. A snapshot at that timestamp has all that the stream lacks.
runtime::Task<absl::StatusOr<runtime::Timestamp>> CreateSlot(Frame* frame, std::string name,
                                                             std::string plugin, bool temporary);
// Creates a slot at the position of `source`, which also supplies the arguments that are not set.
runtime::Task<absl::StatusOr<runtime::Timestamp>> CopySlot(Frame* frame, std::string source,
                                                           std::string name,
                                                           std::optional<std::string> plugin,
                                                           std::optional<bool> temporary);
// These two fail with 55006 while another session uses the slot.
runtime::Task<absl::Status> DropSlot(Frame* frame, std::string name);
runtime::Task<absl::StatusOr<Slot>> AcquireSlot(Frame* frame, std::string name);

// Stores the position and the progress of an acquired slot, and renews its lease. Fails with 55006
// if the slot was taken over or dropped after its lease had ended.
runtime::Task<absl::Status> RenewSlot(Frame* frame, Slot own);
// Stores the position and frees the slot. It tries for a moment even if the caller is cancelled.
runtime::Task<absl::Status> ReleaseSlot(Frame* frame, Slot own);

// Explains the error of a stream whose versions are no longer kept. Other errors stay as they are.
absl::Status ExplainLostHistory(absl::Status error, runtime::Timestamp position);

}  // namespace sql::changes

#endif  // SQL_SERVICES_CHANGES_SLOTS_H_
