// A run of the playground is a seed with a list of actions. Replay() plays it from the start, so
// the same script gives the same steps in every process, and nothing is kept between two calls.
#ifndef SIMULATION_PLAYGROUND_RUN_H_
#define SIMULATION_PLAYGROUND_RUN_H_

#include <cstdint>
#include <functional>
#include <string>

#include "absl/status/status.h"
#include "simulation/playground/board.h"
#include "simulation/playground/game.h"

namespace simulation::playground {

// The actions of this many steps fit into the head of an HTTP request.
inline constexpr int kStepsMax = 600;

struct Script {
  std::string chapter;
  std::string without = {};  // The rule that is off, if any.
  uint64_t seed = 1;         // Decides what the action "dice" does.
  std::string actions = {};  // Separated by commas.
};

using Observer = std::function<void(const Board& board, Game* game)>;

// Calls `observe` at the start and after each step. The run ends at its first verdict. An action
// that is not possible at its moment is a step that says so, because the same actions are tried
// with and without a rule. Fails with INVALID_ARGUMENT if the script is malformed or too long.
absl::Status Replay(const Script& script, const Observer& observe);

}  // namespace simulation::playground

#endif  // SIMULATION_PLAYGROUND_RUN_H_
