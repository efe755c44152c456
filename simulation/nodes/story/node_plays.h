// The plays on complete nodes with SQL clients (stage.h).
#ifndef SIMULATION_NODES_STORY_NODE_PLAYS_H_
#define SIMULATION_NODES_STORY_NODE_PLAYS_H_

#include <vector>

#include "simulation/protocol/story/plays.h"

namespace simulation {

// Each has a file of its name.
std::vector<Play> SqlPlays();
std::vector<Play> ScriptedPlays();

namespace embedded {
extern const char kScripts[];  // scripts.txt, which embed.cmake compiles in.
}

}  // namespace simulation

#endif  // SIMULATION_NODES_STORY_NODE_PLAYS_H_
