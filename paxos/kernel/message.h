// The messages between a group's replicas. Phases 1 and 2 are Lamport's (Paxos Made Simple, section
// 2.2). Lease votes are piggybacked on them (PX-LEASE).
//
//   candidate                       acceptor
//     Canvass   ------------------>            a pre-vote: it changes no state, so a returning
//               <------------------ Canvassed  replica cannot disturb the leader
//     Prepare   ------------------>            phase 1, for all slots from the first unchosen one,
//               <------------------ Promise    and a lease vote
//     Accept    ------------------>            phase 2, many slots; without entries a heartbeat
//               <------------------ Accepted
//     Release   ------------------>            the votes are free again
//
// Refuse rejects a Canvass, Prepare or Accept. Removed notifies a former member of its removal.
#ifndef PAXOS_KERNEL_MESSAGE_H_
#define PAXOS_KERNEL_MESSAGE_H_

#include <optional>
#include <ostream>
#include <string>
#include <variant>
#include <vector>

#include "paxos/kernel/ballot.h"
#include "paxos/kernel/entry.h"
#include "paxos/kernel/moment.h"
#include "paxos/kernel/support.h"

namespace paxos {

// Asks for a lease vote, or its renewal.
struct VoteRequest {
  // The candidate's TT.Now().earliest at the request, plus `length`. The candidate relies on the
  // vote until its TT.Now().latest reaches this time. It assigns and promises timestamps only
  // within its lease, so the expiry is also the ceiling (PX-CEILING).
  Timestamp expiry;
  Duration length{};
  // The support on which the vote may rest. The receiver fills it in from the batch.
  SupportId support = {};

  friend bool operator==(const VoteRequest&, const VoteRequest&) = default;
};

// Frees the votes granted to `ballot`. `ceiling` bounds the timestamps assigned or promised under
// that ballot; it is Min() if there were none.
struct Released {
  Ballot ballot;
  Timestamp ceiling = Timestamp::Min();

  friend bool operator==(const Released&, const Released&) = default;
};

struct Canvass {
  Ballot ballot;  // The ballot that the candidate would use in Prepare.
  Slot chosen_through;
};

struct Canvassed {
  Ballot ballot;
};

struct Prepare {
  Ballot ballot;
  Slot chosen_through;  // The request covers all later slots.
  VoteRequest vote;
  // Votes released by the candidate's previous ballot, or by the leader that handed over to it.
  std::optional<Released> released;
};

struct Promise {
  Ballot ballot;
  std::vector<AcceptedEntry> accepted;   // The entries after Prepare::chosen_through, by slot.
  Timestamp ceiling = Timestamp::Min();  // Bounds the timestamps of earlier leaders (PX-CEILING).
  std::optional<Timestamp> vote_expiry;  // Set if the lease vote was granted.
  HeldSupport support = {};              // What the vote rests on, if anything.
};

// A leader's promise that all entries after `slot` will have timestamps above `timestamp`
// (MinNextTS, Corbett et al. 2012, section 4.2.4).
struct SafeTimePromise {
  Slot slot;
  Timestamp timestamp = Timestamp::Min();

  friend bool operator==(const SafeTimePromise&, const SafeTimePromise&) = default;
};

struct Accept {
  Ballot ballot;
  Slot first;  // The entries occupy consecutive slots, starting here.
  std::vector<Entry> entries;
  Slot chosen_through;
  std::optional<VoteRequest> vote;
  std::optional<SafeTimePromise> safe_time;
  // For witnesses: no full member needs the log through here (PX-WITNESS-LOG).
  Slot truncated_by_all = {};
};

struct Accepted {
  Ballot ballot;
  Slot first;          // 0 if this answers nothing, and only ends the sender's lag (PX-LAG).
  uint64_t count = 0;  // Slots [first, first + count) are accepted.
  std::optional<Timestamp> vote_expiry;
  // Every slot up to here is chosen, and on the sender's disk.
  Slot durable_through;
  HeldSupport support = {};  // What the vote rests on, if anything.
  // In a group with a witness: the sender has truncated its log through here.
  Slot truncated_through = {};
  // Nobody reads the sender, so entries and news may reach it late (PX-LAG). The driver sets it.
  bool may_lag = false;
};

enum class RefuseReason : uint8_t {
  kBallot,  // A higher ballot was promised.
  kHeld,    // Another replica holds the lease vote.
  kBehind,  // The candidate lacks slots that are chosen.
  kClock,   // The acceptor's clock is not time-safe, and a vote was asked for.
};

struct Refuse {
  Ballot ballot;  // The ballot of the refused request.
  RefuseReason reason = RefuseReason::kBallot;
  Ballot promised;
  Slot chosen_through;
  Duration held_for{};  // For kHeld: the vote's remaining time, by the acceptor's clock.
};

struct Release {
  Released released;
  ReplicaId successor;  // The replica that may start an election at once; 0 if none.
  // For the successor: the leader's last slot, and StateMachine::Bequeath(), which the driver adds.
  Slot last_slot = {};
  std::string bequest = {};
};

struct Removed {
  Slot configuration_slot;  // The slot of a configuration that excludes the receiver.
};

using Body =
    std::variant<Canvass, Canvassed, Prepare, Promise, Accept, Accepted, Refuse, Release, Removed>;

struct Message {
  ReplicaId from;
  ReplicaId to;
  Body body;
};

const char* BodyName(const Body& body);
std::ostream& operator<<(std::ostream& out, const Body& body);
std::ostream& operator<<(std::ostream& out, const Message& message);

}  // namespace paxos

#endif  // PAXOS_KERNEL_MESSAGE_H_
