// ReadWrite: a read-write transaction at its gateway (TX-LOCKS, TX-EPOCH, TX-2PC, TX-ONCE).
//
// States:      open -> committing -> ended. An error ends the transaction, and later calls return
//              the same error. Only Reopen() leads back. A patient transaction stays open if a read
//              is only cancelled (TX-WITHDRAW).
// Locks:       are taken at the groups' leaders. Each request repeats the group's ballot, so locks
//              lost in a change of leader are detected (TX-EPOCH).
// Reads:       enter the read set (read_write_reads.cc). Before the transaction relies on a
//              timestamp, it extends the set to it (read_write_extend.cc, TX-READ-SET).
// Commit:      Commit() in read_write_commit.cc has the steps of the Spanner paper.
// Moved keys:  a request for keys that have moved is retried at their new shard, after the
//              transaction has reclaimed its locks there (read_write_locks.cc).
// Large ones:  spill their writes, and stage them before the commit (read_write_stage.cc).
// Concurrency: one loop, and one call at a time. Keep-alives run concurrently with calls.
#ifndef TXN_GATEWAY_READ_WRITE_READ_WRITE_H_
#define TXN_GATEWAY_READ_WRITE_READ_WRITE_H_

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "txn/calls/call_parts.h"
#include "txn/gateway/gateway_core.h"
#include "txn/gateway/lock_ledger.h"
#include "txn/gateway/shortcuts/followed_rows.h"
#include "txn/gateway/shortcuts/foreseen_locks.h"
#include "txn/gateway/shortcuts/kept_rows.h"
#include "txn/gateway/timeline.h"
#include "txn/gateway/transaction.h"
#include "txn/gateway/writes/page_maker.h"
#include "txn/gateway/writes/part_sender.h"
#include "txn/gateway/writes/write_buffer.h"
#include "txn/gateway/writes/write_spiller.h"
#include "txn/kernel/read_set.h"
#include "txn/leader/locked_read.h"

namespace txn {

class ReadWrite final : public Transaction {
 public:
  // If `refused` is an error, every call returns it.
  ReadWrite(GatewayCore* core, TransactionId id, TransactionOptions options, absl::Status refused);
  ~ReadWrite() override;

  const TransactionId& id() const override { return id_; }
  const Age& age() const override { return age_; }
  bool lost() const override { return absl::IsAborted(end_) || absl::IsUnavailable(end_); }
  std::optional<storage::GroupId> coordinator() const override { return coordinator_; }
  const Timeline* timeline() const override { return timeline_ ? &*timeline_ : nullptr; }

  runtime::Task<absl::StatusOr<ReadResult>> Read(ReadQuery query) override;
  runtime::Timestamp newest_read() const override { return reads_.newest(); }
  void Foresee(std::vector<Lock> locks) override;
  void LimitLockWaits(runtime::Duration limit, absl::Status error) override;
  void Speculate(Speculation speculation) override;
  runtime::Task<absl::Status> ConfirmReads() override;
  bool follows() const override { return !followed_.empty(); }
  bool defers() const override { return run_ || reads_.Count(Ground::kDeferred) > 0; }
  bool owes_locks() const override { return draws_at_lock_ && reads_.Count(Ground::kNone) > 0; }
  void StopDeferring() override;
  std::unique_ptr<ReadOnly> Snapshot(const ReadBound& bound) override;
  runtime::Task<absl::Status> HoldLocksThrough(runtime::Timestamp snapshot) override;

  absl::Status Update(Key key, std::string value, ColumnMask columns) override;
  absl::Status Delete(Key key) override;
  absl::Status PutAll(const SortedRows& rows) override;
  Savepoint Save() override { return writes_.Save(); }
  void RollBackTo(Savepoint savepoint) override;
  const WriteBuffer& writes() const override { return writes_; }
  ReadPoint TakeReadPoint() override { return writes_.TakeReadPoint(); }
  void ReadAt(const ReadPoint& point) override { writes_.ReadAt(point); }

  void PromiseLocks() override;
  bool StartOver() override;

  runtime::Task<absl::Status> Flush() override;
  runtime::Task<absl::Status> LockWrites() override;
  void CommitBy(runtime::Timestamp latest) override { commit_by_ = latest; }
  runtime::Task<absl::StatusOr<runtime::Timestamp>> Commit() override;
  runtime::Task<bool> Reopen() override;
  runtime::Task<void> Rollback() override;

