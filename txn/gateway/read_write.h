// ReadWrite: a read-write transaction at its gateway (TX-LOCKS, TX-EPOCH, TX-2PC, TX-ONCE).
//
// States:      open -> committing -> ended. An error ends the transaction, and later calls return
//              the same error. Only Reopen() leads back. A patient transaction stays open if a read
//              is only cancelled (TX-WITHDRAW).
// Locks:       are taken at the groups' leaders. Each request repeats the group's ballot, so locks
//              lost in a change of leader are detected (TX-EPOCH).
// Reads:       return only when all locks are known to last up to the newest version that was read
//              (TX-TRUE-READS). The leaders' promises usually show that without a message.
// Commit:      Commit() in read_write_commit.cc follows the steps in docs/transactions.md.
// Moved keys:  a request for keys that have moved is retried at their new shard, after the
//              transaction has reclaimed its locks there (read_write_locks.cc).
// Large ones:  spill their writes, and stage them before the commit (read_write_stage.cc).
// Concurrency: one loop, and one call at a time. Keep-alives run concurrently with calls.
#ifndef TXN_GATEWAY_READ_WRITE_H_
#define TXN_GATEWAY_READ_WRITE_H_

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/task.h"
#include "txn/calls/call_parts.h"
#include "txn/gateway/foreseen_locks.h"
#include "txn/gateway/gateway_core.h"
#include "txn/gateway/lock_ledger.h"
#include "txn/gateway/page_maker.h"
#include "txn/gateway/part_sender.h"
#include "txn/gateway/promised_reads.h"
#include "txn/gateway/timeline.h"
#include "txn/gateway/transaction.h"
#include "txn/gateway/unlocked_reads.h"
#include "txn/gateway/write_buffer.h"
#include "txn/gateway/write_spiller.h"
#include "txn/leader/locked_read.h"

namespace txn {

class ReadWrite final : public Transaction {
 public:
  // If `refused` is an error, every call returns it. `fixed_coordinator` is that of a Delegation.
  ReadWrite(GatewayCore* core, TransactionId id, Age age, absl::Status refused,
            std::optional<storage::GroupId> fixed_coordinator = std::nullopt);
  ~ReadWrite() override;

  const TransactionId& id() const override { return id_; }
  const Age& age() const override { return age_; }
  bool lost() const override { return absl::IsAborted(end_) || absl::IsUnavailable(end_); }
  std::optional<storage::GroupId> coordinator() const override { return coordinator_; }
  void WaitPatiently(std::function<std::string()> owner) override { owner_ = std::move(owner); }
  void LimitLockWaits(runtime::Duration limit, absl::Status error) override;

  runtime::Task<absl::StatusOr<Values>> Get(std::vector<Key> keys, LockMode mode) override;
  runtime::Task<absl::StatusOr<ScanPage>> Scan(ScanQuery query, LockMode mode) override;
  runtime::Task<absl::StatusOr<std::vector<ScanPage>>> ScanWith(std::vector<ScanQuery> queries,
                                                                LockMode mode,
                                                                RowProgramPtr program) override;
  runtime::Task<absl::StatusOr<std::vector<bool>>> LockExistence(std::vector<Key> keys) override;
  runtime::Task<absl::StatusOr<std::vector<bool>>> TryLock(std::vector<Key> keys,
                                                           LockMode mode) override;
  runtime::Task<absl::StatusOr<Values>> GetLast(std::vector<Key> keys, LockMode mode) override;
  runtime::Task<absl::StatusOr<std::optional<Key>>> LockUnchanged(
      std::vector<Lock> locks, runtime::Timestamp since) override;
  std::unique_ptr<ReadOnly> Snapshot(const ReadBound& bound) override;
  runtime::Task<absl::Status> HoldLocksThrough(runtime::Timestamp snapshot) override;
  runtime::Task<absl::Status> Flush() override;
  runtime::Task<absl::Status> LockWrites() override;
  runtime::Task<absl::StatusOr<Values>> Peek(std::vector<Key> keys) override;
  runtime::Task<absl::StatusOr<ScanPage>> PeekScan(ScanQuery query) override;
  void TrustPromises() override { promised_.Allow(); }
  bool IsPromised(const Key& key) const override { return promised_.Wants(key); }
  runtime::Task<absl::StatusOr<Values>> GetPromised(std::vector<Key> keys) override;
  runtime::Task<absl::StatusOr<ScanPage>> ScanPromised(ScanQuery query) override;
  void Foresee(std::vector<Lock> locks) override;
  void ReadAhead() override { unlocked_.Allow(); }
  runtime::Task<absl::Status> ConfirmReads() override;
  absl::Status Put(Key key, std::string value) override;
  absl::Status Delete(Key key) override;
  Savepoint Save() override { return writes_.Save(); }
  void RollBackTo(Savepoint savepoint) override;
  const WriteBuffer& writes() const override { return writes_; }
  ReadPoint TakeReadPoint() override { return writes_.TakeReadPoint(); }
  void ReadAt(const ReadPoint& point) override { writes_.ReadAt(point); }
  void CommitBy(runtime::Timestamp latest) override { commit_by_ = latest; }
  void KeepTimeline() override { timeline_.emplace(GatewayCore::Now(), &core_.caller()); }
  const Timeline* timeline() const override { return timeline_ ? &*timeline_ : nullptr; }
  runtime::Task<absl::StatusOr<runtime::Timestamp>> Commit() override;
  runtime::Task<bool> Reopen() override;
  void FollowWriters() override { may_follow_ = true; }
  runtime::Task<void> Rollback() override;

