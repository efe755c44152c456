// FastTransaction: a ReadWrite with its shortcuts in front of it.
//
// Each shortcut is a class with its own state and switch (../shortcuts.h), and knows no other. This
// class only decides the order in which they see a read or a commit.
//
// Concurrency: one loop, and one call at a time.
#ifndef TXN_GATEWAY_SHORTCUTS_FAST_TRANSACTION_H_
#define TXN_GATEWAY_SHORTCUTS_FAST_TRANSACTION_H_

#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "txn/gateway/read_write/read_write.h"
#include "txn/gateway/shortcuts/deferred_locks.h"
#include "txn/gateway/shortcuts/follow_commits.h"
#include "txn/gateway/shortcuts/foreseen_locks.h"
#include "txn/gateway/shortcuts/gate.h"
#include "txn/gateway/shortcuts/kept_rows.h"
#include "txn/gateway/shortcuts/parallel_scans.h"
#include "txn/gateway/shortcuts/promised_reads.h"
#include "txn/gateway/shortcuts/read_ahead.h"
#include "txn/gateway/shortcuts/read_checker.h"

namespace txn {

class FastTransaction : public ReadWrite {
 public:
  FastTransaction(GatewayCore* core, TransactionId id, TransactionOptions* options,
                  absl::Status refused);

  runtime::Task<absl::StatusOr<ReadResult>> Read(ReadQuery query) override;
  runtime::Task<absl::Status> HoldLocksThrough(runtime::Timestamp snapshot) override;
  void Foresee(std::vector<Lock> locks) final;
  void Speculate(Speculation speculation) override { gate_.Speculate(speculation); }
  void StopDeferring() final { deferred_.Stop(); }
  bool IsDue(Effect effect) const final { return gate_.IsDue(effect); }
  runtime::Task<absl::Status> ConfirmReads() override { return gate_.Confirm(); }

  absl::Status PutAll(const SortedRows& rows) override;
  void PromiseLocks() override;
  bool StartOver() final;
  runtime::Task<absl::Status> LockWrites() override;
  runtime::Task<absl::StatusOr<runtime::Timestamp>> Commit() override;
  runtime::Task<bool> Reopen() final;
  void KeepAlive(MonotonicTime since) final;

 protected:
  absl::Status Set(Key&& key, WriteBuffer::Value&& value, ColumnMask columns) override;

 private:
  void BeforeLookup(Lookup* lookup) final;
  void BeforePart(const Lookup& lookup, LookupPart* part, LockedRead* read) final;
  void AfterPart(const Lookup& lookup, const LookupPart& part, const LockedRead& read,
                 const LockedRows& reply) final;
  bool TryAnswer(LockedRead* read, LockedRows* reply) final;
  std::optional<runtime::Task<bool>> AwaitAnswer(LockedRead* read, LockedRows* reply) final;
  void AfterGrant(const LockedRead& read, const LockedRows& reply, bool at_once) final;
  bool AwaitsCheck() const final;
  runtime::Task<absl::Status> ExtendAfterRead() final;
  runtime::Task<absl::Status> ExtendTo(runtime::Timestamp t, MonotonicTime deadline) final;
  runtime::Task<absl::Status> LockForCommit(const CommitPlan* plan, bool in_one_request,
                                            MonotonicTime deadline) final;
  runtime::Task<absl::Status> ExtendForCommit(PendingCommit* commit) final;
  void BeforeCommit(CommitCall* call) final;
  void AfterAbort() final { ahead_.AfterAbort(); }

  runtime::Task<absl::StatusOr<ReadResult>> ReadAfterWriters(ReadQuery query);
  // Takes the deferred locks before those of the query (TX-LAST-LOCK).
  runtime::Task<absl::StatusOr<ReadResult>> ReadLast(ReadQuery query);
  runtime::Task<absl::Status> ExtendUnlocked();
  // Locks and checks the reads of `duties`, in the same round trip as `writes`.
  runtime::Task<absl::Status> LockWithWrites(std::vector<Duty> duties, std::vector<Lock> writes,
                                             MonotonicTime deadline);

  ReadChecker checker_{&state_, &locker_};
  ForeseenLocks foreseen_;
  KeptRows kept_;
  ParallelScans parallel_;
  PromisedReads promised_;
  DeferredLocks deferred_;
  ReadAhead ahead_;
  FollowCommits following_;
  Gate gate_{{state_, locking_reads_, checker_, ahead_, following_, deferred_}};
};

}  // namespace txn

#endif  // TXN_GATEWAY_SHORTCUTS_FAST_TRANSACTION_H_