  const LockLedger& ledger() const { return ledger_; }
  const ReadSet& reads() const { return reads_; }
  // Whether it has asked for a last lock (TX-LAST-LOCK).
  bool has_last_lock() const { return has_last_lock_; }
  // These serve an Enclosure. Abort() does nothing unless the transaction is open.
  Outer AsOuter() const;
  void Abort(const absl::Status& why);
  // Sends keep-alives to the groups with no recent contact (TX-ALIVE).
  void KeepAlive(MonotonicTime now);
  void KeptAlive(storage::GroupId group, const absl::Status& kept);

 private:
  enum class State : uint8_t { kOpen, kCommitting, kEnded };
  using Groups = std::vector<storage::GroupId>;
  using OnConflict = isochron::txn::AccessRequest::OnConflict;
  using LocksByGroup = std::map<storage::GroupId, std::vector<Lock>>;
  // A locking read of single keys.
  struct Lookup {
    std::vector<Key> keys;
    LockMode mode;
    OnConflict on_conflict;
    bool may_lock_later = false;
    ColumnMask columns = kAllColumns;
    ColumnMask shown = kAllColumns;
    bool may_defer = false;
    Values values = {};
    absl::InlinedVector<bool, 16> written = {};  // The value is the transaction's own.
    std::vector<bool> locked = {};               // Only with SKIP.
    absl::InlinedVector<bool, 16> done = {};
    ForeseenLocks::ByGroup foreseen = {};
  };
  // The part of a Lookup that one group serves.
  struct LookupPart {
    storage::GroupId group;
    absl::InlinedVector<size_t, 4> positions = {};
    std::vector<Key> sought = {};      // The keys of foreseen existence locks, which are read last.
    ColumnMask columns = kAllColumns;  // Those that its request locks.
  };
  using LookupParts = absl::InlinedVector<LookupPart, 1>;
  // A search for a locked key with a version above `since`.
  struct Watch {
    runtime::Timestamp since;
    const std::vector<Lock>* only = nullptr;  // If set, the other locks are not searched.
    std::optional<Key> changed = {};
  };
  // A series of plain reads in one group, which this node's replica may serve (TX-DEFER).
  struct Run {
    storage::GroupId group;
    LogEnd log_end;
    MonotonicTime began;
  };
  // The writes for each group, sorted by key.
  using Plan = std::map<storage::GroupId, std::vector<Write>>;
  struct PendingCommit {
    MonotonicTime deadline;
    Plan plan = {};
    bool local = false;      // It is a single request to a single group.
    bool contended = false;  // Such a request has had to wait for a lock.
  };
  // One try of a request that takes locks.
  struct LockTry {
    bool first = false;
    bool for_last_lock = false;
    const runtime::CancelScope* scope = nullptr;  // The caller runs under it (TX-INNER).
  };
  // What replaces the ledger and the locks if all of them can be reclaimed.
  struct Reclaimed {
    LockLedger ledger;
    ReadSet reads;
  };
  // Extending a read to this timestamp makes it hold while the transaction keeps its locks.
  static constexpr runtime::Timestamp kForGood = runtime::Timestamp::Max();

  // The lock wait reported in the most recent reply.
  struct LockWait {
    storage::GroupId group;
    runtime::Duration length{};
    std::string waited_for = {};
  };
  // These record the time since the previous step, if a timeline is kept. SpendOnLocks() lists the
  // lock wait separately, and SpendOnCommit() lists the leader's phases.
  void Spend(TimelineStep::Kind kind);
  void SpendOnLocks(TimelineStep::Kind kind);
  void SpendOnCommit(storage::GroupId group, const isochron::txn::CommitTimes& times);

  absl::Status CheckOpen() const;
  // Ends the transaction, releases its locks and returns the error for the session. If it had
  // already ended, returns the earlier error.
  absl::Status Fail(const absl::Status& error);
  void End(State state, absl::Status end);
  void ReleaseAllBut(const Plan& kept, std::optional<runtime::Timestamp> committed = {});

  absl::Status Set(Key key, WriteBuffer::Value value, ColumnMask columns);
  // Gives the sender the runs that a call of the spiller has ended, and returns its `result`.
  absl::Status PassOnRuns(absl::Status result);