  const LockLedger& ledger() const { return ledger_; }
  // Sends keep-alives to the groups with no recent contact (TX-ALIVE).
  void KeepAlive(MonotonicTime now);
  void KeptAlive(storage::GroupId group, const absl::Status& kept);

 private:
  enum class State : uint8_t { kOpen, kCommitting, kEnded };
  using Groups = std::vector<storage::GroupId>;
  using OnConflict = isochron::txn::AccessRequest::OnConflict;
  using LocksByGroup = std::map<storage::GroupId, std::vector<Lock>>;
  // A locking read of single keys. With SKIP, each key that was locked gets an empty value.
  struct Lookup {
    std::vector<Key> keys;
    LockMode mode;
    OnConflict on_conflict;
    Values values = {};
    std::vector<bool> written = {};  // The value is the transaction's own.
    std::vector<bool> done = {};
    ForeseenLocks::ByGroup foreseen = {};
  };
  // A search for a locked key with a version above `since`.
  struct Watch {
    runtime::Timestamp since;
    const std::vector<Lock>* only = nullptr;  // If set, the other locks are not searched.
    std::optional<Key> changed = {};
  };
  // The writes for each group, sorted by key.
  using Plan = std::map<storage::GroupId, std::vector<Write>>;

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

  absl::Status Set(Key key, WriteBuffer::Value value);

  // --- Reads ---

  runtime::Task<absl::StatusOr<Values>> LookUp(Lookup lookup);
  // Ends a locking read that has fetched its rows, or has failed with `status` (TX-TRUE-READS).
  // Returns the error for the session.
  runtime::Task<absl::Status> FinishRead(absl::Status status);
  runtime::Task<absl::StatusOr<Values>> GetAhead(std::vector<Key> keys, LockMode mode);
  // Locks the keys that were read ahead, together with `others`, and checks that they are
  // unchanged. Errors are refusals.
  runtime::Task<absl::Status> LockReadAhead(std::vector<Lock> others, MonotonicTime deadline);
  // Locks and reads one shard's part of a scan. Errors are refusals.
  runtime::Task<absl::Status> ScanIn(PageMaker::Stretch* stretch, LockMode mode,
                                     MonotonicTime deadline);
  // Fills in the values that the transaction has written.
  absl::Status FindWrites(Lookup* lookup) const;
  // Locks and reads the keys at `positions`. Errors are refusals.
  runtime::Task<absl::Status> LookUpIn(storage::GroupId group, std::vector<size_t> positions,
                                       Lookup* lookup, MonotonicTime deadline);

  // --- Reads under promises; read_write_promises.cc ---

  // Returns the timestamp of the read.
  runtime::Task<absl::StatusOr<runtime::Timestamp>> BeginPromisedRead();
  runtime::Task<absl::Status> FinishPromisedRead(absl::Status status, std::vector<KeyRange> ranges,
                                                 runtime::Timestamp at);
  // Returns true if the promises leave time for the commit. Otherwise it has locked their keys.
  runtime::Task<absl::StatusOr<bool>> CoverPromisedReads(const Plan* plan, MonotonicTime deadline);
  // Its two steps. Errors are refusals.
  runtime::Task<absl::StatusOr<bool>> RenewPromises(const Plan* plan);
  runtime::Task<absl::Status> LockPromised(MonotonicTime deadline);

  // --- Locks: errors are refusals; read_write_locks.cc ---

  // Signs the request, leaves out the locks that are held, and records those that are granted.
  runtime::Task<absl::StatusOr<LockedRows>> Access(LockedRead read, MonotonicTime deadline);
  // Sends a request that takes locks, and repeats it for as long as the leader says that it waits.
  // `send` gets whether it is the first try, and its deadline.
  template <typename Reply, typename Send>
  runtime::Task<absl::StatusOr<Reply>> AskForLocks(storage::GroupId group, Send send,
                                                   MonotonicTime deadline);
  WaitTerms TermsFor(storage::GroupId group, bool first_try) const;
  // Moves a deadline so that the time in a lock queue does not count.
  MonotonicTime AfterWaits(MonotonicTime deadline) const;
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
  // Checks that the locks are still held. With `through`, it makes sure that no conflicting write
  // gets a timestamp at or below that, and skips the groups for which this is known.
  runtime::Task<absl::Status> ConfirmLocks(std::optional<runtime::Timestamp> through,
                                           MonotonicTime deadline);
  runtime::Task<absl::Status> ConfirmLocksIn(storage::GroupId group,
                                             std::optional<runtime::Timestamp> through,
                                             MonotonicTime deadline);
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
                                      std::vector<Lock> locks, LockLedger* reclaimed);

