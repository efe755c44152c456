// Ballot: a round number and the replica that started it. Ballots are ordered and unique.
#ifndef PAXOS_KERNEL_BALLOT_H_
#define PAXOS_KERNEL_BALLOT_H_

#include <compare>
#include <cstdint>
#include <ostream>

#include "runtime/base/strong_id.h"

namespace paxos {

// Identifies a member of a group; 0 means none. Ballots and votes use it instead of the node id,
// because a node that lost its disk must rejoin as a new member (PX-DURABLE).
using ReplicaId = runtime::StrongId<struct ReplicaIdTag, uint32_t>;

struct Ballot {
  uint64_t round = 0;  // Round 0 sorts before all real ballots.
  ReplicaId replica;

  friend constexpr auto operator<=>(const Ballot&, const Ballot&) = default;
  friend std::ostream& operator<<(std::ostream& out, Ballot ballot) {
    return out << ballot.round << '.' << ballot.replica;
  }
};

}  // namespace paxos

#endif  // PAXOS_KERNEL_BALLOT_H_
