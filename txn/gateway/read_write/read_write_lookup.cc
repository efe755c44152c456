// How a transaction locks and reads single keys. It waits only for the groups that cannot answer in
// a plain call (TX-AT-ONCE).

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "runtime/base/threshold.h"
#include "runtime/world/experiments.h"
#include "txn/gateway/first_error.h"
#include "txn/gateway/read_write/read_write.h"
#include "txn/gateway/session_errors.h"

namespace txn {

using runtime::Task;
using storage::GroupId;

Task<absl::StatusOr<ReadResult>> ReadWrite::LookUp(Lookup lookup) {
  CO_RETURN_IF_ERROR(CheckOpen());
  // Such a read only asks whether the transaction is open, and must not wait for deferred locks.
  if (lookup.keys.empty()) co_return ReadResult();
  Spend(TimelineStep::Kind::kSession);
  const runtime::CancelScope* const cancel = co_await runtime::CurrentCancelScope();
  MonotonicTime deadline = core_.Deadline();
  absl::Status status = FindWrites(&lookup);
  FindKeptRows(&lookup);
  while (status.ok()) {
    LookupParts parts;
    if (const absl::Status routed = Route(&lookup, &parts); !routed.ok()) co_return Fail(routed);
    if (parts.empty()) break;
    const bool may_call = cancel == nullptr || !cancel->cancelled();
    std::vector<Task<absl::Status>> tasks;
    for (LookupPart& part : parts) {
      if (status.ok()) status = LookUpIn(&part, &lookup, may_call, deadline, &tasks);
    }
    if (status.ok() && !tasks.empty()) status = co_await AllOrFirstError(std::move(tasks));
    if (!status.ok()) status = co_await Recover(status, &deadline);
  }
  SpendOnLocks(TimelineStep::Kind::kRead);
  if (!status.ok() || !ReadsAreFinished()) {
    CO_RETURN_IF_ERROR(co_await FinishRead(std::move(status)));
  }
  if (lookup.on_conflict == proto::AccessRequest::SKIP) {
    co_return ReadResult{.locked = std::move(lookup.locked)};
  }
  co_return ReadResult{.values = std::move(lookup.values)};
}

Task<absl::StatusOr<ReadResult>> ReadWrite::LookUpLast(Lookup lookup) {
  foreseen_.Set({});  // They would wait without a limit, as a part of this request.
  StopDeferring();
  if (MustLockDeferred()) CO_RETURN_IF_ERROR(co_await FinishRead(absl::OkStatus()));
  has_last_lock_ = true;
  co_return co_await LookUp(std::move(lookup));
}

// A shard refuses keys that have left it. Recover() then drops these entries.
const ShardLocation* ReadWrite::ShardOf(const Key& key) {
  constexpr runtime::Threshold kEnteredMax{8, 1};
  for (const ShardLocation& shard : entered_) {
    if (shard.range.Contains(key)) return &shard;
  }
  std::optional<ShardLocation> shard = core_.map().Find(key);
  if (!shard) return nullptr;
  if (entered_.size() == kEnteredMax) entered_.clear();
  return &entered_.emplace_back(*std::move(shard));
}

absl::Status ReadWrite::Route(Lookup* lookup, LookupParts* parts) {
  const auto part_of = [parts](GroupId group) -> LookupPart& {
    const auto place = std::ranges::lower_bound(*parts, group, {}, &LookupPart::group);
    if (place != parts->end() && place->group == group) return *place;
    return *parts->insert(place, LookupPart{group});
  };
  for (size_t i = 0; i < lookup->keys.size(); ++i) {
    if (lookup->done[i]) continue;
    const ShardLocation* const shard = ShardOf(lookup->keys[i]);
    if (shard == nullptr) return NoShard(PointRange(lookup->keys[i]));
    part_of(shard->group).positions.push_back(i);
  }
  if (!parts->empty() && lookup->on_conflict != proto::AccessRequest::SKIP) {
    lookup->foreseen = foreseen_.Take(core_.map());
    for (const auto& [group, locks] : lookup->foreseen) part_of(group);
  }
  // TX-DEADLOCK: each request names the groups of the others.
  for (const LookupPart& part : *parts) ledger_.At(part.group);
  return absl::OkStatus();
}

absl::Status ReadWrite::LookUpIn(LookupPart* part, Lookup* lookup, bool may_call,
                                 MonotonicTime deadline, std::vector<Task<absl::Status>>* tasks) {
  LockedRead read = RequestFor(part, lookup);
  if (read.locks.empty()) return absl::OkStatus();
  RETURN_IF_ERROR(Sign(&read));
  if (LockedRows reply; may_call && TryAccess(&read, &reply)) {
    TakeRows(std::move(reply), part, lookup);
  } else {
    tasks->push_back(AwaitRows(std::move(read), part, lookup, deadline));
  }
  return absl::OkStatus();
}

LockedRead ReadWrite::RequestFor(LookupPart* part, Lookup* lookup) {
  const GroupId group = part->group;
  const bool only_locks = lookup->on_conflict == proto::AccessRequest::SKIP;
  LockedRead read = core_.NewRequest();
  read.group = group;
  read.on_conflict = lookup->on_conflict;
  read.may_defer = lookup->may_defer;
  AllowFollowing(*lookup, &read);
  // TX-LOCK-LATER: a distant row is kept, and then serves the reads of all its columns.
  const bool is_partial = lookup->mode == LockMode::kShared && lookup->columns != kAllColumns;
  part->columns = is_partial && HasDistantLeader(group) ? kAllColumns : lookup->columns;
  std::vector<Key>& get = read.wanted.get;
  read.locks.reserve(part->positions.size());
  for (const size_t i : part->positions) {
    if (!only_locks && !lookup->written[i]) get.push_back(lookup->keys[i]);
    read.locks.push_back({PointRange(lookup->keys[i]), lookup->mode, part->columns});
  }
  std::vector<Key>& sought = part->sought;
  if (const auto foreseen = lookup->foreseen.extract(group)) {
    for (Lock& lock : reads_.Missing(group, std::move(foreseen.mapped()))) {
      if (lock.mode == LockMode::kExistence) get.push_back(sought.emplace_back(lock.range.start));
      read.locks.push_back(std::move(lock));
    }
  }
  // Only a write waits for the locks of earlier writes. A read with NOWAIT must not.
  if (lookup->may_lock_later && !read.locks.empty())
    std::ranges::move(kept_rows_.TakePostponed(group), std::back_inserter(read.locks));
  read.existence_gets = lookup->mode == LockMode::kExistence ? get.size() : sought.size();
  return read;
}

Task<absl::Status> ReadWrite::AwaitRows(LockedRead read, LookupPart* part, Lookup* lookup,
                                        MonotonicTime deadline) {
  CO_ASSIGN_OR_RETURN(LockedRows reply, co_await AwaitAccess(std::move(read), deadline));
  TakeRows(std::move(reply), part, lookup);
  co_return absl::OkStatus();
}

void ReadWrite::TakeRows(LockedRows reply, LookupPart* part, Lookup* lookup) {
  RowsFound& found = reply.found;
  const GroupId group = part->group;
  const size_t own_cells = found.cells.size() - part->sought.size();
  for (size_t i = 0; i < part->sought.size(); ++i) {
    if (found.cells[own_cells + i]) foreseen_.Found(std::move(part->sought[i]));
  }
  if (reply.doubtful != 0) {
    core_.world().experiments().Probe("txn.block_follows");
    for (const size_t i : part->positions) followed_.Add(lookup->keys[i], reply.doubtful);
  }
  // The row of a proposed commit may never be stored.
  const bool keeps_rows = Covers({lookup->mode, part->columns}, {LockMode::kShared}) &&
                          !speculation_.follows_writers && !follows() && !reply.deferred &&
                          (lookup->mode > LockMode::kShared ? !core_.caller().LeadsHere(group)
                                                            : HasDistantLeader(group));
  size_t next = 0;
  for (const size_t i : part->positions) {
    lookup->done[i] = true;
    if (lookup->on_conflict == proto::AccessRequest::SKIP) {
      const Lock lock{PointRange(lookup->keys[i]), lookup->mode, part->columns};
      lookup->locked[i] = reads_.Missing(group, {lock}).empty();
    } else if (!lookup->written[i]) {
      std::optional<storage::Cell>& cell = found.cells[next++];
      if (cell) lookup->values[i] = std::move(cell->value);
      if (keeps_rows) kept_rows_.Add(lookup->keys[i], lookup->values[i], group, lookup->mode);
    }
  }
}

}  // namespace txn
