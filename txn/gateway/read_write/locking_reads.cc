#include "txn/gateway/read_write/locking_reads.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/base/threshold.h"
#include "txn/calls/program_page.h"
#include "txn/gateway/first_error.h"
#include "txn/gateway/session_errors.h"
#include "txn/gateway/writes/write_reader.h"

namespace txn {

using runtime::Task;
using storage::GroupId;

namespace {

constexpr runtime::Threshold kWatchedKeysPerRequest{4096, 1};

proto::AccessRequest::OnConflict OnConflictFor(AtConflict at_conflict) {
  if (at_conflict == AtConflict::kSkip) return proto::AccessRequest::SKIP;
  return at_conflict == AtConflict::kWait ? proto::AccessRequest::WOUND
                                          : proto::AccessRequest::WAIT;
}

using Stretches = std::vector<PageMaker::Stretch>;

// Returns what each page reads next. A round asks no group twice, or the second reply could hide
// that the locks of the first were lost. So a page sits out if an earlier one asks the same group.
absl::StatusOr<std::vector<Stretches>> NextRound(const std::vector<PageMaker>& pages,
                                                 const ShardMap& map) {
  std::vector<Stretches> round(pages.size());
  std::set<GroupId> asked;
  const auto is_asked = [&asked](const PageMaker::Stretch& one) {
    return asked.contains(one.group);
  };
  for (size_t i = 0; i < pages.size(); ++i) {
    if (pages[i].done()) continue;
    ASSIGN_OR_RETURN(Stretches next, pages[i].NextStretches(map));
    // A page that comes back to a group, in another of its ranges, stops there.
    for (auto one = next.begin(); one != next.end(); ++one) {
      if (std::ranges::find(next.begin(), one, one->group, &PageMaker::Stretch::group) == one)
        continue;
      next.erase(one, next.end());
      break;
    }
    if (std::ranges::any_of(next, is_asked)) continue;
    for (size_t j = 0; i + 1 < pages.size() && j < next.size(); ++j) asked.insert(next[j].group);
    round[i] = std::move(next);
  }
  return round;
}

}  // namespace

// --- Single keys ---

Task<absl::StatusOr<ReadResult>> LockingReads::Get(ReadQuery query) {
  if (query.at_conflict == AtConflict::kWaitLast) locker_.waits().NoteLastLock();
  CO_RETURN_IF_ERROR(state_.CheckOpen());
  if (query.keys.empty()) co_return ReadResult();
  state_.times.Spend(TimelineStep::Kind::kSession);
  const runtime::CancelScope* const cancel = co_await runtime::CurrentCancelScope();
  MonotonicTime deadline = state_.core.Deadline();
  Lookup lookup{query, *query.lock, state_.ColumnsToLock(*query.lock, query.columns)};
  // 1. Look into the write buffer.
  absl::Status status = FindWrites(&lookup);
  state_.hooks.BeforeLookup(&lookup);
  for (; status.ok(); lookup.parts.clear()) {
    // 2. Find the group of each remaining key.
    if (const absl::Status routed = Route(&lookup); !routed.ok()) co_return state_.Fail(routed);
    if (lookup.parts.empty()) break;
    // 3. Each group's leader locks its keys, and reads their rows.
    const bool may_call = cancel == nullptr || !cancel->cancelled();
    std::vector<Task<absl::Status>> tasks;
    for (LookupPart& part : lookup.parts) {
      if (status.ok()) status = GetPart(&part, &lookup, may_call, deadline, &tasks);
    }
    if (status.ok() && !tasks.empty()) status = co_await AllOrFirstError(std::move(tasks));
    if (!status.ok()) status = co_await locker_.keeper().Recover(status, &deadline);
  }
  state_.times.SpendOnLocks(TimelineStep::Kind::kRead);
  // 4. Make sure that the earlier reads still hold.
  if (!status.ok() || !state_.is_open() || !state_.reads.IsLockedThroughNewest()) {
    CO_RETURN_IF_ERROR(co_await Finish(std::move(status)));
  }
  co_return std::move(lookup.result);
}

absl::Status LockingReads::FindWrites(Lookup* lookup) const {
  const std::vector<Key>& keys = lookup->query.keys;
  lookup->written.resize(keys.size());
  lookup->done.resize(keys.size());
  if (lookup->skips()) {
    lookup->result.locked.resize(keys.size());
    return absl::OkStatus();
  }
  lookup->result.values.resize(keys.size());
  for (size_t i = 0; i < keys.size(); ++i) {
    ASSIGN_OR_RETURN(std::optional<WriteBuffer::Value> own,
                     FindWrite(state_.writes.buffer(), keys[i]));
    if (!own) continue;
    lookup->result.values[i] = *std::move(own);
    lookup->written[i] = true;
    // A shared read of a buffered write needs no request. The commit will lock the key.
    lookup->done[i] = lookup->mode <= LockMode::kShared;
  }
  return absl::OkStatus();
}

LookupPart& Lookup::PartFor(GroupId group) {
  auto* const place = std::ranges::lower_bound(parts, group, {}, &LookupPart::group);
  if (place != parts.end() && place->group == group) return *place;
  return *parts.insert(place, LookupPart{group, columns});
}

absl::Status LockingReads::Route(Lookup* lookup) {
  const std::vector<Key>& keys = lookup->query.keys;
  for (size_t i = 0; i < keys.size(); ++i) {
    if (lookup->done[i]) continue;
    const ShardLocation* const shard = locker_.keeper().ShardOf(keys[i]);
    if (shard == nullptr) return NoShard(PointRange(keys[i]));
    lookup->PartFor(shard->group).positions.push_back(i);
  }
  // TX-DEADLOCK: each request names the groups of the others.
  for (const LookupPart& part : lookup->parts) state_.ledger.At(part.group);
  return absl::OkStatus();
}

absl::Status LockingReads::GetPart(LookupPart* part, Lookup* lookup, bool may_call,
                                   MonotonicTime deadline, std::vector<Task<absl::Status>>* tasks) {
  LockedRead read = RequestFor(*part, *lookup);
  state_.hooks.BeforePart(*lookup, part, &read);
  if (read.locks.empty()) return absl::OkStatus();
  RETURN_IF_ERROR(locker_.Sign(&read));
  if (LockedRows reply; may_call && locker_.TryAccess(&read, &reply)) {
    TakeRows(&read, &reply, *part, lookup);
  } else {
    tasks->push_back(AwaitRows(std::move(read), part, lookup, deadline));
  }
  return absl::OkStatus();
}

LockedRead LockingReads::RequestFor(const LookupPart& part, const Lookup& lookup) {
  const ReadQuery& query = lookup.query;
  LockedRead read = state_.core.NewRequest();
  read.group = part.group;
  read.on_conflict = OnConflictFor(query.at_conflict);
  read.lock_is_optional = query.lock_is_optional && query.at_conflict == AtConflict::kWait;
  read.locks.reserve(part.positions.size());
  for (const size_t i : part.positions) {
    read.locks.push_back({PointRange(query.keys[i]), lookup.mode, part.columns});
    if (!lookup.skips() && !lookup.written[i]) read.wanted.get.push_back(query.keys[i]);
  }
  if (lookup.mode == LockMode::kExistence) read.existence_gets = read.wanted.get.size();
  return read;
}

Task<absl::Status> LockingReads::AwaitRows(LockedRead read, const LookupPart* part, Lookup* lookup,
                                           MonotonicTime deadline) {
  CO_ASSIGN_OR_RETURN(LockedRows reply, co_await locker_.AwaitAccess(&read, deadline));
  TakeRows(&read, &reply, *part, lookup);
  co_return absl::OkStatus();
}

void LockingReads::TakeRows(LockedRead* read, LockedRows* reply, const LookupPart& part,
                            Lookup* lookup) {
  size_t next = 0;
  for (const size_t i : part.positions) {
    lookup->done[i] = true;
    if (lookup->skips()) {
      const Lock lock{PointRange(lookup->query.keys[i]), lookup->mode, part.columns};
      lookup->result.locked[i] = state_.reads.Missing(part.group, {lock}).empty();
    } else if (!lookup->written[i]) {
      std::optional<storage::Cell>& cell = reply->found.cells[next++];
      if (cell) lookup->result.values[i] = std::move(cell->value);
    }
  }
  state_.hooks.AfterPart(*lookup, part, *read, *reply);
  state_.core.Recycle(std::move(*read));
}

// The caller has read these keys in a snapshot, and judges the result (TX-FIRST-WRITER).
Task<absl::StatusOr<ReadResult>> LockingReads::FindChange(ReadQuery query) {
  CO_RETURN_IF_ERROR(state_.CheckOpen());
  state_.times.Spend(TimelineStep::Kind::kSession);
  Locker::Watch watch{.since = *query.changed_since};
  for (size_t next = 0; next < query.keys.size();) {
    std::vector<Lock> locks;
    while (next < query.keys.size() && locks.size() < kWatchedKeysPerRequest) {
      locks.push_back({PointRange(std::move(query.keys[next++])), *query.lock});
    }
    const absl::Status locked =
        co_await locker_.LockAll(std::move(locks), state_.core.Deadline(), &watch);
    state_.times.SpendOnLocks(TimelineStep::Kind::kLock);
    if (!locked.ok()) co_return co_await locker_.waits().FailRead(locked);
  }
  CO_RETURN_IF_ERROR(state_.CheckOpen());
  co_return ReadResult{.changed = std::move(watch.changed)};
}

// --- Ranges ---

Task<absl::StatusOr<ReadResult>> LockingReads::ScanInTurn(ReadQuery query) {
  ReadResult result;
  for (ScanQuery& scan : std::exchange(query.scans, {})) {
    ReadQuery one = query;
    one.scans.push_back(std::move(scan));
    CO_ASSIGN_OR_RETURN(ReadResult its, co_await Scan(std::move(one)));
    result.pages.push_back(std::move(its.pages.front()));
  }
  co_return result;
}

Task<absl::StatusOr<ReadResult>> LockingReads::Scan(ReadQuery query) {
  CO_RETURN_IF_ERROR(state_.CheckOpen());
  state_.times.Spend(TimelineStep::Kind::kSession);
  MonotonicTime deadline = state_.core.Deadline();
  std::vector<PageMaker> pages;
  pages.reserve(query.scans.size());
  for (ScanQuery& scan : query.scans) pages.emplace_back(std::move(scan), &state_.writes.buffer());
  while (!std::ranges::all_of(pages, &PageMaker::done)) {
    absl::StatusOr<std::vector<Stretches>> round = NextRound(pages, state_.core.map());
    if (!round.ok()) co_return state_.Fail(round.status());
    std::vector<Task<absl::Status>> tasks;
    for (Stretches& stretches : *round) {
      for (PageMaker::Stretch& stretch : stretches) {
        state_.ledger.At(
            stretch.group);  // TX-DEADLOCK: each request names the groups of the others.
        tasks.push_back(ScanIn(&stretch, &query, deadline));
      }
    }
    const absl::Status read = co_await AllOrFirstError(std::move(tasks));
    state_.times.SpendOnLocks(TimelineStep::Kind::kRead);
    if (!read.ok()) {
      const absl::Status recovered = co_await locker_.keeper().Recover(read, &deadline);
      if (!recovered.ok()) co_return co_await locker_.waits().FailRead(recovered);
      continue;
    }
    deadline = state_.core.Deadline();  // A page may need any number of requests over deleted rows.
    CO_RETURN_IF_ERROR(state_.CheckOpen());
    for (size_t i = 0; i < pages.size(); ++i) pages[i].AddAll(std::move((*round)[i]));
  }
  absl::Status status;
  for (const PageMaker& page : pages) status.Update(page.status());
  CO_RETURN_IF_ERROR(co_await Finish(std::move(status)));
  ReadResult result;
  result.pages.reserve(pages.size());
  for (PageMaker& page : pages) {
    ScanPage& rows = result.pages.emplace_back(page.Take());
    if (query.program != nullptr) CO_RETURN_IF_ERROR(RunOnFetchedPage(*query.program, &rows));
  }
  co_return result;
}

Task<absl::Status> LockingReads::ScanIn(PageMaker::Stretch* stretch, const ReadQuery* query,
                                        MonotonicTime deadline) {
  const LockMode mode = *query->lock;
  LockedRead read{
      .group = stretch->group,
      .locks = {{stretch->query.range, mode, state_.ColumnsToLock(mode, stretch->query.columns)}},
      .wanted = {.scan = wire::WithinLimits(stretch->query)},
      .lock_is_optional = query->lock_is_optional};
  CO_ASSIGN_OR_RETURN(LockedRows reply, co_await locker_.Access(std::move(read), deadline));
  stretch->rows.reserve(reply.found.scanned.rows.size());
  for (storage::Row& row : reply.found.scanned.rows) {
    stretch->rows.push_back({std::move(row.key), std::move(row.value)});
  }
  stretch->rest = std::move(reply.found.scanned.rest);
  co_return absl::OkStatus();
}

// --- The end of a read ---

// TX-TRUE-READS: an earlier read that does not hold through these rows could contradict them.
Task<absl::Status> LockingReads::Finish(absl::Status status) {
  if (status.ok()) status = co_await state_.hooks.ExtendAfterRead();
  if (status.ok() && !locker_.HoldsThroughNewest())
    status = co_await locker_.ConfirmThroughNewest();
  if (status.ok()) co_return state_.CheckOpen();
  co_return co_await locker_.waits().FailRead(std::move(status));
}

}  // namespace txn
