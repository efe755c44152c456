// The beginning and end of a transaction, its keep-alives and its writes.
#include "txn/gateway/read_write/read_write.h"

#include <limits>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "txn/gateway/session_errors.h"
#include "txn/gateway/writes/sorted_rows.h"

namespace txn {

using runtime::Task;
using storage::GroupId;

ReadWrite::ReadWrite(GatewayCore* core, TransactionId id, TransactionOptions options,
                     absl::Status refused)
    : core_(*core),
      id_(id),
      age_(options.age.value_or(Age::Of(id))),
      writes_(core->options().scratch != nullptr ? std::numeric_limits<size_t>::max()
                                                 : core->options().write_bytes_max,
              /*bulk_bytes=*/core->options().write_bytes_max / 8),
      spiller_(&writes_, core->options().scratch, core->options().write_bytes_max),
      after_staging_(core->options().write_bytes_max),
      spares_locks_(options.spares_locks && age_.first == id),
      defers_locks_(options.defers_locks && age_.first == id),
      owner_(std::move(options.patient_owner)) {
  if (options.delegation) fixed_coordinator_ = options.delegation->coordinator;
  if (options.keeps_timeline) timeline_.emplace(GatewayCore::Now(), &core_.caller());
  if (refused.ok()) {
    core_.Add(this);
  } else {
    state_ = State::kEnded;
    end_ = std::move(refused);
  }
}

ReadWrite::~ReadWrite() {
  if (sender_ != nullptr) sender_->Stop();
  if (state_ == State::kOpen) ReleaseAllBut({});
  if (state_ != State::kEnded) core_.Remove(this);
}

absl::Status ReadWrite::CheckOpen() const {
  if (state_ == State::kOpen) return absl::OkStatus();
  return state_ == State::kEnded ? end_
                                 : absl::FailedPreconditionError("the transaction commits already");
}

absl::Status ReadWrite::Fail(const absl::Status& error) {
  if (state_ == State::kEnded) return end_;
  ReleaseAllBut({});
  End(State::kEnded, TransactionError(error));
  if (absl::IsAborted(end_)) NoteContendedKeys();
  return end_;
}

void ReadWrite::End(State state, absl::Status end) {
  if (state == State::kEnded && state_ != State::kEnded) {
    core_.Remove(this);
    const auto& groups = ledger_.groups();
    for (const auto& [group, known] : groups) core_.uses().Count(group, groups.begin()->first);
  }
  if (sender_ != nullptr) sender_->Stop();
  sender_.reset();
  state_ = state;
  end_ = std::move(end);
}

void ReadWrite::ReleaseAllBut(const Plan& kept, std::optional<runtime::Timestamp> committed) {
  Groups groups;
  for (const auto& [group, known] : ledger_.groups()) {
    if (!kept.contains(group)) groups.push_back(group);
  }
  core_.Release(id_, groups, committed);
}

Task<void> ReadWrite::Rollback() {
  if (state_ == State::kOpen) {
    ReleaseAllBut({});
    End(State::kEnded, absl::FailedPreconditionError("the transaction was rolled back"));
  }
  co_return;
}

// --- The timeline ---

void ReadWrite::Spend(TimelineStep::Kind kind) {
  if (timeline_) timeline_->Spend(kind, GatewayCore::Now());
}

void ReadWrite::SpendOnLocks(TimelineStep::Kind kind) {
  if (!timeline_) return;
  const MonotonicTime now = GatewayCore::Now();
  LockWait wait = std::exchange(last_wait_, {});
  timeline_->Add(TimelineStep::Kind::kLockWait, wait.length, now, wait.group,
                 std::move(wait.waited_for));
  timeline_->Spend(kind, now, wait.group);
}

void ReadWrite::SpendOnCommit(GroupId group, const proto::CommitTimes& times) {
  if (!timeline_) return;
  using Kind = TimelineStep::Kind;
  const MonotonicTime now = GatewayCore::Now();
  const auto add = [&](Kind kind, int64_t length) {
    timeline_->Add(kind, runtime::Duration(length), now, group);
  };
  add(Kind::kLockWait, times.locks());
  add(Kind::kPrepare, times.guards());
  add(Kind::kReplication, times.replication());
  const runtime::Duration replication(times.replication());
  timeline_->AddBeside(Kind::kSave, replication, runtime::Duration(times.save()), group);
  timeline_->AddBeside(Kind::kWholeCommitWait, replication,
                       runtime::Duration(times.whole_commit_wait()), group);
  add(Kind::kPrepare, times.prepares());
  add(Kind::kCommitWait, times.commit_wait());
  add(Kind::kApply, times.apply());
  timeline_->Spend(Kind::kWay, now, group);
  for (const proto::Stamp& stamp : times.stamps()) {
    const GroupId stamped(stamp.group());
    std::optional<runtime::Timestamp> prepared;
    if (times.stamps_size() > 1) prepared = runtime::Timestamp(stamp.timestamp());
    timeline_->Describe(stamped == group ? Kind::kReplication : Kind::kParticipantPrepare, stamped,
                        DescribeStamp(runtime::Timestamp(stamp.earliest()),
                                      runtime::Timestamp(stamp.latest()), prepared));
  }
}

// --- Keep-alives ---

void ReadWrite::KeepAlive(MonotonicTime now) {
  ProtectIdleRun();
  for (auto& [group, known] : ledger_.groups()) {
    const bool due = now - known.heard_at >= core_.options().keep_alive_every;
    if ((!known.ballot && !known.visited) || known.telling || !due) continue;
    known.telling = true;
    proto::KeepAliveRequest request;
    wire::Sign(AttemptIn(group), &request);
    core_.KeepAlive(id_, group, std::move(request));
  }
}

void ReadWrite::KeptAlive(GroupId group, const absl::Status& kept) {
  LockLedger::Group& known = ledger_.At(group);
  known.telling = false;
  const bool recoverable = !kept.ok() && MayRecoverFrom(kept);
  if (kept.ok() || recoverable) known.heard_at = GatewayCore::Now();
  must_reclaim_ = must_reclaim_ || recoverable;
  if (recoverable || !known.ballot) return;
  // Ignore an abort while committing: the commit detects it, and may itself have freed the locks.
  if (state_ == State::kOpen && absl::IsAborted(kept)) Fail(kept).IgnoreError();
}

// --- Writes ---

absl::Status ReadWrite::Update(Key key, std::string value, ColumnMask columns) {
  if (const size_t limit = core_.options().value_bytes_max; value.size() > limit) {
    return absl::ResourceExhaustedError(
        absl::StrCat("a row has ", value.size(), " bytes; the limit is ", limit));
  }
  return Set(std::move(key), std::move(value), ColumnsToLock(LockMode::kExclusive, columns));
}

absl::Status ReadWrite::Delete(Key key) { return Set(std::move(key), std::nullopt, kAllColumns); }

absl::Status ReadWrite::PutAll(const SortedRows& rows) {
  RETURN_IF_ERROR(CheckOpen());
  if (staged_.empty() && followed_.empty() &&
      rows.row_bytes_max() <= core_.options().value_bytes_max && spiller_.Accepts(rows)) {
    return PassOnRuns(spiller_.AddSorted(rows));
  }
  return rows.ForEach([this](absl::string_view key, absl::string_view value) {
    return Put(Key(key), std::string(value));
  });
}

absl::Status ReadWrite::Set(Key key, WriteBuffer::Value value, ColumnMask columns) {
  RETURN_IF_ERROR(CheckOpen());
  followed_.NoteWrite(key, columns);
  if (!staged_.empty()) RETURN_IF_ERROR(after_staging_.Set(key, value));
  RETURN_IF_ERROR(writes_.Set(std::move(key), std::move(value), columns));
  return PassOnRuns(spiller_.SpillIfFull());
}

absl::Status ReadWrite::PassOnRuns(absl::Status result) {
  for (WriteSpiller::Spilled& ended : spiller_.TakeSpilled()) {
    sender().NoteSpill(std::move(ended), &writes_, ledger_);
  }
  return result;
}

void ReadWrite::PromiseLocks() {
  locks_promised_ = true;
  StopDeferring();  // A deferred read that fails would take all locks with it.
}

bool ReadWrite::StartOver() {
  if (state_ != State::kOpen || IsSpeculative() || sender_ != nullptr || !staged_.empty() ||
      spiller_.outgrown() || has_last_lock_) {
    return false;
  }
  writes_.Clear();
  commit_by_ = runtime::Timestamp::Max();
  lock_wait_max_ = runtime::Duration::max();
  waited_past_deadline_ = false;
  started_over_ = true;
  StopDeferring();
  return true;
}

void ReadWrite::RollBackTo(Savepoint savepoint) {
  if (staged_.empty()) return writes_.RollBackTo(savepoint);
  Fail(absl::FailedPreconditionError("the transaction has already sent its writes")).IgnoreError();
}

}  // namespace txn
