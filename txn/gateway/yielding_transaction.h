// YieldingTransaction: a transaction that goes on as a snapshot if it loses its locks before it has
// written (TX-GIVE-WAY).
//
// Snapshot:    after each read, the read set notes a timestamp at which all reads so far are true.
//              No loss of a lock can change that, so the reads need no other ground. The
//              caller's Premise holds there too.
// Giving way:  when the locking attempt behind this class ends, for whatever reason, further reads
//              see that snapshot, and Commit() returns its timestamp.
// Writes:      a write, a stronger lock or KeepLocks() drops the snapshot. If the transaction has
//              given way by then, it fails with the error that has ended its locks.
// Concurrency: one loop, and one call at a time.
#ifndef TXN_GATEWAY_YIELDING_TRANSACTION_H_
#define TXN_GATEWAY_YIELDING_TRANSACTION_H_

#include <optional>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/task.h"
#include "txn/gateway/shortcuts/fast_transaction.h"
#include "txn/gateway/snapshots/open_snapshots.h"

namespace txn {

class YieldingTransaction final : public FastTransaction, private runtime::Timer {
 public:
  using FastTransaction::FastTransaction;

  bool may_give_way() const override { return state_.reads.snapshot().has_value(); }
  std::optional<GivenWay> given_way() const override;
  void RelyOn(Premise* premise) override { premise_ = premise; }
  bool GiveWay(const absl::Status& cause) override;
  void YieldAfter(std::optional<runtime::Duration> idle) override;
  absl::Status KeepLocks() override;

  bool lost() const override { return !has_given_way() && FastTransaction::lost(); }
  runtime::Task<absl::StatusOr<ReadResult>> Read(ReadQuery query) override;
  runtime::Timestamp newest_read() const override;
  runtime::Task<absl::Status> HoldLocksThrough(runtime::Timestamp snapshot) override;
  runtime::Task<absl::Status> ConfirmReads() override;
  runtime::Task<absl::Status> Flush() override;
  runtime::Task<absl::Status> LockWrites() override;
  runtime::Task<absl::StatusOr<runtime::Timestamp>> Commit() override;

  void Speculate(Speculation speculation) override;
  absl::Status PutAll(const SortedRows& rows) override;
  void PromiseLocks() override;

 private:
  absl::Status Set(Key&& key, WriteBuffer::Value&& value, ColumnMask columns) override;
  void KeptAlive(storage::GroupId group,
                 const absl::StatusOr<isochron::txn::KeepAliveReply>& reply) override;
  // Asks the leaders whether a writer waits.
  void Fire() override;

  bool has_given_way() const { return state_.ended() && may_give_way(); }
  // Moves the snapshot up to the newest version that was read, or ends the locking attempt if the
  // premise fails there.
  runtime::Task<absl::Status> AdvanceSnapshot();
  runtime::Task<absl::StatusOr<ReadResult>> ReadOrGiveWay(ReadQuery query);
  runtime::Task<absl::StatusOr<ReadResult>> ReadSnapshot(ReadQuery query);
  // Runs a call that extends the read set. It succeeds if the transaction gives way instead.
  runtime::Task<absl::Status> ExtendOrGiveWay(runtime::Task<absl::Status> call);
  runtime::Task<absl::StatusOr<runtime::Timestamp>> CommitAtSnapshot();

  Premise* premise_ = nullptr;
  bool only_reads_ = true;
  bool has_update_locks_ = false;
  bool was_idle_ = false;                             // It has given way while it was idle.
  runtime::Duration idle_max_{};                      // From YieldAfter().
  MonotonicTime yields_from_ = MonotonicTime::Max();  // The end of that time.
  OpenSnapshots::Entry history_;                      // Holds the snapshot's versions (TX-HOLD).
};

}  // namespace txn

#endif  // TXN_GATEWAY_YIELDING_TRANSACTION_H_
