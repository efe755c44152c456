// Episode: a few seconds of an application's work, with at most one fault. The functions here turn
// its record into figures, and into the story of a broken invariant.
#ifndef SIMULATION_NODES_APPLICATION_EPISODE_H_
#define SIMULATION_NODES_APPLICATION_EPISODE_H_

#include <optional>
#include <string>
#include <vector>

#include "simulation/nodes/application/application.h"
#include "simulation/nodes/application/script_client.h"
#include "simulation/protocol/story/story.h"

namespace simulation {

inline constexpr char kNoFault[] = "none";

struct Episode {
  std::string fault = kNoFault;
  runtime::NodeId victim = {};
  runtime::MonotonicTime struck = {};
  runtime::MonotonicTime healed = {};
  std::vector<ScriptRun> runs = {};  // In the order of their ends.
};

// The first state in which an invariant does not hold.
struct Breach {
  const UserStatement* invariant = nullptr;
  std::string evidence;  // What the query returned.
  // It broke after the first timestamp, and no later than the second.
  runtime::Timestamp held = {};
  runtime::Timestamp broken = {};
};

Outage OutageOf(const Episode& episode);
// Adds the latencies and errors.
void AddEpisode(const Episode& episode, ApplicationFigures* figures);

std::string DescribeBreach(const Breach& breach);
// `epoch` is the true time at which the simulation began.
Story TellBreach(const Application& application, const Episode& episode, const Breach& breach,
                 runtime::Timestamp epoch);

}  // namespace simulation

#endif  // SIMULATION_NODES_APPLICATION_EPISODE_H_
