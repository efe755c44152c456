// Stager: a leader's work for large transactions (TX-STAGE). It logs their parts, installs the
// parts of a commit, and drops those of a transaction that aborted or was abandoned.
//
// Place:       part of each replica's Shard. All progress is in the log, so a new leader resumes.
// Pace:        it refuses parts while those that it has proposed would fill half of the log's
//              window. Small commits thus pass between its entries.
// Splits:      staged keys cannot leave the shard. So a split holds back the transactions that have
//              none of its keys staged yet, for a few seconds, while the others end.
// Concurrency: one loop.

#ifndef TXN_LEADER_STAGER_H_
#define TXN_LEADER_STAGER_H_

#include <cstddef>
#include <map>
#include <optional>
#include <set>

#include "txn/leader/participant.h"

namespace txn {

class Stager {
 public:
  // The arguments must outlive this object. Its tasks run in `scope`.
  Stager(const ShardContext* context, Participant* participant, runtime::TaskScope* scope)
      : context_(*context), participant_(*participant), scope_(*scope) {}

  // While it exists, a split wants the keys from `from` on. The stager must outlive it.
  class Hold {
   public:
    Hold(Stager* stager, Key from);
    Hold(const Hold&) = delete;
    Hold& operator=(const Hold&) = delete;
    ~Hold() { stager_.wanted_.erase(from_); }

    // Waits until none of the keys is staged. Returns UNAVAILABLE if that takes too long.
    runtime::Task<absl::Status> AwaitUnstaged(GroupPtr group);

   private:
    Stager& stager_;
    const std::multiset<Key>::iterator from_;
  };

  runtime::Task<absl::StatusOr<isochron::txn::StageReply>> Stage(
      GroupPtr group, isochron::txn::StageRequest request);
  runtime::Task<absl::StatusOr<isochron::txn::AwaitInstallReply>> AwaitInstall(
      GroupPtr group, isochron::txn::AwaitInstallRequest request);
  // Starts to install or drop the parts that are ready for it.
  void RunPeriodicWork(const GroupPtr& group);
  // Call when the lead is lost.
  void End() { idle_since_ = idle_since_.value_or(runtime::Now()); }

 private:
  // Whether a split of the keys from `from` on would wait for a transaction that will not end soon.
  bool WouldWaitInVain(const GroupPtr& group, const Key& from) const;
  // Whether a split holds back a part of `id` whose keys lie below `end`.
  bool HoldsBack(const GroupPtr& group, const TransactionId& id, const Key& end) const;
  // Waits while HoldsBack(). Refuses the part before the gateway would send it a second time.
  runtime::Task<absl::Status> YieldToSplit(GroupPtr group, TransactionId id, Key end);
  // Logs Unstage commands until the transaction has no parts, or a proposal fails.
  runtime::Task<void> Drain(GroupPtr group, TransactionId id, bool committed);
  runtime::Task<absl::Status> LogUnstages(GroupPtr group, TransactionId id, bool committed);

  const ShardContext& context_;
  Participant& participant_;
  runtime::TaskScope& scope_;
  // When each transaction with parts was last known to be alive.
  std::map<TransactionId, MonotonicTime> seen_open_;
  // When the lead was lost. Only time as the leader counts against parts, but all terms add up, or
  // frequent hand-overs would keep them for ever.
  std::optional<MonotonicTime> idle_since_;
  std::set<TransactionId> draining_;
  // The end of the keys of each part whose proposal has not returned, and the size of those parts.
  std::multiset<Key> proposed_parts_;
  size_t proposed_bytes_ = 0;
  // The first key of each Hold. All holds end at `holds_until_`, and cannot begin again before
  // `holds_again_at_`.
  std::multiset<Key> wanted_;
  MonotonicTime holds_until_ = MonotonicTime::Min();
  MonotonicTime holds_again_at_ = MonotonicTime::Min();
  // The transactions for which a whole hold has waited in vain. No further hold waits for them.
  std::set<TransactionId> outlasted_;
};

// Returns UNAVAILABLE if the shard has staged keys from `from` on.
absl::Status CheckNotStaged(const GroupPtr& group, const Key& from);

}  // namespace txn

#endif  // TXN_LEADER_STAGER_H_
