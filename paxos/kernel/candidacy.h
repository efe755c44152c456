// Candidacy: the state of a replica's attempt to become leader. It collects the replies to the
// canvass (a pre-vote), and then the promises, lease votes and accepted entries of phase 1.
#ifndef PAXOS_KERNEL_CANDIDACY_H_
#define PAXOS_KERNEL_CANDIDACY_H_

#include <map>
#include <optional>
#include <set>
#include <vector>

#include "paxos/kernel/configuration.h"
#include "paxos/kernel/lease_count.h"
#include "paxos/kernel/message.h"

namespace paxos {

struct Candidacy {
  Ballot ballot;
  MonotonicTime since;
  MonotonicTime ask_again_at;  // When to resend the request to voters that have not agreed.
  bool canvassing = true;

  std::set<ReplicaId> canvassed;  // Voters that agreed in the canvass.
  std::set<ReplicaId> behind;     // Voters that refused because they know more chosen slots.
  std::set<ReplicaId> promised;
  LeaseCount votes;
  std::optional<Released> released;
  // The candidate's chosen prefix when phase 1 began. Phase 1 covers all later slots.
  Slot chosen_through;
  // For each slot, the reported value with the highest ballot (Paxos Made Simple, 2.2, P2c).
  std::map<Slot, AcceptedEntry> reported;
  Timestamp ceiling = Timestamp::Min();

  void Take(ReplicaId from, const Promise& promise);
};

// Returns the entries that a new leader must propose after `base`, the last slot that it knows to
// be chosen: the reported values, with no-ops in the gaps. The list ends at the first configuration
// entry, because later slots need a new phase 1 among the new members.
//
// A reported value may break the order of timestamps, if only a minority accepted it and the next
// leader never saw it. Of two conflicting values, the one with the lower ballot is dropped. It
// cannot have been chosen: otherwise the higher ballot's leader would have found and reproposed it,
// and the proposals of one leader have strictly increasing timestamps.
//
// Example. Of five replicas, A led round 1 and B led round 2; both have crashed. C wins round 3
// with the promises of C, D and E. Its `base` is slot 10, with timestamp 200. E reports nothing.
// "x@210 (2)" is the value x with timestamp 210, accepted in round 2.
//
//   slot  C reports  D reports  C proposes  reason
//   11    x@210 (2)  y@110 (1)  x@210       the higher ballot wins
//   12    -          -          no-op@229   a gap is filled just below the next timestamp
//   13    z@230 (2)  -          z@230       A, B and C may have accepted it: a majority
//   14    -          w@140 (1)  (dropped)   140 cannot follow 230, so w was not chosen
//
// The function returns slots 11 to 13. Replica::Open() then puts C's own no-op in slot 14, above
// all reported timestamps, the voters' ceiling (say 300) and TT.Now().latest (say 320): at 321. C
// starts to serve when slots 11 to 14 are chosen.
std::vector<Entry> Reproposals(const std::map<Slot, AcceptedEntry>& reported, Slot base,
                               Timestamp base_timestamp);

}  // namespace paxos

#endif  // PAXOS_KERNEL_CANDIDACY_H_
