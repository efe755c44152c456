// The chapters of the playground, in the order in which a reader meets them.
//
// Each asks whether the reader can break a guarantee. With all rules and true clocks the answer is
// no. Each of its switches takes one rule away, and then the answer is yes.
#ifndef SIMULATION_PLAYGROUND_CHAPTERS_H_
#define SIMULATION_PLAYGROUND_CHAPTERS_H_

#include <memory>
#include <string>
#include <vector>

#include "simulation/playground/board.h"
#include "simulation/playground/game.h"

namespace simulation::playground {

struct Switch {
  std::string rule;   // Its name in docs/internals/protocol.md.
  std::string label;  // What happens without it.
  std::string hint;
  std::string lesson;    // Why the rule prevents the failure.
  std::string solution;  // Actions that break the guarantee without the rule, and not with it.
};

struct Chapter {
  std::string name;
  std::string title;
  std::string question;
  std::string introduction;
  std::string code;                // Which parts of the database run in it.
  std::vector<std::string> verbs;  // The verbs of its game's requests.
  std::unique_ptr<Game> (*make)(Board* board, const std::string& without);
  std::vector<Switch> switches;
};

const std::vector<Chapter>& Chapters();

}  // namespace simulation::playground

#endif  // SIMULATION_PLAYGROUND_CHAPTERS_H_
