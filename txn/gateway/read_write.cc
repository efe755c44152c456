// The reads, writes and keep-alives of an open transaction. The commit is in read_write_commit.cc.
#include "txn/gateway/read_write.h"

#include <limits>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/cluster_level.h"
#include "runtime/executor.h"
#include "runtime/experiments.h"
#include "runtime/status_macros.h"
#include "txn/gateway/first_error.h"
#include "txn/gateway/page_maker.h"
#include "txn/gateway/session_errors.h"
#include "txn/gateway/snapshot_reads.h"
#include "txn/gateway/write_reader.h"
#include "txn/kernel/lock_conflict.h"
#include "txn/shard/refusal.h"

namespace txn {

using runtime::Task;
using runtime::Timestamp;
using storage::GroupId;

ReadWrite::ReadWrite(GatewayCore* core, TransactionId id, Age age, absl::Status refused,
                     std::optional<GroupId> fixed_coordinator)
    : core_(*core),
      id_(id),
      age_(age),
      fixed_coordinator_(fixed_coordinator),
      writes_(core->options().scratch != nullptr ? std::numeric_limits<size_t>::max()
                                                 : core->options().write_bytes_max),
      spiller_(&writes_, core->options().scratch, core->options().write_bytes_max),
      after_staging_(core->options().write_bytes_max) {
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
  if (absl::IsAborted(end_)) unlocked_.Failed();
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
}

// --- Keep-alives ---

void ReadWrite::KeepAlive(MonotonicTime now) {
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

// --- Reads ---

Task<absl::StatusOr<Values>> ReadWrite::Get(std::vector<Key> keys, LockMode mode) {
  if (unlocked_.allowed()) return GetAhead(std::move(keys), mode);
  return LookUp({std::move(keys), mode, proto::AccessRequest::WOUND});
}

Task<absl::StatusOr<Values>> ReadWrite::GetAhead(std::vector<Key> keys, LockMode mode) {
  CO_RETURN_IF_ERROR(CheckOpen());
  if (keys.empty()) co_return Values();
  if (!unlocked_.Wants(keys)) co_return co_await Get(std::move(keys), mode);
  Spend(TimelineStep::Kind::kSession);
  foreseen_.Set({});  // The commit takes all locks at once.
  absl::StatusOr<Values> values = co_await unlocked_.Read(std::move(keys), mode, &writes_);
  Spend(TimelineStep::Kind::kRead);
  // The next attempt goes to the leaders, which do not need this replica's old versions.
  if (absl::IsOutOfRange(values.status())) values = absl::AbortedError(values.status().message());
  if (!values.ok()) co_return Fail(values.status());
  co_return values;
}

Task<absl::Status> ReadWrite::ConfirmReads() {
  unlocked_.Forbid();
  CO_RETURN_IF_ERROR(co_await AwaitWriters());
  if (unlocked_.empty()) co_return absl::OkStatus();
  CO_RETURN_IF_ERROR(CheckOpen());
  Spend(TimelineStep::Kind::kSession);
  co_return co_await FinishRead(co_await LockReadAhead({}, core_.Deadline()));
}

void ReadWrite::Foresee(std::vector<Lock> locks) {
  std::erase_if(locks, [this](const Lock& lock) {
    return lock.mode == LockMode::kExistence && IsPromised(lock.range.start);
  });
  // A leader of release 0.1.0 cannot mix reads under existence locks with others.
  if (core_.world().level().Allows(runtime::feature::kForeseenLocks))
    foreseen_.Set(std::move(locks));
}

Task<absl::StatusOr<Values>> ReadWrite::GetLast(std::vector<Key> keys, LockMode mode) {
  return LookUp({std::move(keys), mode, proto::AccessRequest::WAIT});
}

Task<absl::StatusOr<std::vector<bool>>> ReadWrite::TryLock(std::vector<Key> keys, LockMode mode) {
  Lookup lookup{std::move(keys), mode, proto::AccessRequest::SKIP};
  CO_ASSIGN_OR_RETURN(const Values values, co_await LookUp(std::move(lookup)));
  std::vector<bool> locked(values.size());
  for (size_t i = 0; i < values.size(); ++i) locked[i] = values[i].has_value();
  co_return locked;
}

Task<absl::StatusOr<std::vector<bool>>> ReadWrite::LockExistence(std::vector<Key> keys) {
  CO_ASSIGN_OR_RETURN(const Values found, co_await Get(keys, LockMode::kExistence));
  // An existence lock admits inserts, so an absent key needs a shared lock.
  std::vector<Key> absent;
  for (size_t i = 0; i < keys.size(); ++i) {
    if (!found[i]) absent.push_back(std::move(keys[i]));
  }
  CO_ASSIGN_OR_RETURN(const Values again, co_await Get(std::move(absent), LockMode::kShared));
  std::vector<bool> exist(found.size());
  for (size_t i = 0, next = 0; i < found.size(); ++i) exist[i] = found[i] || again[next++];
  co_return exist;
}

Task<absl::StatusOr<std::optional<Key>>> ReadWrite::LockUnchanged(std::vector<Lock> locks,
                                                                  Timestamp since) {
  constexpr size_t kLocksPerRequest = 4096;
  CO_RETURN_IF_ERROR(CheckOpen());
  Spend(TimelineStep::Kind::kSession);
  Watch watch{.since = since};
  absl::Status status;
  for (size_t next = 0; next < locks.size() && status.ok();) {
    std::vector<Lock> some;
    while (next < locks.size() && some.size() < kLocksPerRequest) {
      some.push_back(std::move(locks[next++]));
    }
    status = co_await LockAll(std::move(some), core_.Deadline(), &watch);
  }
  SpendOnLocks(TimelineStep::Kind::kLock);
  if (!status.ok()) co_return co_await FailRead(status);
  CO_RETURN_IF_ERROR(CheckOpen());
  co_return std::move(watch.changed);
}

std::unique_ptr<ReadOnly> ReadWrite::Snapshot(const ReadBound& bound) {
  return std::make_unique<SnapshotReads>(&core_, bound, &writes_);
}

Task<absl::Status> ReadWrite::HoldLocksThrough(Timestamp snapshot) {
  CO_RETURN_IF_ERROR(CheckOpen());
  read_through_ = std::max(read_through_, snapshot);
  co_return co_await FinishRead(absl::OkStatus());
}

Task<absl::StatusOr<Values>> ReadWrite::Peek(std::vector<Key> keys) {
  CO_RETURN_IF_ERROR(CheckOpen());
  SnapshotReads reads(&core_, {.single = true}, &writes_);
  co_return co_await reads.Get(std::move(keys));
}

Task<absl::StatusOr<ScanPage>> ReadWrite::PeekScan(ScanQuery query) {
  CO_RETURN_IF_ERROR(CheckOpen());
  SnapshotReads reads(&core_, {.single = true}, &writes_);
  co_return co_await reads.Scan(std::move(query));
}

Task<absl::Status> ReadWrite::FinishRead(absl::Status status) {
  // A lock that was lost before these rows were written would let them contradict an earlier read.
  if (status.ok() && state_ == State::kOpen && !ledger_.LastsThrough(read_through_)) {
    core_.world().experiments().Probe("txn.read_confirmed_locks");
    status = co_await ConfirmLocks(read_through_, core_.Deadline());
    SpendOnLocks(TimelineStep::Kind::kLock);
  }
  if (status.ok() && !promised_.empty()) status = co_await promised_.Extend(read_through_);
  if (status.ok()) co_return CheckOpen();
  co_return co_await FailRead(std::move(status));
}

absl::Status ReadWrite::FindWrites(Lookup* lookup) const {
  const size_t count = lookup->keys.size();
  lookup->values.resize(count);
  lookup->written.resize(count);
  lookup->done.resize(count);
  if (lookup->on_conflict == proto::AccessRequest::SKIP) return absl::OkStatus();
  for (size_t i = 0; i < count; ++i) {
    ASSIGN_OR_RETURN(std::optional<WriteBuffer::Value> own, FindWrite(writes_, lookup->keys[i]));
    if (!own && lookup->mode == LockMode::kExistence && foreseen_.WasFound(lookup->keys[i])) {
      own.emplace("");
    }
    if (!own) continue;
    lookup->values[i] = *std::move(own);
    lookup->written[i] = true;
    // A shared read of a buffered write needs no request. The commit will lock the key.
    lookup->done[i] = lookup->mode <= LockMode::kShared;
  }
  return absl::OkStatus();
}

Task<absl::StatusOr<Values>> ReadWrite::LookUp(Lookup lookup) {
  CO_RETURN_IF_ERROR(CheckOpen());
  Spend(TimelineStep::Kind::kSession);
  MonotonicTime deadline = core_.Deadline();
  absl::Status status = FindWrites(&lookup);
  while (status.ok()) {
    std::map<GroupId, std::vector<size_t>> positions;
    std::optional<ShardLocation> shard;
    for (size_t i = 0; i < lookup.keys.size(); ++i) {
      if (lookup.done[i]) continue;
      const Key& key = lookup.keys[i];
      if (!shard || !shard->range.Contains(key)) shard = core_.map().Find(key);
      if (!shard) co_return Fail(NoShard(PointRange(key)));
      positions[shard->group].push_back(i);
    }
    if (positions.empty()) break;
    if (lookup.on_conflict != proto::AccessRequest::SKIP) {
      lookup.foreseen = foreseen_.Take(core_.map());
      for (const auto& [group, locks] : lookup.foreseen) positions.try_emplace(group);
    }
    std::vector<Task<absl::Status>> tasks;
    tasks.reserve(positions.size());
    for (auto& [group, its] : positions) {
      ledger_.At(group);  // TX-DEADLOCK: each request names the groups of the others.
      tasks.push_back(LookUpIn(group, std::move(its), &lookup, deadline));
    }
    status = co_await AllOrFirstError(std::move(tasks));
    if (!status.ok()) status = co_await Recover(status, &deadline);
  }
  SpendOnLocks(TimelineStep::Kind::kRead);
  CO_RETURN_IF_ERROR(co_await FinishRead(std::move(status)));
  co_return std::move(lookup.values);
}

Task<absl::Status> ReadWrite::LookUpIn(GroupId group, std::vector<size_t> positions, Lookup* lookup,
                                       MonotonicTime deadline) {
  const bool only_locks = lookup->on_conflict == proto::AccessRequest::SKIP;
  LockedRead read{.group = group,
                  .on_conflict = lookup->on_conflict,
                  .may_follow = may_follow_ && lookup->mode >= LockMode::kExclusive};
  std::vector<Key>& get = read.wanted.get;
  read.locks.reserve(positions.size());
  for (const size_t i : positions) {
    if (!only_locks && !lookup->written[i]) get.push_back(lookup->keys[i]);
    read.locks.push_back({PointRange(lookup->keys[i]), lookup->mode});
  }
  const size_t own_cells = get.size();
  std::vector<Key> sought;
  if (const auto foreseen = lookup->foreseen.extract(group)) {
    for (Lock& lock : ledger_.Missing(group, std::move(foreseen.mapped()))) {
      if (lock.mode == LockMode::kExistence) get.push_back(sought.emplace_back(lock.range.start));
      read.locks.push_back(std::move(lock));
    }
  }
  if (read.locks.empty()) co_return absl::OkStatus();
  read.existence_gets = lookup->mode == LockMode::kExistence ? get.size() : sought.size();
  CO_ASSIGN_OR_RETURN(LockedRows reply, co_await Access(std::move(read), deadline));
  for (size_t i = 0; i < sought.size(); ++i) {
    if (reply.found.cells[own_cells + i]) foreseen_.Found(std::move(sought[i]));
  }
  size_t next = 0;
  for (const size_t i : positions) {
    lookup->done[i] = true;
    if (only_locks) {
      const Lock lock{PointRange(lookup->keys[i]), lookup->mode};
      if (ledger_.Missing(group, {lock}).empty()) lookup->values[i].emplace();
    } else if (!lookup->written[i]) {
      std::optional<storage::Cell>& cell = reply.found.cells[next++];
      if (cell) lookup->values[i] = std::move(cell->value);
    }
  }
  co_return absl::OkStatus();
}

Task<absl::StatusOr<ScanPage>> ReadWrite::Scan(ScanQuery query, LockMode mode) {
  CO_RETURN_IF_ERROR(CheckOpen());
  Spend(TimelineStep::Kind::kSession);
  MonotonicTime deadline = core_.Deadline();
  PageMaker page(query, &writes_);
  while (!page.done()) {
    absl::StatusOr<std::vector<PageMaker::Stretch>> stretches = page.NextStretches(core_.map());
    if (!stretches.ok()) co_return Fail(stretches.status());
    std::vector<Task<absl::Status>> tasks;
    for (PageMaker::Stretch& stretch : *stretches) {
      ledger_.At(stretch.group);  // TX-DEADLOCK: each request names the groups of the others.
      tasks.push_back(ScanIn(&stretch, mode, deadline));
    }
    const absl::Status read = co_await AllOrFirstError(std::move(tasks));
    SpendOnLocks(TimelineStep::Kind::kRead);
    if (!read.ok()) {
      const absl::Status recovered = co_await Recover(read, &deadline);
      if (!recovered.ok()) co_return co_await FailRead(recovered);
      continue;
    }
    deadline = core_.Deadline();  // A page may need any number of requests over deleted rows.
    CO_RETURN_IF_ERROR(CheckOpen());
    page.AddAll(*std::move(stretches));
  }
  CO_RETURN_IF_ERROR(co_await FinishRead(page.status()));
  co_return page.Take();
}

Task<absl::Status> ReadWrite::ScanIn(PageMaker::Stretch* stretch, LockMode mode,
                                     MonotonicTime deadline) {
  LockedRead read{.group = stretch->group,
                  .locks = {{stretch->query.range, mode}},
                  .wanted = {.scan = wire::WithinLimits(stretch->query)}};
  CO_ASSIGN_OR_RETURN(LockedRows reply, co_await Access(std::move(read), deadline));
  stretch->rows.reserve(reply.found.scanned.rows.size());
  for (storage::Row& row : reply.found.scanned.rows) {
    stretch->rows.push_back({std::move(row.key), std::move(row.value)});
  }
  stretch->rest = std::move(reply.found.scanned.rest);
  co_return absl::OkStatus();
}

// --- Writes ---

absl::Status ReadWrite::Put(Key key, std::string value) {
  if (const size_t limit = core_.options().value_bytes_max; value.size() > limit) {
    return absl::ResourceExhaustedError(
        absl::StrCat("a row has ", value.size(), " bytes; the limit is ", limit));
  }
  return Set(std::move(key), std::move(value));
}

absl::Status ReadWrite::Delete(Key key) { return Set(std::move(key), std::nullopt); }

absl::Status ReadWrite::Set(Key key, WriteBuffer::Value value) {
  RETURN_IF_ERROR(CheckOpen());
  if (!staged_.empty()) RETURN_IF_ERROR(after_staging_.Set(key, value));
  if (writes_.bytes() > core_.options().write_bytes_max / 2) sender().NoteWrite(key);
  RETURN_IF_ERROR(writes_.Set(std::move(key), std::move(value)));
  absl::Status spilled = spiller_.SpillIfFull();
  if (std::optional<SpilledRun> run = spiller_.TakeSpilled()) {
    sender().NoteSpill(*std::move(run), &writes_, ledger_);
  }
  return spilled;
}

void ReadWrite::RollBackTo(Savepoint savepoint) {
  if (staged_.empty()) return writes_.RollBackTo(savepoint);
  Fail(absl::FailedPreconditionError("the transaction has already sent its writes")).IgnoreError();
}

}  // namespace txn
