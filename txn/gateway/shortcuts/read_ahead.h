// ReadAhead: serves single keys at a near replica, before they are locked (TX-READ-AHEAD).
//
// The rows may be out of date, so they have no ground. The Gate or the commit locks and checks
// them. A commit in one group does that in its own request, so a statement needs one round trip.
//
// Owner:       a FastTransaction, on its loop.
#ifndef TXN_GATEWAY_SHORTCUTS_READ_AHEAD_H_
#define TXN_GATEWAY_SHORTCUTS_READ_AHEAD_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "txn/gateway/read_write/attempt_state.h"
#include "txn/gateway/transaction.h"

namespace txn {

class ReadAhead {
 public:
  ReadAhead(AttemptState* state, bool on) : state_(*state), on_(on) {}

  void Speculate(const Speculation& speculation);
  void Stop() { active_ = false; }
  // If it returns false for a read of keys, all further reads take their locks too.
  bool Accepts(ReadQuery* query);
  runtime::Task<absl::StatusOr<ReadResult>> Read(ReadQuery query);

  bool has_reads() const { return state_.reads.Count(Ground::kNone) > 0; }
  // Whether a read has returned a row ahead of a lock that is not optional (TX-DRAW).
  bool owes_locks() const { return draws_at_lock_ && has_reads(); }
  // Whether the caller has drawn a value since then.
  bool HasDrawn() const { return owes_locks() && draws_at_lock_ != draws_->load(); }

  // Whether all its keys lie in the group.
  bool IsWithin(storage::GroupId group) const;
  void BeforeCommit(CommitCall* call) const;
  // Makes later transactions lock the keys that this one has read ahead.
  void AfterAbort() const;

 private:
  // `fetches` is false if the values are at hand.
  bool SavesATrip(const std::vector<Key>& keys, bool fetches) const;
  bool HasNearReplica(const ShardLocation& shard) const;
  runtime::Task<absl::Status> GetIn(std::vector<size_t> positions, const ReadQuery* query,
                                    Values* values);
  void Record(Key key, const ReadQuery& query, runtime::Timestamp at);

  AttemptState& state_;
  const bool on_;
  bool active_ = false;
  const std::atomic<uint64_t>* draws_ = nullptr;  // From Speculation::draws.
  std::optional<uint64_t> draws_at_lock_;         // Its value when owes_locks() became true.
};

}  // namespace txn

#endif  // TXN_GATEWAY_SHORTCUTS_READ_AHEAD_H_