  // --- Reads; read_write_reads.cc ---

  runtime::Task<absl::StatusOr<ReadResult>> GetUnrecorded(std::vector<Key> keys);
  runtime::Task<absl::StatusOr<ReadResult>> LookUp(Lookup lookup);
  // Takes the deferred locks before those of the lookup (TX-LAST-LOCK).
  runtime::Task<absl::StatusOr<ReadResult>> LookUpLast(Lookup lookup);
  // Fills in the values that the transaction has written.
  absl::Status FindWrites(Lookup* lookup) const;
  // Fills in the rows that it has read at other nodes, unless they need a stronger lock now.
  void FindKeptRows(Lookup* lookup);
  // Whether the transaction has the lock, and its guard reaches the present (TX-PROMISE).
  bool IsGuarded(storage::GroupId group, Lock lock) const;
  bool HasDistantLeader(storage::GroupId group) const;
  // Returns the key's shard, or null if it is unknown. Valid until the next call.
  const ShardLocation* ShardOf(const Key& key);
  // Sorts the keys that are not done, and the foreseen locks, by their groups.
  absl::Status Route(Lookup* lookup, LookupParts* parts);
  // Locks and reads the keys of a part: at once if that is allowed and possible, and else by a task
  // that it appends. Errors are refusals.
  absl::Status LookUpIn(LookupPart* part, Lookup* lookup, bool may_call, MonotonicTime deadline,
                        std::vector<runtime::Task<absl::Status>>* tasks);
  // Lets the read of a lookup's keys follow proposed commits, where that is allowed.
  void AllowFollowing(const Lookup& lookup, LockedRead* read) const;
  LockedRead RequestFor(LookupPart* part, Lookup* lookup);
  runtime::Task<absl::Status> AwaitRows(LockedRead read, LookupPart* part, Lookup* lookup,
                                        MonotonicTime deadline);
  void TakeRows(LockedRows reply, LookupPart* part, Lookup* lookup);
  runtime::Task<absl::StatusOr<ReadResult>> FindChange(std::vector<Key> keys, LockMode mode,
                                                       runtime::Timestamp since);
  runtime::Task<absl::StatusOr<ReadResult>> ScanInTurn(ReadQuery query);
  runtime::Task<absl::StatusOr<ReadResult>> ScanAtOnce(std::vector<ScanQuery> queries,
                                                       LockMode mode, RowProgramPtr program);
  // Whether the scans take shared locks, and one of them goes to another region.
  bool ShouldScanTogether(const ReadQuery& query) const;
  // Scans of different groups run at once.
  runtime::Task<absl::StatusOr<ReadResult>> ScanLocked(std::vector<ScanQuery> queries,
                                                       LockMode mode, bool may_defer = false);
  // Locks and reads one shard's part of a scan. Errors are refusals.
  runtime::Task<absl::Status> ScanIn(PageMaker::Stretch* stretch, LockMode mode, bool may_defer,
                                     MonotonicTime deadline);

  // Whether a read under a safe time saves a trip, and there is room to record it.
  bool MaySpareLock(const Key& key) const;
  // Returns the timestamp of such a read.
  absl::StatusOr<runtime::Timestamp> BeginUnderSafeTime();
  runtime::Task<absl::StatusOr<ReadResult>> GetUnderSafeTime(std::vector<Key> keys);
  runtime::Task<absl::StatusOr<ScanPage>> ScanUnderSafeTime(ScanQuery query);

  // `fetches` is false if the values are at hand.
  bool ShouldReadAhead(const std::vector<Key>& keys, bool fetches) const;
  bool HasNearReplica(const ShardLocation& shard) const;
  runtime::Task<absl::StatusOr<ReadResult>> GetAhead(Lookup lookup, bool lock_is_optional,
                                                     std::optional<EarlierValues> earlier);
  runtime::Task<absl::Status> GetAheadIn(std::vector<size_t> positions, Lookup* lookup);
  // Ends the transaction if its caller has drawn a value ahead of a lock (TX-DRAW).
  absl::Status CheckDraws();
  // After an abort, makes later transactions lock the keys that this one has read ahead.
  void NoteContendedKeys() const;

  // --- Deferred locks; read_write_defer.cc ---

