// Attempt: identifies a transaction's attempt in a request to a leader, with the ballot under which
// it took its locks there (TX-EPOCH). The ballot is absent until it has locks.
#ifndef TXN_LEADER_ATTEMPT_H_
#define TXN_LEADER_ATTEMPT_H_

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "paxos/kernel/ballot.h"
#include "runtime/base/time.h"
#include "storage/ids.h"
#include "txn/calls/call_parts.h"
#include "txn/kernel/lock.h"
#include "txn/kernel/outer.h"
#include "txn/kernel/transaction_id.h"

namespace txn {

// What a lock request says in case it must wait. See WaitTerms in txn/service.proto.
struct WaitTerms {
  runtime::Duration try_max{};
  std::vector<storage::GroupId> groups = {};
  std::string owner = {};
  uint64_t withdrawals = 0;
  std::vector<Outer> outers = {};

  // Only a request that its gateway repeats carries the count.
  bool IsWithdrawnBy(uint64_t count) const {
    return try_max > runtime::Duration(0) && withdrawals < count;
  }
};

// What a request says about proposed commits (TX-FOLLOW, TX-FOLLOW-BLOCK).
struct Following {
  // The columns that must be certain, if the request may follow. 0 outside a block.
  ColumnMask shown = 0;
  // The rows that the block has already read from such commits. Its gateway watches over these.
  std::vector<Key> keys = {};
  // A statement outside a block may go on to read its clock (TX-DRAW). A block always may.
  bool reads_clock = false;
  bool forwarded = false;  // It runs on another node than its id names (TX-FORWARD).
};

struct Attempt {
  TransactionId id;
  Age age;
  std::optional<paxos::Ballot> ballot = {};
  uint64_t generation = 0;  // The shard's generation when the gateway learnt the ballot.
  WaitTerms terms = {};
};

// Extracts the attempt from a request of txn/service.proto.
template <typename Request>
Attempt AttemptOf(const Request& request) {
  Attempt attempt{.id = wire::Decode(request.id()), .age = wire::Decode(request.age())};
  if (request.has_ballot()) attempt.ballot = wire::Decode(request.ballot());
  attempt.generation = request.generation();
  if constexpr (requires { request.terms(); }) {
    attempt.terms.try_max = runtime::Duration(request.terms().try_max());
    for (const uint64_t group : request.terms().groups()) attempt.terms.groups.emplace_back(group);
    attempt.terms.owner = request.terms().owner();
    attempt.terms.withdrawals = request.terms().withdrawals();
    for (const auto& one : request.terms().outers()) {
      Outer outer{
          .id = wire::Decode(one.id()), .age = wire::Decode(one.age()), .owner = one.owner()};
      for (const uint64_t group : one.groups()) outer.groups.emplace_back(group);
      attempt.terms.outers.push_back(std::move(outer));
    }
  }
  return attempt;
}

namespace wire {

// Sets a request's id, age and ballot.
template <typename Request>
void Sign(const Attempt& attempt, Request* request) {
  Encode(attempt.id, request->mutable_id());
  Encode(attempt.age, request->mutable_age());
  if (!attempt.ballot) return;
  Encode(*attempt.ballot, request->mutable_ballot());
  request->set_generation(attempt.generation);
}

inline void Encode(const WaitTerms& terms, proto::WaitTerms* out) {
  out->Clear();
  out->set_try_max(terms.try_max.count());
  for (const storage::GroupId group : terms.groups) out->add_groups(group.value());
  if (!terms.owner.empty()) out->set_owner(terms.owner);
  out->set_withdrawals(terms.withdrawals);
  for (const Outer& outer : terms.outers) {
    proto::WaitTerms::Outer& one = *out->add_outers();
    Encode(outer.id, one.mutable_id());
    Encode(outer.age, one.mutable_age());
    for (const storage::GroupId group : outer.groups) one.add_groups(group.value());
    one.set_owner(outer.owner);
  }
}

}  // namespace wire
}  // namespace txn

#endif  // TXN_LEADER_ATTEMPT_H_
