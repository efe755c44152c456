// KeptRows: the stored rows that a transaction has read under locks at leaders on other nodes.
// A locked row cannot change, so it need not be fetched again. A write's stronger lock on it may
// wait for the next request or the commit (TX-LOCK-LATER).
//
// Limits:      it keeps the first few small rows, and ignores the others.
// Owner:       a FastTransaction, on its loop.
#ifndef TXN_GATEWAY_SHORTCUTS_KEPT_ROWS_H_
#define TXN_GATEWAY_SHORTCUTS_KEPT_ROWS_H_

#include <cstddef>
#include <map>
#include <optional>
#include <string>

#include "txn/gateway/read_write/attempt_state.h"
#include "txn/gateway/read_write/locking_reads.h"

namespace txn {

class KeptRows {
 public:
  KeptRows(AttemptState* state, bool on) : state_(*state), on_(on) {}

  // Answers the kept keys, unless they need a stronger lock now.
  void BeforeLookup(Lookup* lookup);
  // Makes the request lock whole rows if they will be kept. It must have only the part's own locks.
  void Widen(const Lookup& lookup, LookupPart* part, LockedRead* read) const;
  void AddPostponed(const Lookup& lookup, LockedRead* read);
  // The part's rows must be committed, and locked.
  void Keep(const Lookup& lookup, const LookupPart& part);

 private:
  struct Row {
    std::optional<std::string> value;
    storage::GroupId group;
    LockMode held;  // At least kShared.
  };

  // Whether the transaction has the lock, and its guard reaches the present (TX-PROMISE).
  bool IsGuarded(storage::GroupId group, Lock lock) const;

  AttemptState& state_;
  const bool on_;
  std::map<Key, Row> rows_;
  size_t bytes_ = 0;
  std::map<storage::GroupId, std::map<Key, LockMode>> postponed_;
};

}  // namespace txn

#endif  // TXN_GATEWAY_SHORTCUTS_KEPT_ROWS_H_
