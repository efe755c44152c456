// A replica's settings and counters.
#ifndef PAXOS_KERNEL_OPTIONS_H_
#define PAXOS_KERNEL_OPTIONS_H_

#include <cstddef>
#include <cstdint>

#include "paxos/kernel/ballot.h"
#include "paxos/kernel/moment.h"

namespace paxos {

// Switches that disable protocol rules, to show why each is needed (simulation only).
struct Without {
  bool lease = false;         // PX-LEASE: votes are counted from when they arrive.
  bool within_lease = false;  // PX-WITHIN-LEASE: timestamps may lie past the lease.
  bool abdicate = false;      // PX-ABDICATE: votes are released before s_max has passed.
  bool ceiling = false;       // PX-CEILING: a new leader knows nothing of earlier promises.
  bool stall = false;         // PX-STALL: a leader whose disk stalls goes on renewing.
  bool monotone = false;      // PX-MONOTONE: a new leader starts from its clock alone.
  bool promise = false;       // PX-PROMISE: an acceptor accepts below its promised ballot.
  bool quorum = false;        // PX-QUORUM: one acceptance chooses a value.
  bool adopt = false;         // PX-ADOPT: a new leader ignores the values that phase 1 reports.

  // Whether replicas may disagree about a chosen slot. They then go on, for a checker to find it.
  bool agreement() const { return promise || quorum || adopt; }
};

struct ReplicaOptions {
  ReplicaId self;
  // The lease length, L in PX-LEASE (10 s in the paper). Failover waits for the lease to expire,
  // unless its votes rest on a support that ends earlier (HostOptions::support_length).
  Duration lease = std::chrono::seconds(3);
  // The interval between lease renewals. It is well below the lease, so that one lost message is
  // harmless. A shorter interval costs processor time on idle nodes.
  Duration renew_every = std::chrono::milliseconds(1000);
  // How long to wait for a reply before resending a message, if the peers are near.
  Duration retransmit_after = std::chrono::milliseconds(100);
  // How long news of chosen slots, or a held proposal, waits for a proposal to travel with.
  Duration tell_after = std::chrono::milliseconds(2);
  // The period at which entries and news go to members that may lag (PX-LAG).
  Duration lag_period = std::chrono::milliseconds(16);
  // How long a candidate tries to win before it gives up, if the peers are near.
  Duration candidacy_max = std::chrono::milliseconds(500);
  // The maximum random delay before an election, so that candidates rarely collide.
  Duration election_jitter = std::chrono::milliseconds(100);
  // If true, a due election only sets Replica::wants_to_stand(), and waits for Replica::Stand().
  bool asks_to_stand = false;
  // How long a replica waits for missing chosen entries before it fetches them.
  Duration fetch_after = std::chrono::milliseconds(60);
  // A leader stops renewing its lease while a disk write takes longer than this (PX-STALL).
  Duration stall_max = std::chrono::milliseconds(750);
  // Limits on the number and size of entries that are proposed but not yet applied.
  size_t open_slots_max = 4096;
  size_t open_bytes_max = 8 << 20;
  // The limit on the bytes of entries in one message.
  size_t message_bytes_max = 512 << 10;
  Without without;
};

struct ReplicaCounts {
  uint64_t elections_won = 0;
  uint64_t elections_lost = 0;
  uint64_t leads_lost = 0;
  uint64_t no_ops = 0;            // Log gaps filled during recovery.
  uint64_t reproposed = 0;        // Values of earlier ballots proposed again.
  uint64_t retransmitted = 0;     // Entries sent again.
  uint64_t messages_dropped = 0;  // Misaddressed or invalid, or without room in the window.
  uint64_t order_refused = 0;     // Entries whose timestamp is too low (PX-CEILING).
  uint64_t overloaded = 0;        // Proposals refused because the window was full.
};

}  // namespace paxos

#endif  // PAXOS_KERNEL_OPTIONS_H_
