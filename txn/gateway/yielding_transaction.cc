#include "txn/gateway/yielding_transaction.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/format.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/done.h"
#include "txn/gateway/first_error.h"
#include "txn/gateway/session_errors.h"
#include "txn/gateway/snapshots/snapshot_reads.h"

namespace txn {

using runtime::Task;
using runtime::Timestamp;
using storage::GroupId;

namespace {

// An idle reader asks for waiters at most this often.
constexpr runtime::Duration kWaiterPollMin = std::chrono::milliseconds(20);

// Whether the query's locks only serve to keep its result true.
bool OnlyReads(const ReadQuery& query) {
  if (!query.lock || (query.keys.empty() && query.scans.empty())) return true;
  return (query.lock == LockMode::kShared || query.lock == LockMode::kUpdate) &&
         query.at_conflict == AtConflict::kWait && !query.changed_since;
}

Task<absl::Status> ScanPageOf(ReadOnly* snapshot, ScanQuery query, RowProgramPtr program,
                              ScanPage* page) {
  CO_ASSIGN_OR_RETURN(
      *page, co_await (program == nullptr ? snapshot->Scan(std::move(query))
                                          : snapshot->ScanWith(std::move(query), program)));
  co_return absl::OkStatus();
}

// Returns a copy of the query, and leaves it without keys.
ReadQuery CopyAndTakeKeys(ReadQuery* query) {
  std::vector<Key> keys = std::exchange(query->keys, {});
  ReadQuery copy = *query;
  copy.keys = std::move(keys);
  return copy;
}

}  // namespace

// --- Reads ---

Task<absl::StatusOr<ReadResult>> YieldingTransaction::Read(ReadQuery query) {
  if (only_reads_ && !OnlyReads(query)) KeepLocks().IgnoreError();  // The read returns its error.
  return only_reads_ ? ReadOrGiveWay(std::move(query)) : FastTransaction::Read(std::move(query));
}

Task<absl::StatusOr<ReadResult>> YieldingTransaction::ReadOrGiveWay(ReadQuery query) {
  if (!may_give_way() && state_.is_open()) {
    // TX-EXTERNAL: the snapshot must include all commits acknowledged before this reader began.
    state_.reads.Saw(state_.id.begun);
    CO_RETURN_IF_ERROR(co_await AdvanceSnapshot());
  }
  if (!has_given_way()) {
    has_update_locks_ = has_update_locks_ || query.lock == LockMode::kUpdate;
    // The snapshot may need the keys again. This copy allocates nothing for a few short ones.
    const absl::InlinedVector<Key, 2> keys(query.keys.begin(), query.keys.end());
    absl::StatusOr<ReadResult> result = co_await FastTransaction::Read(CopyAndTakeKeys(&query));
    if (result.ok() && state_.is_open()) CO_RETURN_IF_ERROR(co_await AdvanceSnapshot());
    if (!has_given_way() || (!result.ok() && !absl::IsAborted(result.status()))) co_return result;
    query.keys.assign(keys.begin(), keys.end());
  }
  co_return co_await ReadSnapshot(std::move(query));
}

Task<absl::Status> YieldingTransaction::AdvanceSnapshot() {
  const Timestamp t = std::min(state_.reads.newest(), state_.reads.HoldsThrough());
  // A read that was cancelled may have left locks that are not confirmed that far.
  if (t < state_.id.begun || t <= state_.reads.snapshot()) co_return absl::OkStatus();
  if (premise_ != nullptr) {
    const absl::Status holds = co_await premise_->CheckAt(t);
    if (!holds.ok() && !absl::IsAborted(holds)) co_return holds;
    if (!holds.ok()) Abort(holds);
    if (!state_.is_open()) co_return has_given_way() ? absl::OkStatus() : state_.end();
  }
  state_.reads.FixSnapshot(t);
  if (!history_.is_linked()) state_.core.snapshots().Add(&history_);
  history_.timestamp = *state_.reads.snapshot();
  co_return absl::OkStatus();
}

Task<absl::StatusOr<ReadResult>> YieldingTransaction::ReadSnapshot(ReadQuery query) {
  state_.Probe("txn.read_after_giving_way");
  state_.times.Spend(TimelineStep::Kind::kSession);
  SnapshotReads snapshot(&state_.core, ReadBound::At(*state_.reads.snapshot()));
  ReadResult result{.pages = std::vector<ScanPage>(query.scans.size())};
  CO_ASSIGN_OR_RETURN(result.values, co_await snapshot.Get(std::move(query.keys)));
  std::vector<Task<absl::Status>> scans;
  scans.reserve(query.scans.size());
  for (size_t i = 0; i < query.scans.size(); ++i) {
    scans.push_back(
        ScanPageOf(&snapshot, std::move(query.scans[i]), query.program, &result.pages[i]));
  }
  CO_RETURN_IF_ERROR(co_await AllOrFirstError(std::move(scans)));
  state_.times.Spend(TimelineStep::Kind::kRead);
  co_return result;
}

Timestamp YieldingTransaction::newest_read() const {
  return has_given_way() ? *state_.reads.snapshot() : FastTransaction::newest_read();
}

Task<absl::Status> YieldingTransaction::ExtendOrGiveWay(Task<absl::Status> call) {
  if (has_given_way()) co_return absl::OkStatus();
  const absl::Status extended = co_await std::move(call);
  if (extended.ok() && only_reads_ && state_.is_open()) co_return co_await AdvanceSnapshot();
  co_return has_given_way() && absl::IsAborted(extended) ? absl::OkStatus() : extended;
}

Task<absl::Status> YieldingTransaction::HoldLocksThrough(Timestamp snapshot) {
  if (only_reads_) snapshot = std::max(snapshot, state_.id.begun);
  return ExtendOrGiveWay(FastTransaction::HoldLocksThrough(snapshot));
}

Task<absl::Status> YieldingTransaction::ConfirmReads() {
  return ExtendOrGiveWay(FastTransaction::ConfirmReads());
}

// --- Giving way ---

std::optional<GivenWay> YieldingTransaction::given_way() const {
  if (!has_given_way()) return std::nullopt;
  return GivenWay{*state_.reads.snapshot(), state_.end(), was_idle_};
}

bool YieldingTransaction::GiveWay(const absl::Status& cause) {
  if (may_give_way()) Abort(cause);
  return has_given_way();
}

void YieldingTransaction::YieldAfter(std::optional<runtime::Duration> idle) {
  const bool yields = idle && state_.is_open() && may_give_way() && !has_update_locks_;
  locker_.keeper().AskForWaiters(yields);
  yields_from_ = MonotonicTime::Max();
  Timer::Stop();
  if (!yields) return;
  idle_max_ = *idle;
  yields_from_ = GatewayCore::Now() + *idle;
  runtime::Executor::Current().StartTimer(*this, yields_from_);
}

void YieldingTransaction::Fire() {
  if (!state_.is_open()) return;
  const MonotonicTime now = GatewayCore::Now();
  KeepAlive(now);
  runtime::Executor::Current().StartTimer(*this, now + std::max(idle_max_ / 2, kWaiterPollMin));
}

void YieldingTransaction::KeptAlive(GroupId group,
                                    const absl::StatusOr<proto::KeepAliveReply>& reply) {
  FastTransaction::KeptAlive(group, reply);
  if (!state_.is_open() || GatewayCore::Now() < yields_from_) return;
  // After a split, this leader does not know who waits for the keys that it has given away.
  if (IsWrongRange(reply.status()))
    GiveWay(absl::AbortedError("it gave up its read locks when they moved while it was idle"));
  if (!reply.ok() || !reply->has_waiters()) return;
  state_.Probe("txn.idle_reader_gave_way");
  was_idle_ = GiveWay(absl::AbortedError(
      absl::StrCat("it gave up its read locks for a writer, after it was idle for ",
                   runtime::FormatDuration(idle_max_))));
}

// --- The end of only reading ---

absl::Status YieldingTransaction::KeepLocks() {
  if (std::exchange(only_reads_, false)) {
    // A timeout may have ended the locks. This call did not time out, and a new attempt helps it.
    if (has_given_way() && !absl::IsAborted(state_.end()))
      state_.End(absl::AbortedError(state_.end().message()));
    state_.reads.DropSnapshot();
    history_.unlink();
  }
  return state_.CheckOpen();
}

void YieldingTransaction::Speculate(Speculation speculation) {
  KeepLocks().IgnoreError();
  FastTransaction::Speculate(speculation);
}

void YieldingTransaction::PromiseLocks() {
  KeepLocks().IgnoreError();
  FastTransaction::PromiseLocks();
}

absl::Status YieldingTransaction::Set(Key&& key, WriteBuffer::Value&& value, ColumnMask columns) {
  RETURN_IF_ERROR(KeepLocks());
  return FastTransaction::Set(std::move(key), std::move(value), columns);
}

absl::Status YieldingTransaction::PutAll(const SortedRows& rows) {
  RETURN_IF_ERROR(KeepLocks());
  return FastTransaction::PutAll(rows);
}

// --- The commit ---

Task<absl::Status> YieldingTransaction::Flush() {
  return may_give_way() ? runtime::Done() : FastTransaction::Flush();
}

Task<absl::Status> YieldingTransaction::LockWrites() {
  return may_give_way() ? runtime::Done() : FastTransaction::LockWrites();
}

Task<absl::StatusOr<Timestamp>> YieldingTransaction::Commit() {
  return may_give_way() ? CommitAtSnapshot() : FastTransaction::Commit();
}

// It asks no leader, so it does not matter whether the locks are still there.
Task<absl::StatusOr<Timestamp>> YieldingTransaction::CommitAtSnapshot() {
  state_.times.Spend(TimelineStep::Kind::kSession);
  CO_RETURN_IF_ERROR(state_.core.NowLatest().status());
  const Timestamp passed = state_.core.Passed();
  // The latest timestamp that costs no wait is the closest to what the client expects.
  if (state_.is_open()) {
    state_.reads.FixSnapshot(
        std::min({passed, state_.reads.HoldsThrough(), committer_.commit_by()}));
  }
  const Timestamp commits_at = *state_.reads.snapshot();
  if (commits_at > committer_.commit_by()) {
    co_return absl::AbortedError("the transaction missed its commit deadline");
  }
  state_.Probe("txn.wait.read_only_commit");
  if (commits_at > passed) {
    CO_RETURN_IF_ERROR(
        TransactionError(co_await state_.core.WaitUntilAfter(commits_at, state_.core.Deadline())));
  }
  state_.times.Spend(TimelineStep::Kind::kCommitWait);
  state_.reads.DropSnapshot();
  if (state_.is_open()) state_.ReleaseAllBut({}, commits_at);
  state_.End(absl::FailedPreconditionError("the transaction has committed"));
  co_return commits_at;
}

}  // namespace txn
