// HardState: an acceptor's durable state (PX-DURABLE), except for its log entries, which are saved
// individually.
#ifndef PAXOS_KERNEL_HARD_STATE_H_
#define PAXOS_KERNEL_HARD_STATE_H_

#include "paxos/kernel/ballot.h"
#include "paxos/kernel/configuration.h"
#include "paxos/kernel/entry.h"

namespace paxos {

// A granted lease vote. It survives restarts (PX-LEASE).
struct Vote {
  ReplicaId holder;  // 0 if the vote is free.
  Ballot ballot;     // The ballot of the holder's latest request.
  // Other candidates are refused until TT.Now().earliest passes this time.
  Timestamp held_until = Timestamp::Min();
  // The holder relies on the vote until its own TT.Now().latest reaches this time.
  Timestamp expiry = Timestamp::Min();

  friend bool operator==(const Vote&, const Vote&) = default;
};

struct HardState {
  ReplicaId self;
  Ballot promised;
  Vote vote;
  // Bounds all timestamps assigned or promised by leaders before the vote's holder (PX-CEILING).
  Timestamp ceiling = Timestamp::Min();
  // The latest configuration known to be chosen, and its slot.
  Configuration configuration;
  Slot configuration_slot;
  // Whether this replica is a witness. The configuration no longer tells once it has been removed.
  bool witness = false;

  friend bool operator==(const HardState&, const HardState&) = default;
};

}  // namespace paxos

#endif  // PAXOS_KERNEL_HARD_STATE_H_
