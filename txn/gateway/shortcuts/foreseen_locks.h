// ForeseenLocks: locks that a transaction will soon need. They travel with its next locking read of
// keys, so that the reads, locks and checks of a statement share one round trip (TX-FORESEE).
//
// Owner:       a FastTransaction, on its loop.
#ifndef TXN_GATEWAY_SHORTCUTS_FORESEEN_LOCKS_H_
#define TXN_GATEWAY_SHORTCUTS_FORESEEN_LOCKS_H_

#include <set>
#include <vector>

#include "txn/gateway/read_write/attempt_state.h"
#include "txn/gateway/read_write/locking_reads.h"

namespace txn {

class ForeseenLocks {
 public:
  ForeseenLocks(AttemptState* state, bool on) : state_(*state), on_(on) {}

  // Replaces the earlier locks, and what was found under them. Each lock is for one key.
  void Set(std::vector<Lock> locks);

  // Answers the keys that were found to exist. If others are left, adds a part for each group with
  // a foreseen lock.
  void BeforeLookup(Lookup* lookup);
  void BeforePart(LockedRead* read);
  void AfterPart(const Lookup& lookup, const LookupPart& part, const LockedRead& read,
                 const LockedRows& reply);

 private:
  AttemptState& state_;
  const bool on_;
  std::vector<Lock> locks_;
  LocksByGroup travelling_;  // Those that the present lookup takes.
  std::set<Key> existing_;   // The stored rows that were found under an existence lock.
};

}  // namespace txn

#endif  // TXN_GATEWAY_SHORTCUTS_FORESEEN_LOCKS_H_
