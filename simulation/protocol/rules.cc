#include "simulation/protocol/rules.h"

#include <string>

#include "absl/strings/str_cat.h"

namespace simulation {

const std::vector<RuleSwitch>& RuleSwitches() {
  static const auto* const switches = new std::vector<RuleSwitch>{
      {"TT-BOUND", "truetime",
       "the interval does not widen between readings, so it loses true time (TT-CONTAINS)"},
      {"TT-INTERSECT", "truetime", "an imprecise reading widens a narrow interval"},
      {"TT-MONOTONE", "truetime", "the interval moves backwards after a more precise reading"},
      {"TT-CONTRADICTION", "truetime-liar", "a clock outside its error bound is never detected"},
      {"PX-PROMISE", "paxos-liar", "a deposed leader gets a second value chosen (PX-ONE-VALUE)"},
      {"PX-QUORUM", "paxos", "a value that only a minority has is acknowledged, and then lost"},
      {"PX-ADOPT", "paxos", "a new leader overwrites a chosen value (PX-ONE-VALUE)"},
      {"PX-LEASE", "paxos",
       "a lease counts from the arrival of its votes, so two replicas lead (PX-DISJOINT)"},
      {"PX-WITHIN-LEASE", "paxos", "a leader assigns timestamps beyond the end of its lease"},
      {"PX-ABDICATE", "paxos",
       "a new leader serves before the old leader's timestamps have passed"},
      {"PX-STALL", "paxos", "a leader with a stalled disk stays leader and blocks its group"},
      {"PX-CEILING", "paxos-liar", "after a clock error, a write lands below the safe time"},
      {"PX-MONOTONE", "paxos-liar", "timestamps decrease from one leader to the next"},
      {"TX-COMMIT-WAIT", "bank", "a commit is visible before its timestamp has passed"},
      {"TX-SAFE-TIME", "bank",
       "a commit appears below the timestamp of an earlier read (stale-read)"},
      {"TX-LOCKS", "bank", "requests wait, and nothing breaks a cycle, so transactions deadlock"},
      {"TX-EPOCH", "append", "a transaction commits although a change of leader lost its locks"},
      {"NET-RELAY", "sql-broken-link", "one broken link stops the transactions that cross it"},
      {"SH-SPLIT", "rebalance", "two shards serve the same key during a split"},
      {"SC-VERSIONED", "sql-schema", "rows are written with an outdated schema"},
  };
  return *switches;
}

const std::vector<RuleSwitch>& ClauseSwitches() {
  static const auto* const switches = new std::vector<RuleSwitch>{
      {"TX-REPLAY/values", "sql-serial",
       "a new attempt keeps an id or a time that is older than the rows which it reads"},
      {"TX-REPLAY/calls", "sql-serial", "a call with a lasting effect is made twice"},
      {"TX-REPLAY/settings", "sql-serial", "a block writes a setting that it took from an old row"},
      {"TX-REPLAY/errors", "sql-serial", "a block relies on an error that an old row has raised"},
      {"TX-REPLAY/locks", "sql-serial", "two holders of one explicit lock commit"},
      {"TX-FORWARD/merges", "sql-serial", "a merge fails a forwarded write with an internal error"},
  };
  return *switches;
}

const RuleSwitch* FindSwitch(absl::string_view name) {
  for (const auto* const switches : {&RuleSwitches(), &ClauseSwitches()}) {
    for (const RuleSwitch& known : *switches) {
      if (name == known.name) return &known;
    }
  }
  return nullptr;
}

absl::Status CheckRuleHasSwitch(absl::string_view rule) {
  if (FindSwitch(rule) != nullptr) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat("there is no switch for a rule '",
                                                 std::string(rule),
                                                 "'; isochron sim --list shows the rules"));
}

}  // namespace simulation
