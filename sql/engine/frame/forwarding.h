// Sends a statement whole to the region that leads its rows
// (TX-FORWARD, docs/develop/placements.md).
//
// The statement begins here, and its Route ends that attempt at the first row of another region.
// The leader's node then runs it as a guest (sql/engine/session/guests.h), under transaction ids
// and a coordinator that this node has chosen. If no reply comes, or the client cancels, this node
// forces the outcome of these ids. It runs the statement itself only if none of them can commit.
#ifndef SQL_ENGINE_FRAME_FORWARDING_H_
#define SQL_ENGINE_FRAME_FORWARDING_H_

#include "absl/status/status.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/frame.h"

namespace sql {

// Whether the frame's statement could run on another node.
bool MayForward(const Frame& frame);

// Requires MayForward(). `run_here` runs the frame's statement on this node.
using RunHere = runtime::Task<absl::Status> (*)(Frame*, ResultSink*);
runtime::Task<absl::Status> RunOrForward(RunHere run_here, Frame* frame, ResultSink* sink);

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_FORWARDING_H_