  // Whether a run in the group is open, and not too old.
  bool RunsIn(storage::GroupId group) const;
  bool ReadsCalmTables(const LockedRead& read) const;
  bool ShouldStartRun(const LockedRead& read) const;
  // Tells the CalmTables what a read has found, and returns whether it was quiet.
  bool NoteVersions(const LockedRead& read, const LockedRows& reply);
  // Starts, continues or ends the run after a reply.
  void AdvanceRun(const LockedRead& read, const LockedRows& reply);
  // Whether the deferred locks must be taken before a read returns.
  bool MustLockDeferred() const;
  // Ends a run that has become too old, and asks for its locks in the background.
  void ProtectIdleRun();
  bool MayDefer(const LockedRead& read) const;
  // These serve a signed request at this node's replica, or return false. The second one requires
  // MayDefer(), and also reads the store. Neither waits for the replica to catch up.
  bool TryDeferred(const LockedRead& read, LockedRows* reply);
  runtime::Task<bool> AwaitDeferred(const LockedRead* read, LockedRows* reply);
  // Records the replica's rows and puts them into the reply, unless they do not fit the read set.
  bool Defer(const LockedRead& read, LogEnd end, ReplicaRows rows, LockedRows* reply);

  // --- Extending the read set; read_write_extend.cc ---

  // Ends a read that has fetched its rows, or has failed with `status`. This and AwaitWriters()
  // return the error for the session. The errors of the others are refusals.
  runtime::Task<absl::Status> FinishRead(absl::Status status);
  // Whether FinishRead() has nothing to do after a read that has succeeded.
  bool ReadsAreFinished() const;
  // Waits for the commits that the transaction follows.
  runtime::Task<absl::Status> AwaitWriters();
  runtime::Task<absl::StatusOr<ReadResult>> ReadAfterWriters(ReadQuery query);
  // Whether the caller may have used rows that are not certain, and relies on a check of them.
  bool IsSpeculative() const { return reads_.IsSpeculative() && !follows(); }
  // Makes the reads on `ground` hold through `t`.
  runtime::Task<absl::Status> Extend(Ground ground, runtime::Timestamp t, MonotonicTime deadline);
  runtime::Task<absl::Status> Do(Duty duty, MonotonicTime deadline);
  runtime::Task<absl::Status> ConfirmLocks(Duty duty, MonotonicTime deadline);
  runtime::Task<absl::Status> RenewSafeTime(Duty duty, runtime::Timestamp at_least);
  runtime::Task<absl::Status> AwaitWriter(Duty duty);
  // Takes the duty's locks together with `others`, and refuses if one of its keys has changed.
  // With `changed`, the keys are single and not in the read set, and such a key is stored there.
  runtime::Task<absl::Status> LockUnchanged(Duty duty, std::vector<Lock> others,
                                            MonotonicTime deadline,
                                            std::optional<Key>* changed = nullptr);
  // Checks that every lock is still held.
  runtime::Task<absl::Status> ConfirmAllLocks();
  // Returns whether the safe times now leave enough time to commit the plan.
  runtime::Task<absl::StatusOr<bool>> RenewSafeTimeFor(const Plan* plan);
  runtime::Task<absl::Status> LockInPlaceOfSafeTime(const Plan* plan, MonotonicTime deadline);
  bool WritesAhead(const Plan& plan) const;
  bool MayCommitUnderSafeTime(const Plan& plan) const;
  // Returns a timestamp above every write that came before the locks (TX-LOCKED-SNAPSHOT).
  absl::StatusOr<runtime::Timestamp> TimeUnderLocks() const;

  // --- Locks: errors are refusals; read_write_locks.cc ---

