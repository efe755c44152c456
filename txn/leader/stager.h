// Stager: a leader's work for large transactions (TX-STAGE). It logs their parts, installs the
// parts of a commit, and drops those of a transaction that aborted or was abandoned.
//
// Place:       part of each replica's Shard. All progress is in the log, so a new leader resumes.
// Pace:        while the log's window is half full, it logs one part at a time. Small commits thus
//              pass between its entries, and cannot starve it.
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

  runtime::Task<absl::StatusOr<isochron::txn::StageReply>> Stage(
      GroupPtr group, isochron::txn::StageRequest request);
  runtime::Task<absl::StatusOr<isochron::txn::AwaitInstallReply>> AwaitInstall(
      GroupPtr group, isochron::txn::AwaitInstallRequest request);
  // Starts to install or drop the parts that are ready for it.
  void RunPeriodicWork(const GroupPtr& group);
  // Call when the lead is lost.
  void End() { idle_since_ = idle_since_.value_or(runtime::Now()); }

 private:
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
  // The number of parts whose proposal has not returned.
  size_t proposed_parts_ = 0;
};

}  // namespace txn

#endif  // TXN_LEADER_STAGER_H_
