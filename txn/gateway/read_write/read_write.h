// ReadWrite: the read-write transaction of the Spanner paper, at its gateway. It locks what it
// reads, buffers what it writes, and commits in two phases (TX-LOCKS, TX-2PC).
//
// Parts:       AttemptState   its id, its read set and its write buffer
//              LockingReads   lock the key, read the row
//              Committer      the five steps of a commit
//              Locker         the requests for locks, which those two share
// Shortcuts:   it takes none, and ignores the hints for them. They stand in front of it, in
//              ../shortcuts/.
// Concurrency: one loop, and one call at a time. Keep-alives run beside the calls.
#ifndef TXN_GATEWAY_READ_WRITE_READ_WRITE_H_
#define TXN_GATEWAY_READ_WRITE_READ_WRITE_H_

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "txn/gateway/read_write/attempt_state.h"
#include "txn/gateway/read_write/committer.h"
#include "txn/gateway/read_write/hooks.h"
#include "txn/gateway/read_write/locker.h"
#include "txn/gateway/read_write/locking_reads.h"
#include "txn/gateway/transaction.h"

namespace txn {

class ReadWrite : public Transaction, protected Hooks {
 public:
  // If `refused` is an error, every call returns it.
  ReadWrite(GatewayCore* core, TransactionId id, TransactionOptions* options, absl::Status refused);
  ~ReadWrite() override;

  const TransactionId& id() const final { return state_.id; }
  const Age& age() const final { return state_.age; }
  bool lost() const override;
  std::optional<storage::GroupId> coordinator() const final { return committer_.coordinator(); }
  const Timeline* timeline() const final { return state_.times.timeline(); }

  runtime::Task<absl::StatusOr<ReadResult>> Read(ReadQuery query) override;
  runtime::Timestamp newest_read() const override { return state_.reads.newest(); }
  void LimitLockWaits(runtime::Duration limit, absl::Status error) final;
  std::unique_ptr<ReadOnly> Snapshot(const ReadBound& bound) final;
  runtime::Task<absl::Status> HoldLocksThrough(runtime::Timestamp snapshot) override;

  absl::Status Update(Key key, std::string value, ColumnMask columns) final;
  absl::Status Delete(Key key) final;
  absl::Status PutAll(const SortedRows& rows) override;
  Savepoint Save() final { return state_.writes.buffer().Save(); }
  void RollBackTo(Savepoint savepoint) final;
  const WriteBuffer& writes() const final { return state_.writes.buffer(); }
  ReadPoint TakeReadPoint() final { return state_.writes.buffer().TakeReadPoint(); }
  void ReadAt(const ReadPoint& point) final { state_.writes.buffer().ReadAt(point); }

  void PromiseLocks() override { state_.locks_promised = true; }
  bool StartOver() override;

  runtime::Task<absl::Status> Flush() override { return committer_.Flush(); }
  runtime::Task<absl::Status> LockWrites() override { return committer_.LockWrites(); }
  void CommitBy(runtime::Timestamp latest) final { committer_.CommitBy(latest); }
  runtime::Task<absl::StatusOr<runtime::Timestamp>> Commit() override {
    return committer_.Commit();
  }
  runtime::Task<bool> Reopen() override;
  runtime::Task<void> Rollback() final;

  // --- For the gateway, an Enclosure and the simulator's invariants ---

  const LockLedger& ledger() const { return state_.ledger; }
  const ReadSet& reads() const { return state_.reads; }
  bool has_last_lock() const { return locker_.waits().has_last_lock(); }
  Outer AsOuter() const { return locker_.waits().AsOuter(); }
  // It does nothing unless the transaction is open.
  void Abort(const absl::Status& why);
  virtual void KeepAlive(MonotonicTime since) { locker_.keeper().KeepAlive(since); }
  virtual void KeptAlive(storage::GroupId group,
                         const absl::StatusOr<isochron::txn::KeepAliveReply>& reply) {
    locker_.keeper().KeptAlive(group, reply.status());
  }

 protected:
  // Every write of a single key ends here.
  virtual absl::Status Set(Key&& key, WriteBuffer::Value&& value, ColumnMask columns);
  absl::Status PutEach(const SortedRows& rows);
  // Serves the query from snapshots, and records nothing.
  runtime::Task<absl::StatusOr<ReadResult>> ReadUnlocked(ReadQuery query);
  // Whether nobody relies on its id, or on locks that were held without a break.
  bool MayChangeId() const { return !state_.fixed_coordinator && !state_.locks_promised; }

  AttemptState state_;
  Locker locker_;
  LockingReads locking_reads_{&state_, &locker_};
  Committer committer_{&state_, &locker_};
};

}  // namespace txn

#endif  // TXN_GATEWAY_READ_WRITE_READ_WRITE_H_
