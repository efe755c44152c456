// Turns the trace of one seed into a Story.
//
// A play (plays.h) writes its own sentences, and its diagram has its clients and the transaction
// calls between nodes. A run whose history has an anomaly is told by its testimony (testimony.h),
// with the faults and leader changes that led up to it. Any other run is summarized from its
// end.
#ifndef SIMULATION_STORY_NARRATOR_H_
#define SIMULATION_STORY_NARRATOR_H_

#include <cstdint>
#include <set>
#include <string>

#include "simulation/scenario.h"
#include "simulation/story/story.h"

namespace simulation {

// Runs the seed with the rules in `without` switched off.
Story TellStory(const Scenario& scenario, uint64_t seed, const std::set<std::string>& without,
                const ClusterShape& shape = {});

}  // namespace simulation

#endif  // SIMULATION_STORY_NARRATOR_H_