  // --- Large transactions: errors are refusals; read_write_stage.cc ---

  bool NeedsStaging() const { return staged_.empty() && spiller_.outgrown(); }
  // Whether a hand-over or split may have gone unnoticed.
  bool MayBeOutOfDate() const;
  runtime::Task<absl::Status> StageWrites();
  // Takes a lock in each group of the wave, because only that makes its leader keep the parts.
  runtime::Task<absl::Status> OpenGroupsOf(PartCutter::Wave wave);
  PartSender& sender();
  isochron::txn::StagedWrites StagedIn(storage::GroupId group);
  // Waits until the committed rows are readable, for as long as the leaders answer.
  runtime::Task<void> AwaitInstalls();

  // --- Commits: errors are refusals; a plan outlives its task ---

  // Like LockPlan(). Returns ABORTED, and stays open, if the commit deadline passed meanwhile.
  runtime::Task<absl::Status> LockForCommit(Plan* plan, MonotonicTime deadline);
  template <typename T>
  runtime::Task<T> ShieldedIfPatient(runtime::Task<T> task) const;
  runtime::Task<absl::StatusOr<runtime::Timestamp>> CommitReads(MonotonicTime deadline);
  runtime::Task<absl::StatusOr<runtime::Timestamp>> CommitInOneGroup(const Plan* plan,
                                                                     MonotonicTime deadline);
  runtime::Task<absl::StatusOr<runtime::Timestamp>> CommitInGroups(const Plan* plan,
                                                                   MonotonicTime deadline);
  // Sends the commit request once, and determines the outcome (TX-ONCE).
  runtime::Task<absl::StatusOr<runtime::Timestamp>> Decide(storage::GroupId coordinator,
                                                           isochron::txn::CommitRequest request,
                                                           MonotonicTime deadline);
  absl::StatusOr<Plan> MakePlan() const;
  bool HoldsBesides(storage::GroupId group) const;
  // Returns the locks that `writes` need and that the transaction does not yet hold.
  std::vector<Lock> MissingLocks(storage::GroupId group, const std::vector<Write>& writes) const;
  // Waits for the commits that the transaction follows.
  runtime::Task<absl::Status> AwaitWriters();
  // Whether the plan's one entry can name all the commits that the transaction follows.
  bool CanFollow(const Plan& plan) const;
  // Whether the commit is a single request to a single group.
  bool IsLocal(const Plan& plan) const;
  // Takes the locks that the plan's writes lack, and updates the plan if keys have moved.
  runtime::Task<absl::Status> LockPlan(Plan* plan, MonotonicTime deadline);
  storage::GroupId ChooseCoordinator(const Plan& plan) const;
  isochron::txn::PrepareRequest PrepareFor(storage::GroupId group, const Plan& plan);
  runtime::Task<void> SendPrepare(storage::GroupId group, isochron::txn::PrepareRequest request,
                                  MonotonicTime deadline);
  // Returns the id, age and ballot for a request to the group.
  Attempt AttemptIn(storage::GroupId group) const;

  GatewayCore& core_;
  TransactionId id_;
  const Age age_;
  const std::optional<storage::GroupId> fixed_coordinator_;
  State state_ = State::kOpen;
  absl::Status end_;  // The error that calls return after the transaction has ended.
  WriteBuffer writes_;
  WriteSpiller spiller_;
  std::shared_ptr<PartSender> sender_;  // Null while the writes are few.
  std::map<storage::GroupId, StagedInGroup> staged_;
  WriteBuffer after_staging_;  // The writes that came too late for the parts.
  LockLedger ledger_;
  ForeseenLocks foreseen_;
  UnlockedReads unlocked_{&core_};
  PromisedReads promised_{&core_};
  MonotonicTime active_at_;             // The last reply, apart from background keep-alives.
  std::function<std::string()> owner_;  // Set by WaitPatiently().
  runtime::Duration lock_wait_max_ = runtime::Duration::max();
  absl::Status lock_wait_error_;
  MonotonicTime waited_at_ = MonotonicTime::Min();  // The last reply that a request still waits.
  bool waited_past_deadline_ = false;               // See LockForCommit().
  bool must_reclaim_ = false;   // A keep-alive found that locks were lost or have moved.
  bool commit_failed_ = false;  // A commit request has certainly not committed.
  int reopenings_ = 0;
  uint64_t withdrawals_ = 0;
  bool may_follow_ = false;
  // The proposed commits whose rows it has read, and their groups (TX-FOLLOW).
  std::map<TransactionId, storage::GroupId> followed_;
  std::optional<storage::GroupId> coordinator_;
  Groups participants_;  // The groups that the commit may have prepared.
  runtime::Timestamp commit_by_ = runtime::Timestamp::Max();
  runtime::Timestamp read_through_ =
      runtime::Timestamp::Min();  // An upper bound on the timestamps of the rows read.
  std::optional<Timeline> timeline_;
  LockWait last_wait_;
};

}  // namespace txn

#endif  // TXN_GATEWAY_READ_WRITE_H_
