// Plays: short scripted scenarios in which two SQL clients meet one classic anomaly.
//
// A play arranges clocks, leaders and delays so that the anomaly appears whenever its rule is off.
// The seed varies only small delays. A play does not know which rules are on: its sentences report
// the answers that the clients got.
#ifndef SIMULATION_STORY_PLAYS_H_
#define SIMULATION_STORY_PLAYS_H_

#include <vector>

#include "absl/strings/string_view.h"
#include "simulation/scenario.h"

namespace simulation {

struct Play {
  Scenario scenario;
  const char* rule;  // The rule that prevents the anomaly. Empty if no switch causes it.
};

const std::vector<Play>& Plays();

// Like FindScenario(), but also knows the plays.
const Scenario* FindScenarioOrPlay(absl::string_view name);
// Returns the rule's play, or else the scenario of its switch, or else null.
const Scenario* ScenarioThatShows(absl::string_view rule);

}  // namespace simulation

#endif  // SIMULATION_STORY_PLAYS_H_
