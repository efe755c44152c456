// Transaction: a session's interface to one attempt of a read-write transaction (TX-LOCKS, TX-2PC).
//
//   std::unique_ptr<Transaction> transaction = gateway.Begin();
//   CO_ASSIGN_OR_RETURN(Values values, co_await transaction->Get({"a"}, LockMode::kExclusive));
//   CO_RETURN_IF_ERROR(transaction->Put("a", "1"));
//   CO_ASSIGN_OR_RETURN(Timestamp s, co_await transaction->Commit());
//
// Reads:       lock their keys or ranges at the leaders, including gaps. They see the newest rows
//              and this transaction's own writes.
// Writes:      are buffered until Commit(), which locks their keys. A large transaction buffers
//              them in temporary files (TX-STAGE).
// Isolation:   committed transactions are strictly serializable (TX-EXTERNAL). All locking reads
//              come from one state that existed, even if there is no commit (TX-TRUE-READS).
// End:         call Commit() or Rollback(); otherwise the destructor releases the locks in the
//              background. Any error but a rejected argument ends the transaction
//              (session_errors.h). After ABORTED, retry with a new attempt of the same Age.
// Keep-alives: the gateway keeps the locks from expiring while the transaction is open (TX-ALIVE).
// Concurrency: the gateway's loop, and one call at a time.
#ifndef TXN_GATEWAY_TRANSACTION_H_
#define TXN_GATEWAY_TRANSACTION_H_

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/task.h"
#include "runtime/time.h"
#include "storage/ids.h"
#include "txn/calls/row_program.h"
#include "txn/gateway/read_point.h"
#include "txn/kernel/lock.h"
#include "txn/kernel/rows.h"
#include "txn/kernel/transaction_id.h"

namespace txn {

class ReadOnly;     // Defined in read_only.h.
struct ReadBound;   // Defined in read_only.h.
class Timeline;     // Defined in timeline.h.
class WriteBuffer;  // Defined in write_buffer.h.

class Transaction {
 public:
  Transaction(const Transaction&) = delete;
  Transaction& operator=(const Transaction&) = delete;
  virtual ~Transaction() = default;

  virtual const TransactionId& id() const = 0;
  virtual const Age& age() const = 0;
  // Whether the attempt ended with ABORTED or UNAVAILABLE. The next attempt may then reuse its age,
  // so that the transaction eventually wins.
  virtual bool lost() const = 0;
  // The group that records the outcome. Nullopt before Commit(), or if nothing was written.
  virtual std::optional<storage::GroupId> coordinator() const = 0;

  // Lets lock waits last until they are cancelled, instead of at most `call_max`. Commit() then
  // ignores cancellation while its outcome is open. `owner` describes the user and the present
  // statement, for the error that names a deadlock.
  virtual void WaitPatiently(std::function<std::string()> owner) = 0;
  // After WaitPatiently(), makes a request that has waited for `limit` end the transaction with
  // `error`. It serves calls that do long work besides waiting, such as Flush().
  virtual void LimitLockWaits(runtime::Duration limit, absl::Status error) = 0;

  // Locks the keys and returns their values. Use kShared to read, and kUpdate or kExclusive for
  // keys that will be written.
  virtual runtime::Task<absl::StatusOr<Values>> Get(std::vector<Key> keys, LockMode mode) = 0;
  // Returns one page of a range. Locks all keys from the scan's start up to `rest`, including gaps.
  virtual runtime::Task<absl::StatusOr<ScanPage>> Scan(ScanQuery query, LockMode mode) = 0;
  // Like Scan() for all queries at once, but a page covers at most one shard. Unless `program` is
  // null, the pages hold its output; it runs at the shards where the transaction has not written.
  // This takes two round trips, so it pays only for large pages or several queries.
  virtual runtime::Task<absl::StatusOr<std::vector<ScanPage>>> ScanWith(
      std::vector<ScanQuery> queries, LockMode mode, RowProgramPtr program) = 0;

  // Returns which keys exist, and keeps the answer true. Others may still update an existing row.
  virtual runtime::Task<absl::StatusOr<std::vector<bool>>> LockExistence(std::vector<Key> keys) = 0;
  // Locks those keys that no open transaction holds or waits for, and returns which it got. It
  // wounds no transaction, and waits only for commits in progress.
  virtual runtime::Task<absl::StatusOr<std::vector<bool>>> TryLock(std::vector<Key> keys,
                                                                   LockMode mode) = 0;
  // Like Get(), but wounds nobody even under wound-wait. To avoid a deadlock, every transaction
  // must lock these keys last, after LockWrites().
  virtual runtime::Task<absl::StatusOr<Values>> GetLast(std::vector<Key> keys, LockMode mode) = 0;

  // Locks single keys, and returns one that another transaction has written above `since`, if any.
  // Under an existence lock, only a deletion counts. It needs a cluster of level 2.
  virtual runtime::Task<absl::StatusOr<std::optional<Key>>> LockUnchanged(
      std::vector<Lock> locks, runtime::Timestamp since) = 0;

