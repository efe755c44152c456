// Transaction: a session's interface to one attempt of a read-write transaction (TX-LOCKS, TX-2PC).
//
//   std::unique_ptr<Transaction> transaction = gateway.Begin();
//   CO_ASSIGN_OR_RETURN(Values values, co_await transaction->Get({"a"}, LockMode::kExclusive));
//   CO_RETURN_IF_ERROR(transaction->Put("a", "1"));
//   CO_ASSIGN_OR_RETURN(Timestamp s, co_await transaction->Commit());
//
// Reads:       all go through Read(). They see the newest rows and this transaction's own writes,
//              and enter its read set (TX-READ-SET). Most lock their keys at the leaders.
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

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "runtime/tasks/done.h"
#include "runtime/tasks/task.h"
#include "storage/ids.h"
#include "txn/calls/row_program.h"
#include "txn/gateway/read_point.h"
#include "txn/kernel/lock.h"
#include "txn/kernel/rows.h"
#include "txn/kernel/transaction_id.h"

namespace txn {

class ReadOnly;     // Defined in read_only.h.
struct ReadBound;   // Defined in read_only.h.
class SortedRows;   // Defined in sorted_rows.h.
class Timeline;     // Defined in timeline.h.
class WriteBuffer;  // Defined in write_buffer.h.

// What a read does if another transaction holds or waits for a conflicting lock.
enum class AtConflict : uint8_t {
  kWait,  // Under wound-wait, it wounds a younger holder instead.
  // Waits, and wounds nobody. It is for keys that many transactions need at their commit, so call
  // LockWrites() first. From then on the transaction aborts, rather than wait long for a lock of
  // another kind (TX-LAST-LOCK).
  kWaitLast,
  // Leaves the key out, and waits only for commits in progress. Such a read returns no values.
  kSkip,
};

// A read with this mode takes no lock and is not recorded, and its errors do not end the
// transaction. Its result may be out of date at once, so it only serves to choose the keys to lock.
inline constexpr std::optional<LockMode> kNoLock = std::nullopt;

// The values that some keys had at a timestamp.
struct EarlierValues {
  Values values;
  runtime::Timestamp at;
};

// A read of either single keys or ranges.
struct ReadQuery {
  // Whether it locks single keys, waits for them in the usual way, and wants their values.
  bool is_plain_get() const {
    return !keys.empty() && lock && at_conflict == AtConflict::kWait && !changed_since;
  }

  std::vector<Key> keys = {};
  // Each gives one page, and locks all keys from its start up to the page's `rest`, including gaps.
  std::vector<ScanQuery> scans = {};
  // Use kShared to read, and kUpdate or kExclusive for keys that will be written.
  std::optional<LockMode> lock = LockMode::kShared;
  // Lets a near replica serve the read without the lock, where the transaction and the table allow
  // that (TX-PROMISED-READS, TX-DEFER). This is as safe as a shared lock, but it holds up no
  // writer: if a key changes before the commit, the transaction may abort.
  bool lock_is_optional = false;

  // --- For keys ---

  // Narrows a shared lock to the columns that the caller uses, or an exclusive one to those that it
  // will change (TX-COLUMNS). Under a shared lock, the other columns may be out of date.
  ColumnMask columns = kAllColumns;
  // Under an exclusive lock: the caller shows nothing that follows from other columns than these,
  // and uses them only for an Update() of their own row. Its errors pass the
  // gate. They may then come from commits that are only proposed (TX-FOLLOW-BLOCK).
  ColumnMask shown = kAllColumns;
  AtConflict at_conflict = AtConflict::kWait;
  // In place of the values, looks for a key that another transaction has written above this
  // timestamp. Under an existence lock, only a deletion counts. It needs a cluster of level 2.
  std::optional<runtime::Timestamp> changed_since = {};
  // The caller locks the keys only in order to write them. If it has read them under locks at a
  // distant leader, the stronger locks may wait for the next request or the commit.
  bool may_lock_later = false;
  // While the transaction reads ahead, the read may return this without a request.
  std::optional<EarlierValues> earlier = {};

  // --- For scans ---

