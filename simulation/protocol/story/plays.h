// Plays: short scripted scenarios, each of which shows what one or a few rules are for.
//
// A play arranges clocks, leaders and delays so that its anomaly appears whenever its rule is off.
// The seed varies only small delays. A play does not know which rules are on: its sentences report
// the answers that the clients got.
#ifndef SIMULATION_PROTOCOL_STORY_PLAYS_H_
#define SIMULATION_PROTOCOL_STORY_PLAYS_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "simulation/protocol/scenario.h"

namespace simulation {

struct Play {
  Scenario scenario;
  std::vector<std::string> rules;  // The rules that it shows.
};

// All plays of this program.
const std::vector<Play>& Plays();
// Appends the plays of a higher floor. Call it before any play or rule is looked up.
void AddPlays(const std::vector<Play>& more);
// The plays without SQL, with which Plays() begins. Each has a file of its name.
std::vector<Play> ClockPlays();
std::vector<Play> PaxosPlays();

// Like FindScenario(), but also knows the plays.
const Scenario* FindScenarioOrPlay(absl::string_view name);

// A rule of docs/internals/protocol.md, and where to see it.
struct ShownRule {
  std::string name;
  std::string wording;
  // Its play, or else its scenario in moments.txt, or else that of its switch, or else null.
  const Scenario* scenario = nullptr;
  std::string cue = {};  // From moments.txt; see Focus in narrator.h.
  // Whether no scenario of any floor exercises it. Other rules lack a scenario only in the core.
  bool outside_simulator = false;
};

const std::vector<ShownRule>& ShownRules();
// These two return null for an unknown rule.
const ShownRule* FindShownRule(absl::string_view rule);
const Scenario* ScenarioThatShows(absl::string_view rule);

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_STORY_PLAYS_H_
