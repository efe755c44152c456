// Turns the trace of one seed into a Story.
//
// A play (plays.h) writes its own sentences, and is filmed whole. Any other run is made twice: once
// to find its moment of interest, and once to film the stretch around it. If its history has an
// anomaly, it is told by its testimony (testimony.h). Otherwise it is summarized.
#ifndef SIMULATION_PROTOCOL_STORY_NARRATOR_H_
#define SIMULATION_PROTOCOL_STORY_NARRATOR_H_

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "simulation/protocol/scenario.h"
#include "simulation/protocol/story/story.h"

namespace simulation {

// The moment to tell of, in a run that is no play. By default it is the violation, or the end.
struct Focus {
  std::string cue = {};  // The first line of the trace that contains this text.
  std::optional<double> seconds = {};
};

bool ReachesCue(const Scenario& scenario, uint64_t seed, const ClusterShape& shape,
                const std::string& cue);

// Runs the seed with the rules in `without` switched off.
Story TellStory(const Scenario& scenario, uint64_t seed, const std::set<std::string>& without,
                const ClusterShape& shape = {}, const Focus& focus = {});

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_STORY_NARRATOR_H_
