// Joint lease renewal. All idle leaders of a node renew their leases with one shared vote request
// (see host_renewals.cc). For each group, it is equivalent to an empty Accept that asks for a vote.
#ifndef PAXOS_KERNEL_RENEWAL_H_
#define PAXOS_KERNEL_RENEWAL_H_

#include "paxos/kernel/ballot.h"
#include "paxos/kernel/message.h"
#include "storage/ids.h"

namespace paxos {

// The part of a joint renewal that all groups share.
struct JointRequest {
  VoteRequest vote;
  // MinNextTS: all of these leaders will assign only timestamps above this one.
  Timestamp promise;
};

// One group's part of a joint renewal.
struct Renewal {
  Ballot ballot;
  // The last slot of the log. Every member has it on disk.
  Slot chosen_through;
};

}  // namespace paxos

#endif  // PAXOS_KERNEL_RENEWAL_H_
