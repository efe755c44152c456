// FollowCommits: lets a transaction read the rows of commits that are only proposed, so that a hot
// row does not wait for each round of replication (TX-FOLLOW).
//
// A statement that speculates may read any such row, because the Gate holds back all that it does.
// A block may read one if it shows none of the columns in doubt (TX-FOLLOW-BLOCK).
//
// Owner:       a FastTransaction, on its loop.
#ifndef TXN_GATEWAY_SHORTCUTS_FOLLOW_COMMITS_H_
#define TXN_GATEWAY_SHORTCUTS_FOLLOW_COMMITS_H_

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "txn/gateway/read_write/attempt_state.h"
#include "txn/gateway/read_write/locker.h"
#include "txn/gateway/read_write/locking_reads.h"
#include "txn/gateway/shortcuts/followed_rows.h"

namespace txn {

class FollowCommits {
 public:
  FollowCommits(AttemptState* state, Locker* locker, bool on)
      : state_(*state), locker_(*locker), on_(on) {}

  void Speculate(const Speculation& speculation);
  // The rows that a block has read from such commits. There are none after Speculate().
  FollowedRows& rows() { return rows_; }
  const FollowedRows& rows() const { return rows_; }
  // Whether the rows of a read may never be stored.
  bool may_be_proposed() const { return speculates_ || !rows_.empty(); }

  void NameRowsIn(LockedRead* read) const {
    if (!rows_.empty()) read->following.keys = rows_.Keys();
  }
  void BeforePart(const Lookup& lookup, LockedRead* read) const;
  void AfterPart(const Lookup& lookup, const LookupPart& part, const LockedRows& reply);
  void AfterGrant(const LockedRead& read, const LockedRows& reply);

  // Waits for the commits that it follows, and stops speculating. An error is for the session.
  runtime::Task<absl::Status> AwaitWriters();
  // Whether the plan's one entry can name all those commits, so that it need not wait for them.
  bool CanBeNamedBy(const CommitPlan& plan) const;
  void BeforeCommit(CommitCall* call) const;

 private:
  runtime::Task<absl::Status> AwaitWriter(Duty duty);

  AttemptState& state_;
  Locker& locker_;
  const bool on_;
  bool speculates_ = false;
  bool may_draw_ = false;
  FollowedRows rows_;
};

}  // namespace txn

#endif  // TXN_GATEWAY_SHORTCUTS_FOLLOW_COMMITS_H_