  // Asks to lock what each scan has in its first shard, and then to read a page of it, for all
  // scans at once (TX-LOCKED-SNAPSHOT). Two round trips pay only for large pages or several scans.
  bool at_once = false;
  // If set, the pages hold its output. With `at_once`, it runs at the shards where it can.
  RowProgramPtr program = nullptr;
};

struct ReadResult {
  Values values = {};                // One for each key.
  std::vector<ScanPage> pages = {};  // One for each scan.
  std::vector<bool> locked = {};     // With kSkip: whether each key was locked.
  std::optional<Key> changed = {};   // With `changed_since`: such a key, if there is one.
  bool lock_was_spared = false;      // With `lock_is_optional`: a near replica has served the keys.
};

// The rows that reads may return although they are not certain yet.
struct Speculation {
  // Single keys may come from this node's replica, and be out of date (TX-READ-AHEAD).
  bool reads_ahead = false;
  // Keys under an exclusive lock may come from commits that are only proposed (TX-FOLLOW).
  bool follows_writers = false;
  // If not null, the caller may draw ids or read its clock, and counts that here (TX-DRAW). The
  // transaction then aborts if the count changes while a check is due, and follows a commit of
  // another node only once its timestamp has passed. The counter serves all further reads.
  const std::atomic<uint64_t>* draws = nullptr;
};

// What may follow from a transaction's reads, and cannot be taken back if they prove wrong. Each
// must pass the gate first (TX-GATE).
enum class Effect : uint8_t {
  kRow,           // A row or a count goes to the client.
  kError,         // The client or a handler gets an error of the statement.
  kInterruption,  // The client gets a timeout or a cancel, whose context may quote a row.
  kNotice,        // The client gets the notices of a statement that has failed.
  kDrawnValue,    // A value is drawn from a sequence (TX-DRAW).
  kLastingCall,   // A function acts outside the transaction.
  kLongWork,      // A sleep or a loop begins, which a wrong row could make endless.
  kOtherRead,     // An inner statement or a snapshot may show the transaction's own writes.
};

// Describes a reader that has given way: its snapshot, and why it lost its locks (TX-GIVE-WAY).
struct GivenWay {
  runtime::Timestamp snapshot;
  absl::Status cause;  // What has ended its locks.
  bool was_idle = false;
};

// What a reader relies on without a lock, such as the definitions of its tables (TX-GIVE-WAY).
class Premise {
 public:
  virtual ~Premise() = default;
  // Returns ABORTED if the premise is false at timestamp `t`, as after a change of a used table.
  virtual runtime::Task<absl::Status> CheckAt(runtime::Timestamp t) = 0;
};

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
  // Null unless TransactionOptions::keeps_timeline is set.
  virtual const Timeline* timeline() const = 0;

  // --- Reads ---

  virtual runtime::Task<absl::StatusOr<ReadResult>> Read(ReadQuery query) = 0;
  // Shorthands for Read().
  runtime::Task<absl::StatusOr<Values>> Get(std::vector<Key> keys, std::optional<LockMode> lock,
                                            AtConflict at_conflict = AtConflict::kWait);
  runtime::Task<absl::StatusOr<ScanPage>> Scan(ScanQuery query, std::optional<LockMode> lock);
  // No version that the reads so far have returned is newer than this, unless it was read ahead.
  virtual runtime::Timestamp newest_read() const = 0;

  // Makes a patient transaction end with `error` when a request has waited for `limit`. It serves
  // calls that do long work besides waiting, such as Flush().
  virtual void LimitLockWaits(runtime::Duration limit, absl::Status error) = 0;

  // Returns a reader of one snapshot, with this transaction's writes laid over it. It takes no
  // locks, its errors do not end the transaction, and it must not outlive the transaction.
  virtual std::unique_ptr<ReadOnly> Snapshot(const ReadBound& bound) = 0;
  // Returns once no other transaction can write a locked key at or below `snapshot`, which is at
  // most Now().latest. The transaction's own writes then fit that snapshot (TX-TRUE-READS). That
  // stays true after a rollback or an abort, but not after a commit request.
  virtual runtime::Task<absl::Status> HoldLocksThrough(runtime::Timestamp snapshot) = 0;

