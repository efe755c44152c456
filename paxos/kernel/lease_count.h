// LeaseCount: the lease votes that a candidate or leader holds, with their expiries (PX-LEASE).
// Acceptor implements the granting side.
#ifndef PAXOS_KERNEL_LEASE_COUNT_H_
#define PAXOS_KERNEL_LEASE_COUNT_H_

#include <map>

#include "paxos/kernel/configuration.h"
#include "paxos/kernel/moment.h"

namespace paxos {

class LeaseCount {
 public:
  // Records that `voter` granted or renewed its vote until `expiry`.
  void Count(ReplicaId voter, runtime::Timestamp expiry);

  // Returns when the votes stop forming a majority of `configuration`; Min() if they never did.
  runtime::Timestamp End(const Configuration& configuration) const;

  // Whether a majority of the votes is certainly unexpired, by the holder's clock.
  bool Valid(const Configuration& configuration, const Moment& moment) const {
    return moment.now.latest < End(configuration);
  }

 private:
  std::map<ReplicaId, runtime::Timestamp> expiries_;
};

}  // namespace paxos

#endif  // PAXOS_KERNEL_LEASE_COUNT_H_
