#include "txn/gateway/read_write/read_write.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/check.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "txn/calls/program_page.h"
#include "txn/gateway/snapshots/snapshot_reads.h"
#include "txn/gateway/writes/sorted_rows.h"
#include "txn/kernel/lock_conflict.h"

namespace txn {

using runtime::Task;
using runtime::Timestamp;

ReadWrite::ReadWrite(GatewayCore* core, TransactionId id, TransactionOptions* options,
                     absl::Status refused)
    : state_(core, this, id, *options, std::move(refused)),
      locker_(&state_, std::move(options->patient_owner)) {
  if (state_.is_open()) core->Add(this);
}

ReadWrite::~ReadWrite() {
  state_.writes.StopSending();
  if (state_.is_open()) state_.ReleaseAllBut({});
  if (!state_.ended()) state_.core.Remove(state_.id);
}

// --- Reads ---

Task<absl::StatusOr<ReadResult>> ReadWrite::Read(ReadQuery query) {
  CHECK(query.keys.empty() || query.scans.empty()) << "a read has either keys or scans";
  if (!query.lock) return ReadUnlocked(std::move(query));
  if (query.scans.size() == 1) return locking_reads_.Scan(std::move(query));
  if (!query.scans.empty()) return locking_reads_.ScanInTurn(std::move(query));
  if (query.changed_since) return locking_reads_.FindChange(std::move(query));
  return locking_reads_.Get(std::move(query));
}

Task<absl::StatusOr<ReadResult>> ReadWrite::ReadUnlocked(ReadQuery query) {
  CO_RETURN_IF_ERROR(state_.CheckOpen());
  ReadResult result;
  for (ScanQuery& scan : query.scans) {
    SnapshotReads newest(&state_.core, {.single = true}, &writes());
    CO_ASSIGN_OR_RETURN(ScanPage page, co_await newest.Scan(std::move(scan)));
    if (query.program != nullptr) CO_RETURN_IF_ERROR(RunOnFetchedPage(*query.program, &page));
    result.pages.push_back(std::move(page));
  }
  if (query.keys.empty()) co_return result;
  SnapshotReads newest(&state_.core, {.single = true}, &writes());
  CO_ASSIGN_OR_RETURN(result.values, co_await newest.Get(std::move(query.keys)));
  co_return result;
}

std::unique_ptr<ReadOnly> ReadWrite::Snapshot(const ReadBound& bound) {
  return std::make_unique<SnapshotReads>(&state_.core, bound, &state_.writes.buffer());
}

Task<absl::Status> ReadWrite::HoldLocksThrough(Timestamp snapshot) {
  CO_RETURN_IF_ERROR(state_.CheckOpen());
  state_.reads.Saw(snapshot);
  CO_RETURN_IF_ERROR(co_await locking_reads_.Finish(absl::OkStatus()));
  state_.held_through = std::max(snapshot, state_.held_through);
  co_return absl::OkStatus();
}

void ReadWrite::LimitLockWaits(runtime::Duration limit, absl::Status error) {
  locker_.waits().Limit(limit, std::move(error));
}

// --- Writes ---

absl::Status ReadWrite::Update(Key key, std::string value, ColumnMask columns) {
  if (const size_t limit = state_.core.options().value_bytes_max; value.size() > limit) {
    return absl::ResourceExhaustedError(
        absl::StrCat("a row has ", value.size(), " bytes; the limit is ", limit));
  }
  return Set(std::move(key), std::move(value), state_.ColumnsToLock(LockMode::kExclusive, columns));
}

absl::Status ReadWrite::Delete(Key key) { return Set(std::move(key), std::nullopt, kAllColumns); }

absl::Status ReadWrite::Set(Key&& key, WriteBuffer::Value&& value, ColumnMask columns) {
  RETURN_IF_ERROR(state_.CheckOpen());
  return state_.writes.Set(std::move(key), std::move(value), columns);
}

absl::Status ReadWrite::PutAll(const SortedRows& rows) {
  RETURN_IF_ERROR(state_.CheckOpen());
  return state_.writes.AcceptsSorted(rows) ? state_.writes.AddSorted(rows) : PutEach(rows);
}

absl::Status ReadWrite::PutEach(const SortedRows& rows) {
  return rows.ForEach([this](absl::string_view key, absl::string_view value) {
    return Put(Key(key), std::string(value));
  });
}

void ReadWrite::RollBackTo(Savepoint savepoint) {
  if (state_.writes.staged().empty()) return state_.writes.buffer().RollBackTo(savepoint);
  state_.Fail(absl::FailedPreconditionError("the transaction has already sent its writes"))
      .IgnoreError();
}

// --- The end, and new beginnings ---

bool ReadWrite::lost() const {
  return absl::IsAborted(state_.end()) || absl::IsUnavailable(state_.end());
}

Task<void> ReadWrite::Rollback() {
  state_.reads.DropSnapshot();
  if (!state_.is_open()) co_return;
  state_.ReleaseAllBut({});
  state_.End(absl::FailedPreconditionError("the transaction was rolled back"));
}

void ReadWrite::Abort(const absl::Status& why) {
  if (state_.is_open()) state_.Fail(why).IgnoreError();
}

bool ReadWrite::StartOver() {
  if (!state_.is_open() || !state_.writes.is_all_in_buffer() || has_last_lock()) return false;
  state_.writes.buffer().Clear();
  committer_.StartOver();
  locker_.waits().Limit(runtime::Duration::max(), absl::OkStatus());
  return true;
}

Task<bool> ReadWrite::Reopen() {
  constexpr int kReopeningsMax = 3;
  const Committer::Failure failure = committer_.TakeFailure();
  if (failure == Committer::Failure::kWaitedPastDeadline && state_.is_open()) {
    committer_.Reset();
    co_return true;
  }
  const absl::Status aborted = state_.end();
  // Staged parts are bound to the old id.
  if (failure != Committer::Failure::kRefused || !MayChangeId() || !absl::IsAborted(aborted) ||
      !state_.writes.staged().empty() || ExplainsConflict(aborted.message()) ||
      !locker_.keeper().CanReclaim() || ++state_.reopenings > kReopeningsMax) {
    co_return false;
  }
  // After a split, the child's timestamps can be a guard's length ahead of the clock. Guards within
  // a short lease do not reach that far, so the last try waits for that time.
  constexpr runtime::Duration kLastPause = std::chrono::seconds(1);
  if (state_.reopenings == kReopeningsMax && !(co_await runtime::SleepFor(kLastPause)).ok()) {
    co_return false;
  }
  absl::Status refused;
  const TransactionId id = state_.core.NewId(&refused);
  if (!refused.ok()) co_return false;
  state_.id = id;
  state_.OpenAgain();
  committer_.Reset();
  state_.core.Add(this);
  const absl::Status reclaimed = co_await locker_.keeper().ReclaimUnderNewId();
  state_.times.Spend(TimelineStep::Kind::kLock);
  if (!reclaimed.ok()) state_.Fail(aborted).IgnoreError();
  co_return state_.is_open();
}

}  // namespace txn
