// Attempt: identifies a transaction's attempt in a request to a leader, with the ballot under which
// it took its locks there (TX-EPOCH). The ballot is absent until it has locks.
#ifndef TXN_LEADER_ATTEMPT_H_
#define TXN_LEADER_ATTEMPT_H_

#include <optional>

#include "paxos/kernel/ballot.h"
#include "txn/calls/call_parts.h"
#include "txn/kernel/transaction_id.h"

namespace txn {

struct Attempt {
  TransactionId id;
  Age age;
  std::optional<paxos::Ballot> ballot = {};
  uint64_t generation = 0;  // The shard's generation when the gateway learnt the ballot.
};

// Extracts the attempt from a request of txn/service.proto.
template <typename Request>
Attempt AttemptOf(const Request& request) {
  Attempt attempt{.id = wire::Decode(request.id()), .age = wire::Decode(request.age())};
  if (request.has_ballot()) attempt.ballot = wire::Decode(request.ballot());
  attempt.generation = request.generation();
  return attempt;
}

}  // namespace txn

#endif  // TXN_LEADER_ATTEMPT_H_
