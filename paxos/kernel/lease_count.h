// LeaseCount: the lease votes that a candidate or leader holds, with their expiries (PX-LEASE).
// Acceptor implements the granting side.
#ifndef PAXOS_KERNEL_LEASE_COUNT_H_
#define PAXOS_KERNEL_LEASE_COUNT_H_

#include <memory>
#include <vector>

#include "paxos/kernel/configuration.h"
#include "paxos/kernel/moment.h"
#include "paxos/kernel/support.h"

namespace paxos {

class LeaseCount {
 public:
  // Records that `voter` granted or renewed its vote until `expiry`.
  void Count(ReplicaId voter, runtime::Timestamp expiry);
  // The same for a vote that may rest on `support`, and then counts only as long as that does
  // (PX-SUPPORT).
  void CountWith(ReplicaId voter, runtime::Timestamp expiry, const HeldSupport& support);
  // Counts a renewal that the voter may not have saved. SavedEnd() ignores it.
  void CountUnsaved(ReplicaId voter, runtime::Timestamp expiry, const HeldSupport& support);

  // Returns when the votes stop forming a majority of `configuration`; Min() if they never did.
  runtime::Timestamp End(const Configuration& configuration) const;
  // Returns when the votes that are on the voters' disks stop forming a majority (PX-REST).
  runtime::Timestamp SavedEnd(const Configuration& configuration) const;
  // What End() would become if all supports were renewed.
  runtime::Timestamp FullEnd(const Configuration& configuration) const;
  runtime::Timestamp EndOf(ReplicaId voter) const;

  // Whether a majority of the votes is certainly unexpired, by the holder's clock.
  bool Valid(const Configuration& configuration, const Moment& moment) const {
    return moment.now.latest < End(configuration);
  }

 private:
  struct Counted {
    // Until when the vote counts.
    runtime::Timestamp End() const;

    ReplicaId voter = {};
    runtime::Timestamp firm = runtime::Timestamp::Min();     // The expiry that needs no support.
    runtime::Timestamp resting = runtime::Timestamp::Min();  // The one that rests on `support`.
    std::shared_ptr<const runtime::Timestamp> support = {};
    // The latest expiry that the voter has saved. Max() until the first unsaved renewal.
    runtime::Timestamp saved = runtime::Timestamp::Max();
  };

  // Adds the vote if it is new.
  Counted& VoteOf(ReplicaId voter);
  // Returns when the votes stop forming a majority, if each lasts until `expiry(vote)`.
  template <typename Expiry>
  runtime::Timestamp EndBy(const Configuration& configuration, Expiry expiry) const;

  std::vector<Counted> votes_;  // Sorted by voter.
};

}  // namespace paxos

#endif  // PAXOS_KERNEL_LEASE_COUNT_H_