  // --- Writes ---

  // A write fails with RESOURCE_EXHAUSTED if the value is too large or the disk is full.
  absl::Status Put(Key key, std::string value) {
    return Update(std::move(key), std::move(value), kAllColumns);
  }
  // Like Put(), for a value that differs only in `columns` from the row that was read for it.
  virtual absl::Status Update(Key key, std::string value, ColumnMask columns) = 0;
  virtual absl::Status Delete(Key key) = 0;
  // Like Put() for each row. It is much faster in a transaction that outgrows its buffer.
  virtual absl::Status PutAll(const SortedRows& rows) = 0;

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

  // --- Locks on which a client relies ---

  // From now on, the loss of a lock aborts the transaction. It takes none again (TX-RECLAIM), and
  // defers none.
  virtual void PromiseLocks() = 0;
  // Drops all writes, savepoints and limits, and keeps the locks for a new attempt of the caller.
  // Returns false, and does nothing, if the transaction has ended, has large writes or a last lock.
  virtual bool StartOver() = 0;

  // --- The end ---

  // Does the part of a commit that can take long, so call it before CommitBy(). It sends a large
  // transaction's writes to the shards. Afterwards, only one more buffer of writes is accepted, and
  // RollBackTo() may end the transaction. Commit() calls it if necessary.
  virtual runtime::Task<absl::Status> Flush() = 0;
  // Like Flush(), but also takes the locks that a commit of the writes so far is known to need.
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
  virtual runtime::Task<void> Rollback() = 0;

  // --- Hints for the shortcuts, which the plain transaction ignores ---

  // Announces locks on single keys that will be needed soon. The next read of keys takes them too,
  // so that LockExistence() and the commit need no round trip for them.
  virtual void Foresee(std::vector<Lock> /*locks*/) {}  // NOLINT(*-unnecessary-value-param)
  // From now on each Effect of the caller passes the gate, or follows a successful Commit().
  virtual void Speculate(Speculation /*speculation*/) {}
  // Makes all further reads lock at once. The next one also takes the deferred locks (TX-DEFER).
  virtual void StopDeferring() {}

  // --- The gate (TX-GATE) ---

  // Whether the effect must wait for ConfirmReads().
  virtual bool IsDue(Effect /*effect*/) const { return false; }
  // Ends the speculation, and takes the deferred locks. Returns ABORTED unless the rows that were
  // read are committed and still the newest.
  virtual runtime::Task<absl::Status> ConfirmReads() { return runtime::Done(); }

  // --- With TransactionOptions::gives_way (TX-GIVE-WAY) ---

  // Whether it has read, and has done nothing else.
  virtual bool may_give_way() const { return false; }
  // Nullopt while it has its locks. Afterwards all reads see the snapshot, whatever timestamp
  // HoldLocksThrough() is given, and Commit() returns the snapshot's timestamp.
  virtual std::optional<GivenWay> given_way() const { return std::nullopt; }
  // A reader gives way rather than move its snapshot to a time at which the premise fails.
  // The premise must outlive the reads that follow.
  virtual void RelyOn(Premise* /*premise*/) {}
  // Gives up the locks now, if it has only read. Returns whether it has given way.
  virtual bool GiveWay(const absl::Status& /*cause*/) { return false; }
  // The caller is idle from now on. After this long, the transaction gives way if a request waits
  // for it, unless it has update locks. Nullopt says that the caller is at work again.
  virtual void YieldAfter(std::optional<runtime::Duration> /*idle*/) {}
  // The caller is going to write, or relies on its locks. From now on their loss aborts the
  // transaction. Returns ABORTED if it has given way already.
  virtual absl::Status KeepLocks() { return absl::OkStatus(); }

 protected:
  Transaction() = default;
};

// Returns which keys exist, and keeps the answer true. Others may still update an existing row.
runtime::Task<absl::StatusOr<std::vector<bool>>> LockExistence(Transaction* transaction,
                                                               std::vector<Key> keys,
                                                               bool lock_is_optional = false);

}  // namespace txn

#endif  // TXN_GATEWAY_TRANSACTION_H_
