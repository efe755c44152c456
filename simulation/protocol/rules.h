// The protocol rules that the simulator can switch off, to show why each is needed.
#ifndef SIMULATION_PROTOCOL_RULES_H_
#define SIMULATION_PROTOCOL_RULES_H_

#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace simulation {

struct RuleSwitch {
  const char* name;      // The rule's name in docs/internals/protocol.md.
  const char* scenario;  // A scenario that fails without the rule.
  const char* lets_in;   // A one-line description of that failure.
};

const std::vector<RuleSwitch>& RuleSwitches();
// Each of these switches off one clause of a rule. Its name is like TX-REPLAY/locks.
const std::vector<RuleSwitch>& ClauseSwitches();

// Searches both lists. Returns null for an unknown name.
const RuleSwitch* FindSwitch(absl::string_view name);

// Fails with INVALID_ARGUMENT if the rule has no switch.
absl::Status CheckRuleHasSwitch(absl::string_view rule);

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_RULES_H_