  // Returns the columns of a lock in `mode` for which the caller has named `columns`.
  ColumnMask ColumnsToLock(LockMode mode, ColumnMask columns) const;
  // Signs the request, leaves out the locks that are held, and records those that are granted.
  runtime::Task<absl::StatusOr<LockedRows>> Access(LockedRead read, MonotonicTime deadline);
  // Its steps: Sign(), and then TryAccess() or, if that returns false, AwaitAccess().
  absl::Status Sign(LockedRead* read);
  bool TryAccess(LockedRead* read, LockedRows* reply);
  runtime::Task<absl::StatusOr<LockedRows>> AwaitAccess(LockedRead read, MonotonicTime deadline);
  void RecordGrant(LockedRead* read, const LockedRows& reply);
  // Sends a request that takes locks, and repeats it for as long as the leader says that it waits.
  // `send` gets the LockTry and its deadline.
  template <typename Reply, typename Send>
  runtime::Task<absl::StatusOr<Reply>> AskForLocks(storage::GroupId group, Send send,
                                                   MonotonicTime deadline,
                                                   bool for_last_lock = false);
  WaitTerms TermsFor(storage::GroupId group, const LockTry& lock_try) const;
  // How long the request may keep others from the transaction's last locks (TX-LAST-LOCK).
  std::optional<runtime::Duration> WaitMaxWithLastLock(const LockTry& lock_try) const;
  // If `error` names an outer transaction as the victim of a deadlock, aborts that one (TX-INNER).
  void PassOnToOuter(const absl::Status& error, const runtime::CancelScope* scope) const;
  // Moves a deadline so that the time in a lock queue does not count.
  MonotonicTime AfterWaits(MonotonicTime deadline) const;
  bool HoldsIn(storage::GroupId group) const { return reads_.locked().contains(group); }
  bool patient() const { return owner_ != nullptr; }
  // Takes locks in any number of groups. The optional `watch` must outlive the task.
  runtime::Task<absl::Status> LockAll(std::vector<Lock> locks, MonotonicTime deadline,
                                      Watch* watch = nullptr);
  runtime::Task<absl::Status> LockIn(storage::GroupId group, std::vector<Lock> locks,
                                     MonotonicTime deadline, Watch* watch = nullptr);
  absl::StatusOr<LocksByGroup> CutAtShards(std::vector<Lock> locks) const;
  // Like Fail(), unless the read was only cancelled and its requests can be withdrawn.
  runtime::Task<absl::Status> FailRead(absl::Status error);
  runtime::Task<absl::Status> WithdrawIn(storage::GroupId group);
  // Returns `error`. If it says that the group's keys have moved, updates the map first.
  runtime::Task<absl::Status> NoteMove(storage::GroupId group, absl::Status error,
                                       MonotonicTime deadline);
  // Whether the transaction has spilled writes or escalated locks.
  bool IsLarge() const;
  // Whether all the leaders that granted locks can reclaim them.
  bool CanReclaim() const;
  bool MayRecoverFrom(const absl::Status& error) const;
  // Reclaims the locks after `error` if that can help, and returns OK if the request may be
  // repeated (TX-RECLAIM). A large transaction's deadline moves by the time that this took.
  runtime::Task<absl::Status> Recover(absl::Status error, MonotonicTime* deadline);
  runtime::Task<absl::Status> ReclaimAll();
  runtime::Task<absl::Status> Reclaim(storage::GroupId from, storage::GroupId at,
                                      std::vector<Lock> locks, Reclaimed* reclaimed);

  // --- Large transactions: errors are refusals; read_write_stage.cc ---

  bool NeedsStaging() const { return staged_.empty() && spiller_.outgrown(); }
  // Whether a hand-over or split may have gone unnoticed.
  bool MayBeOutOfDate() const;
  runtime::Task<absl::Status> StageWrites();
  // Takes a lock in each group of the wave, because only that makes its leader keep the parts.
  runtime::Task<absl::Status> OpenGroupsOf(PartSender::Wave wave);
  PartSender& sender();
  isochron::txn::StagedWrites StagedIn(storage::GroupId group);
  // Waits until the committed rows are readable, for as long as the leaders answer.
  runtime::Task<void> AwaitInstalls();

  // --- The steps of Commit(): errors are for the session; arguments outlive their tasks ---

  // Returns ABORTED, and stays open, if the commit deadline passed while it waited for locks.
  runtime::Task<absl::Status> LockForCommit(PendingCommit* commit);
  runtime::Task<absl::Status> ExtendForCommit(PendingCommit* commit);
  // Whether a local commit has not begun, and can be requested again after TakeBack().
  bool WasTurnedBack(const PendingCommit& commit, const absl::Status& error) const;
  runtime::Task<absl::Status> TakeBack(PendingCommit* commit, absl::Status error);
  runtime::Task<absl::StatusOr<runtime::Timestamp>> FinishCommit(
      const Plan* plan, absl::StatusOr<runtime::Timestamp> outcome);
  absl::Status UpdatePlan(Plan* plan);
  // Takes the locks that the plan's writes lack, and updates the plan if keys have moved.
  runtime::Task<absl::Status> LockPlan(Plan* plan, MonotonicTime deadline);

