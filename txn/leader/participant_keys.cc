// How a participant hands locks to its successor or to the child of a split (TX-BEQUEST).
#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/base/threshold.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/experiments.h"
#include "txn/calls/calls.h"
#include "txn/leader/participant.h"
#include "txn/shard/errors.h"

namespace txn {

using runtime::Timestamp;

namespace {

// A bequest must fit in one message or log entry. The transactions beyond it lose their locks.
constexpr runtime::Threshold kBequestBytesMax{3 << 20, 100};

// Describes a transaction with its locks on `keys`.
proto::Bequest::Holder HolderOf(const TransactionId& id, const Age& age, const LockTable& table,
                                const KeySet& keys) {
  std::vector<Lock> locks;
  for (const HeldLock& held : table.HeldBy(id)) {
    for (const KeyRange& both : keys.Within(held.lock.range))
      locks.push_back({both, held.lock.mode, held.lock.columns});
  }
  proto::Bequest::Holder holder;
  wire::Encode(id, holder.mutable_id());
  wire::Encode(age, holder.mutable_age());
  wire::Encode(locks, holder.mutable_locks());
  return holder;
}

bool HoldsIn(const LockTable& table, const TransactionId& id, const KeyRange& range) {
  return std::ranges::any_of(
      table.HeldBy(id), [&range](const HeldLock& one) { return Overlap(one.lock.range, range); });
}

// Whether the promise of `id` counts for `range`. A request that skipped all its keys got a promise
// without a lock. That promise covers the next lock, which may be granted during a hand-over.
bool IsPromisedIn(const LockTable& table, const TransactionId& id, const KeyRange& range) {
  return table.HeldBy(id).empty() || HoldsIn(table, id, range);
}

// Concatenated messages parse as one, with all their holders.
void AppendIfRoom(proto::Bequest::Holder holder, std::string* bequest) {
  proto::Bequest one;
  *one.add_holders() = std::move(holder);
  if (bequest->size() + one.ByteSizeLong() <= kBequestBytesMax) one.AppendToString(bequest);
}

template <typename Request, typename Reply>
runtime::Task<void> TellHeir(const ShardContext* context, runtime::Method<Request, Reply> method,
                             GroupId heir, Request request) {
  const MonotonicTime deadline = runtime::Now() + context->options.calls.attempt_max;
  // The child's location is unknown until this node has applied the split.
  while (!context->caller.LeaderOf(heir) && runtime::Now() < deadline) {
    if (!(co_await runtime::SleepFor(context->options.calls.backoff_max)).ok()) co_return;
  }
  (co_await context->caller.Call(method, heir, std::move(request), deadline)).IgnoreError();
}

}  // namespace

std::string Participant::Bequeath() const {
  std::string bequest;
  for (const auto& [id, open] : open_) {
    // This leader may refuse a commit without logging that, so the locks must end here (TX-ONCE).
    if (open.asked_to_commit || open.committing) continue;
    proto::Bequest::Holder holder = HolderOf(id, open.age, locks_.table(), {});
    if (holder.locks().empty()) continue;  // It was wounded, or has nothing to lose.
    wire::Encode(open.ballot, holder.mutable_ballot());
    holder.set_moved_in(open.moved_in);
    holder.set_silent_for((runtime::Now() - open.heard_at).count());
    wire::Encode(open.heirs, holder.mutable_heirs());
    AppendIfRoom(std::move(holder), &bequest);
  }
  return bequest;
}

void Participant::Inherit(const std::string& bytes, const ShardDescriptor& descriptor) {
  proto::Bequest bequest;
  if (!bequest.ParseFromString(bytes)) return;
  for (const proto::Bequest::Holder& holder : bequest.holders()) {
    const TransactionId id = wire::Decode(holder.id());
    // TX-ALIVE: the silence continues, or each hand-over would renew the locks of a dead gateway.
    Open open{.heard_at = runtime::Now() - runtime::Duration(holder.silent_for()),
              .age = wire::Decode(holder.age()),
              .ballot = holder.has_ballot() ? wire::Decode(holder.ballot()) : *locks_.ballot(),
              .moved_in = holder.moved_in()};
    for (const uint64_t heir : holder.heirs()) open.heirs.emplace_back(heir);
    absl::StatusOr<std::vector<Lock>> locks = wire::Decode(holder.locks());
    if (!locks.ok() || open_.contains(id)) continue;
    context_.world.experiments().Probe("txn.locks_inherited");
    if (locks_.TryAcquire(id, open.age, *std::move(locks))) open_.emplace(id, std::move(open));
  }
  // The predecessor may have handed over before it applied a split.
  RangeChanged(descriptor);
}

absl::StatusOr<std::string> Participant::Close(const GroupPtr& group, KeySet keys, GroupId child) {
  RETURN_IF_ERROR(CheckLeads(group));
  std::string bequest;
  if (!closes_keys_) return bequest;
  if (closed_) {
    return absl::FailedPreconditionError(
        absl::StrCat("shard ", group->id().value(), " is being split at another key"));
  }
  for (auto& [id, open] : open_) {
    if (open.committing) continue;
    proto::Bequest::Holder holder = HolderOf(id, open.age, locks_.table(), keys);
    if (holder.locks().empty()) continue;
    open.suspended = true;
    if (open.asked_to_commit) continue;
    open.heirs.push_back(child);
    holder.set_silent_for((runtime::Now() - open.heard_at).count());
    AppendIfRoom(std::move(holder), &bequest);
  }
  closed_ = std::move(keys);
  ++key_changes_;
  return bequest;
}

void Participant::Reopen() {
  closed_.reset();
  for (auto& [id, open] : open_) open.suspended = false;
}

Timestamp Participant::GuardedIn(const KeyRange& range) const {
  Timestamp latest = read_through_;
  for (const auto& [id, open] : open_) {
    if (HoldsIn(locks_.table(), id, range)) latest = std::max(latest, open.guard);
    if (IsPromisedIn(locks_.table(), id, range)) latest = std::max(latest, open.promised);
  }
  return latest;
}

bool Participant::StopPromising(const KeyRange& range) {
  promises_from_ = runtime::Now() + context_.options.participant.guard_length;
  return std::ranges::none_of(open_, [&](const auto& one) {
    return !context_.truetime.After(one.second.promised) &&
           IsPromisedIn(locks_.table(), one.first, range);
  });
}

void Participant::SettleGuard(const GroupPtr& group, const TransactionId& id,
                              const Outcome& outcome) {
  const auto open = open_.find(id);
  if (open == open_.end()) return;
  Timestamp& guard = open->second.guard;
  guard = std::min(guard, outcome.committed.value_or(Timestamp::Min()));
  group->GuardEnded();
}

void Participant::RangeChanged(const ShardDescriptor& descriptor) {
  ++key_changes_;
  if (!locks_.ballot()) return;
  const auto stays = [&](const HeldLock& one) { return descriptor.keys.Contains(one.lock.range); };
  for (auto& [id, open] : open_) {
    if (open.committing || std::ranges::all_of(locks_.table().HeldBy(id), stays)) continue;
    open.moved_in = std::max(open.moved_in, descriptor.generation);
  }
}

void Participant::KeepHeirsAlive(const Attempt& attempt) {
  const auto open = open_.find(attempt.id);
  if (open == open_.end()) return;
  for (const GroupId heir : open->second.heirs) {
    proto::KeepAliveRequest request;
    wire::Encode(attempt.id, request.mutable_id());
    wire::Encode(attempt.age, request.mutable_age());
    scope_.Spawn(TellHeir(&context_, kKeepAlive, heir, std::move(request)));
  }
}

void Participant::ReleaseHeirs(const TransactionId& id, Timestamp committed) {
  const auto open = open_.find(id);
  if (open == open_.end()) return;
  for (const GroupId heir : open->second.heirs) {
    proto::ReleaseRequest request;
    wire::Encode(id, request.mutable_id());
    request.set_committed(committed.nanoseconds());
    scope_.Spawn(TellHeir(&context_, kRelease, heir, std::move(request)));
  }
}

}  // namespace txn
