// Fact: something that a replica has done, and that stays true. The invariants of a group are
// statements about the set of all facts, so they do not depend on the order of events.
#ifndef SIMULATION_EXPLORER_PAXOS_FACTS_H_
#define SIMULATION_EXPLORER_PAXOS_FACTS_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "paxos/kernel/configuration.h"
#include "paxos/kernel/entry.h"

namespace simulation::explorer {

struct Fact {
  enum class Kind : uint8_t {
    kAccepted,  // `replica` has saved `entry` in `slot`, under `ballot`.
    kApplied,   // Some replica has applied `entry` in `slot`.
    kSafe,      // A leader has said that all entries after `slot` will be above `timestamp`.
    kAssigned,  // The leader of `ballot` has given `timestamp` to a command.
    kReserved,  // The leader of `ballot` relies on later leaders to stay above `timestamp`.
  };

  Kind kind;
  paxos::ReplicaId replica = {};
  paxos::Slot slot = {};
  paxos::Ballot ballot = {};
  paxos::Entry entry = {};
  paxos::Timestamp timestamp = {};
};

struct Judgement {
  std::string violation;  // Empty if the invariants hold.
  size_t slots = 0;       // How many are chosen.
  size_t ballots = 0;     // How many have got a value chosen.
};

Judgement Judge(const std::vector<Fact>& facts, const paxos::Configuration& members);

}  // namespace simulation::explorer

#endif  // SIMULATION_EXPLORER_PAXOS_FACTS_H_