  // --- Their requests: errors are refusals ---

  runtime::Task<absl::StatusOr<runtime::Timestamp>> PrepareAndDecide(PendingCommit* commit);
  template <typename T>
  runtime::Task<T> ShieldedIfPatient(runtime::Task<T> task) const;
  runtime::Task<absl::StatusOr<runtime::Timestamp>> CommitReads(MonotonicTime deadline);
  // These two move the writes out of the plan.
  runtime::Task<absl::StatusOr<runtime::Timestamp>> CommitInOneGroup(Plan* plan,
                                                                     MonotonicTime deadline);
  runtime::Task<absl::StatusOr<runtime::Timestamp>> CommitInGroups(Plan* plan,
                                                                   MonotonicTime deadline);
  // Sends the commit request once, and determines the outcome (TX-ONCE).
  runtime::Task<absl::StatusOr<runtime::Timestamp>> Decide(CommitCall* call,
                                                           MonotonicTime deadline);
  absl::StatusOr<Plan> MakePlan() const;
  // Returns the locks that `writes` need and that the transaction does not yet hold.
  std::vector<Lock> MissingLocks(storage::GroupId group, const std::vector<Write>& writes) const;
  // Whether the plan's one entry can name all the commits that the transaction follows.
  bool CanFollow(const Plan& plan) const;
  // Whether the commit is a single request to a single group.
  bool IsLocal(const Plan& plan) const;
  storage::GroupId ChooseCoordinator(const Plan& plan) const;
  PrepareCall PrepareFor(storage::GroupId group, Plan* plan);
  runtime::Task<void> SendPrepare(PrepareCall call, MonotonicTime deadline);
  // Returns the id, age and ballot for a request to the group.
  Attempt AttemptIn(storage::GroupId group) const;

  GatewayCore& core_;
  TransactionId id_;
  const Age age_;
  std::optional<storage::GroupId> fixed_coordinator_;  // A Delegation sets it.
  State state_ = State::kOpen;
  absl::Status end_;  // The error that calls return after the transaction has ended.
  WriteBuffer writes_;
  WriteSpiller spiller_;
  std::shared_ptr<PartSender> sender_;  // Null until a spill or the staging.
  std::map<storage::GroupId, StagedInGroup> staged_;
  WriteBuffer after_staging_;  // The writes that came too late for the parts.
  LockLedger ledger_;
  std::vector<ShardLocation> entered_;  // The last shards that it has read by key.
  ForeseenLocks foreseen_;
  KeptRows kept_rows_;
  FollowedRows followed_;  // It stays empty after Speculate().
  ReadSet reads_;
  Speculation speculation_;
  const std::atomic<uint64_t>* draws_ = nullptr;  // From Speculation::draws.
  std::optional<uint64_t> draws_at_lock_;         // Its value when owes_locks() became true.
  bool spares_locks_;
  bool defers_locks_;
  std::optional<Run> run_;
  MonotonicTime active_at_;                   // The last reply, apart from background keep-alives.
  const std::function<std::string()> owner_;  // Null unless it is patient.
  runtime::Duration lock_wait_max_ = runtime::Duration::max();
  absl::Status lock_wait_error_;
  MonotonicTime waited_at_ = MonotonicTime::Min();  // The last reply that a request still waits.
  bool waited_past_deadline_ = false;               // See LockForCommit().
  bool must_reclaim_ = false;   // A keep-alive found that locks were lost or have moved.
  bool commit_failed_ = false;  // A commit request has certainly not committed.
  bool locks_promised_ = false;
  bool has_last_lock_ = false;
  bool started_over_ = false;
  int reopenings_ = 0;
  uint64_t withdrawals_ = 0;
  std::optional<storage::GroupId> coordinator_;
  Groups participants_;  // The groups that the commit may have prepared.
  runtime::Timestamp commit_by_ = runtime::Timestamp::Max();
  std::optional<Timeline> timeline_;
  LockWait last_wait_;
};

}  // namespace txn

#endif  // TXN_GATEWAY_READ_WRITE_READ_WRITE_H_
