// GuardTruth: an oracle of the read guards and promises that shard leaders have given.
//
// A leader keeps its own guards by its locks. No other leader of the guarded keys has those locks,
// so it must be unable to write at or below a guard from the moment that it serves (TX-READ-GUARD).
// The lease, the wait of a hand-over and the start of a split's child each ensure that in their
// case. The LockWatcher reports to this oracle.
#ifndef SIMULATION_PROTOCOL_TRANSACTIONS_GUARD_TRUTH_H_
#define SIMULATION_PROTOCOL_TRANSACTIONS_GUARD_TRUTH_H_

#include <map>
#include <utility>
#include <vector>

#include "runtime/simulated/universe.h"
#include "simulation/protocol/transactions/lock_sights.h"

namespace simulation {

class GuardTruth {
 public:
  // `universe` must outlive this object.
  explicit GuardTruth(simulated::Universe* universe) : universe_(*universe) {}

  // The guards of `leader` may have changed.
  void Update(const LeaderSight& leader);
  // `leader` has begun to serve, or its keys have changed. It had the keys `before`.
  void Reshaped(const LeaderSight& leader, const storage::KeySet& before);
  // A leader goes on serving out of sight, so its guards may end earlier than last seen.
  void Forget(storage::GroupId group, paxos::Ballot ballot);

 private:
  using Term = std::pair<storage::GroupId, paxos::Ballot>;
  // A guard on keys that its leader has given away.
  struct Given {
    Term term;
    txn::TransactionId id;
    storage::KeySet keys;
    runtime::Timestamp until;
    bool is_promise;  // An open transaction extends its promise only on the keys that stay.
  };

  static Term TermOf(const LeaderSight& leader);
  void CheckGiven(const LeaderSight& heir, const Given& given);
  void CheckAbove(const LeaderSight& leader, runtime::Timestamp until, storage::GroupId of);

  simulated::Universe& universe_;
  std::map<Term, runtime::Timestamp> latest_;  // The end of the last guard of each leader.
  std::vector<Given> given_;
};

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_TRANSACTIONS_GUARD_TRUTH_H_
