// Puts timestamps, log entries and the traffic between nodes into words.
#ifndef SIMULATION_PROTOCOL_STORY_CAPTIONS_H_
#define SIMULATION_PROTOCOL_STORY_CAPTIONS_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "paxos/kernel/entry.h"
#include "runtime/simulated/trace.h"
#include "simulation/protocol/story/film.h"
#include "truetime/interval.h"

namespace simulation {

// The seconds since the start of the run. Timestamp::Min() gives 0.
double SecondsOf(runtime::Timestamp timestamp);
std::string CaptionOf(runtime::Timestamp timestamp);
std::string CaptionOf(truetime::Interval interval);
std::string CaptionOf(paxos::Ballot ballot);
std::string CaptionOf(const paxos::Entry& entry);
std::string LaneOf(runtime::NodeId node);

// These functions leave the times and lanes of their events to the caller.

// Returns an event for each message in a paxos::wire::MessageBatch.
std::vector<StoryEvent> CaptionPaxosBatch(absl::string_view bytes);
// Describes a request, a reply or an error. `method` is that of the request.
StoryEvent CaptionCall(const simulated::Traffic& traffic, absl::string_view method);

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_STORY_CAPTIONS_H_