  // Returns a reader of one snapshot, with this transaction's writes laid over it. It takes no
  // locks, its errors do not end the transaction, and it must not outlive the transaction.
  virtual std::unique_ptr<ReadOnly> Snapshot(const ReadBound& bound) = 0;
  // Returns once no other transaction can write a locked key at or below `snapshot`, which is at
  // most Now().latest. The own writes then fit that snapshot (TX-TRUE-READS).
  virtual runtime::Task<absl::Status> HoldLocksThrough(runtime::Timestamp snapshot) = 0;
  // These read the newest committed rows and this transaction's writes without locks. The result
  // may be out of date at once, so it only serves to choose the keys to lock.
  virtual runtime::Task<absl::StatusOr<Values>> Peek(std::vector<Key> keys) = 0;
  virtual runtime::Task<absl::StatusOr<ScanPage>> PeekScan(ScanQuery query) = 0;

  // After TrustPromises(), IsPromised() tells the keys that the two methods below read at a near
  // replica (TX-PROMISED-READS). These are as safe as reads under shared locks. But they hold up no
  // writer: if one of the keys changes before the commit, the transaction aborts.
  virtual void TrustPromises() = 0;
  virtual bool IsPromised(const Key& key) const = 0;
  virtual runtime::Task<absl::StatusOr<Values>> GetPromised(std::vector<Key> keys) = 0;
  virtual runtime::Task<absl::StatusOr<ScanPage>> ScanPromised(ScanQuery query) = 0;

  // Announces locks on single keys that will be needed soon. The next Get() takes them too, so that
  // LockExistence() and the commit need no round trip for them.
  virtual void Foresee(std::vector<Lock> locks) = 0;

  // A write fails with RESOURCE_EXHAUSTED if the value is too large or the disk is full.
  virtual absl::Status Put(Key key, std::string value) = 0;
  virtual absl::Status Delete(Key key) = 0;

  // Rolling back to a savepoint undoes writes but keeps locks.
  using Savepoint = size_t;
  virtual Savepoint Save() = 0;
  // Undoes the writes since `savepoint`, which stays valid. Later savepoints are discarded.
  virtual void RollBackTo(Savepoint savepoint) = 0;

  // For readers that must not see later writes, such as cursors. After ReadAt(), reads see only the
  // writes before the point. End that with a null point, before any call that is not a read.
  virtual ReadPoint TakeReadPoint() = 0;
  virtual void ReadAt(const ReadPoint& point) = 0;
  virtual const WriteBuffer& writes() const = 0;

  // Starts recording a latency breakdown. Until then, timeline() returns null.
  virtual void KeepTimeline() = 0;
  virtual const Timeline* timeline() const = 0;

  // Does the part of a commit that can take long, so call it before CommitBy(). It sends a large
  // transaction's writes to the shards. Afterwards, only one more buffer of writes is accepted, and
  // RollBackTo() may end the transaction. Commit() calls it if necessary.
  virtual runtime::Task<absl::Status> Flush() = 0;
  // Like Flush(), but also takes all the locks that the writes so far need.
  virtual runtime::Task<absl::Status> LockWrites() = 0;
  // Makes Commit() return ABORTED rather than commit above `latest`. Replaces any earlier limit.
  virtual void CommitBy(runtime::Timestamp latest) = 0;
  // Commits and returns the timestamp, which has certainly passed by then (TX-COMMIT-WAIT). A
  // transaction without writes is ordered after all versions that it read. After UNKNOWN, the
  // transaction may have committed or may still commit; ask Gateway::Conclude().
  virtual runtime::Task<absl::StatusOr<runtime::Timestamp>> Commit() = 0;
  // After a Commit() that aborted without a lock conflict, takes the locks again under a new id
  // (TX-REOPEN). Returns true if nothing that they cover has changed. The transaction is then open
  // with its writes, and has no commit deadline.
  virtual runtime::Task<bool> Reopen() = 0;
  // After either of these, a read may return rows that are out of date or never commit. The caller
  // must show nothing that follows from them, not even an error, until Commit() or ConfirmReads()
  // has succeeded. ReadAhead() lets Get() and LockExistence() read at this node's replica without
  // locks (TX-READ-AHEAD). FollowWriters() lets Get() with an exclusive lock return rows of commits
  // that are only proposed (TX-FOLLOW).
  virtual void ReadAhead() = 0;
  virtual void FollowWriters() = 0;
  // Ends both. Returns ABORTED unless the rows that were read are committed and still the newest.
  virtual runtime::Task<absl::Status> ConfirmReads() = 0;
  virtual runtime::Task<void> Rollback() = 0;

 protected:
  Transaction() = default;
};

}  // namespace txn

#endif  // TXN_GATEWAY_TRANSACTION_H_
