// The queries of LockTable: holders, waiters, the wait-for graph and explanations of conflicts.
#include <algorithm>
#include <cstddef>
#include <map>

#include "runtime/base/check.h"
#include "txn/kernel/lock_table.h"

namespace txn {
namespace {

// The first of `wants` that conflicts with `lock`; null if none does.
const Lock* FirstConflict(const std::vector<Lock>& wants, const Lock& lock) {
  const auto found = std::find_if(wants.begin(), wants.end(), [&](const Lock& want) {
    return Conflicts(want.strength(), lock.strength()) && Overlap(want.range, lock.range);
  });
  return found == wants.end() ? nullptr : &*found;
}

LockConflict::Party PartyOf(const LockOwner& owner, LockMode mode, bool holds, Duration lasted) {
  return {.transaction = owner.id,
          .age = owner.age,
          .mode = mode,
          .holds = holds,
          .prepared = owner.prepared,
          .lasted = lasted};
}

// Returns one edge for each distinct request, in the order of the queue.
std::vector<WaitEdge> EdgesOf(std::vector<const LockWaiter*> waiters, bool passable) {
  std::ranges::sort(waiters,
                    [](const LockWaiter* a, const LockWaiter* b) { return GoesBefore(*a, *b); });
  waiters.erase(std::unique(waiters.begin(), waiters.end()), waiters.end());
  std::vector<WaitEdge> edges;
  edges.reserve(waiters.size());
  for (const LockWaiter* const waiter : waiters) {
    edges.push_back({waiter->id, waiter->owner->id, waiter->owner->age, passable});
  }
  return edges;
}

bool WithoutStepLimit() { return true; }

}  // namespace

bool LockTable::Holds(const TransactionId& transaction, const Lock& lock) const {
  const LockOwner* const owner = Find(transaction);
  return owner != nullptr && segments_.Holds(lock.range, owner, lock.strength());
}

std::optional<LockStrength> LockTable::StrengthOn(const TransactionId& transaction,
                                                  const Key& key) const {
  const LockOwner* const owner = Find(transaction);
  return owner == nullptr ? std::nullopt : segments_.StrengthOn(key, *owner);
}

bool LockTable::IsContended(const TransactionId& transaction, const Lock& lock, bool passes) const {
  const auto contends = [&](const LockOwner* other, LockStrength strength) {
    return other->id != transaction && Conflicts(strength, lock.strength());
  };
  if (Holds(transaction, lock)) return false;
  return segments_.AnyOf(lock.range, [&](const LockSegments::Segment& segment) {
    bool is_free = true;
    for (const auto& [holder, strength] : segment.holders) {
      if (!contends(holder, strength)) continue;
      if (!holder->prepared) return true;
      is_free = false;
    }
    return std::ranges::any_of(segment.waiters, [&](const LockSegments::Waiter& one) {
      const bool yields =
          passes && is_free && !one.waiter->passes && IsPassable(*one.waiter->owner);
      return contends(one.waiter->owner, one.strength) && !yields;
    });
  });
}

const std::vector<HeldLock>& LockTable::HeldBy(const TransactionId& transaction) const {
  static const auto* const kNothing = new std::vector<HeldLock>();
  const LockOwner* const owner = Find(transaction);
  return owner == nullptr ? *kNothing : owner->held;
}

const LockConflict* LockTable::WoundOf(const TransactionId& transaction) const {
  const LockOwner* const owner = Find(transaction);
  return owner == nullptr ? nullptr : owner->wound.get();
}

bool LockTable::prepared(const TransactionId& transaction) const {
  const LockOwner* const owner = Find(transaction);
  return owner != nullptr && owner->prepared;
}

const std::vector<RequestId>& LockTable::RequestsOf(const TransactionId& transaction) const {
  static const auto* const kNone = new std::vector<RequestId>();
  const LockOwner* const owner = Find(transaction);
  return owner == nullptr ? *kNone : owner->waiting;
}

std::optional<RequestId> LockTable::FindRequest(const TransactionId& transaction,
                                                const std::vector<Lock>& wants) const {
  for (const RequestId request : RequestsOf(transaction)) {
    if (waiters_.at(request).wants == wants) return request;
  }
  return std::nullopt;
}

// --- The wait-for graph ---

std::vector<WaitEdge> LockTable::WaitersFor(const TransactionId& holder) const {
  if (waiters_.empty()) return {};
  std::vector<const LockWaiter*> found;
  for (const HeldLock& held : HeldBy(holder)) {
    segments_.ForEach(held.lock.range, [&](const LockSegments::Segment& segment) {
      for (const auto& [waiter, strength] : segment.waiters) {
        if (waiter->owner->id != holder && Conflicts(held.lock.strength(), strength))
          found.push_back(waiter);
      }
    });
  }
  return EdgesOf(std::move(found), false);
}

std::vector<WaitEdge> LockTable::WaitersBehind(RequestId request,
                                               const TransactionId& known) const {
  const LockWaiter& ahead = waiters_.at(request);
  const LockOwner* const holder = Find(known);
  std::vector<const LockWaiter*> found;
  for (const Lock& want : ahead.wants) {
    segments_.ForEach(want.range, [&](const LockSegments::Segment& segment) {
      const std::optional<LockStrength> held = holder ? segment.StrengthOf(*holder) : std::nullopt;
      if (held && Covers(*held, want.strength()) && Conflicts(*held, want.strength())) return;
      for (auto at = segment.waiters.rbegin(); IsOlder(*ahead.owner, *at->waiter->owner); ++at) {
        if (Conflicts(want.strength(), at->strength) &&
            !Passes(*at->waiter->owner, at->waiter->passes, ahead)) {
          found.push_back(at->waiter);
        }
      }
    });
  }
  return EdgesOf(std::move(found), IsPassable(*ahead.owner));
}

std::optional<LockConflict> LockTable::WhyWaitsFor(const WaitEdge& edge,
                                                   const TransactionId& blocker,
                                                   MonotonicTime now) const {
  const auto found = waiters_.find(edge.request);
  if (found == waiters_.end()) return std::nullopt;
  const LockOwner* const owner = Find(blocker);
  if (owner == nullptr || owner == found->second.owner) return std::nullopt;
  std::optional<Blocker> first;
  if (HoldsUp(*owner, found->second)) {
    first = {owner, nullptr};
  } else {
    VisitBlockers(found->second, Blocking::kWaiters, WithoutStepLimit, [&](const Blocker& one) {
      if (one.owner != owner) return GoOn::kInSegment;
      if (!first || Precedes(one, *first)) first = one;
      return GoOn::kInNextSegment;
    });
  }
  if (!first) return std::nullopt;
  const bool passable = first->waiter != nullptr && IsPassable(*owner);
  return passable == edge.passable ? ConflictWith(found->second, *first, now) : std::nullopt;
}

// --- Views ---

std::vector<LockView> LockTable::ListLocks(size_t locks_max) const {
  std::vector<LockView> views;
  for (const auto& [id, owner] : owners_) AppendLocks(id, locks_max - views.size(), &views);
  return views;
}

std::vector<WaitView> LockTable::ListWaits(size_t requests_max, size_t waits_for_max) const {
  std::vector<WaitView> views;
  for (const auto& [id, waiter] : waiters_) {
    if (views.size() == requests_max) break;
    WaitView view{id, waiter.owner->id, waiter.owner->age, waiter.wants, waiter.since, {}};
    const WaitLimits limits{.holders = waits_for_max, .waiters = waits_for_max};
    for (const Blocker& blocker : BlockersOf(waiter, limits, /*steps=*/nullptr)) {
      view.waits_for.push_back(blocker.owner->id);
    }
    views.push_back(std::move(view));
  }
  return views;
}

std::optional<TransactionId> LockTable::TransactionAfter(
    const std::optional<TransactionId>& after) const {
  const auto next = after ? owners_.upper_bound(*after) : owners_.begin();
  return next == owners_.end() ? std::nullopt : std::optional(next->first);
}

void LockTable::AppendLocks(const TransactionId& transaction, size_t locks_max,
                            std::vector<LockView>* views) const {
  const LockOwner* const owner = Find(transaction);
  for (size_t i = 0; owner != nullptr && i < std::min(locks_max, owner->held.size()); ++i) {
    const HeldLock& held = owner->held[i];
    views->push_back({transaction, owner->age, held.lock, held.since, owner->prepared});
  }
}

std::optional<WaitView> LockTable::WaitOf(const TransactionId& transaction,
                                          const WaitLimits& limits, size_t* steps) const {
  const std::vector<RequestId>& requests = RequestsOf(transaction);
  if (requests.empty()) return std::nullopt;
  const LockWaiter& waiter = waiters_.at(requests.front());
  WaitView view{waiter.id, transaction, waiter.owner->age, {}, waiter.since, {}};
  const auto wants = static_cast<ptrdiff_t>(std::min(limits.wants, waiter.wants.size()));
  view.wants.assign(waiter.wants.begin(), waiter.wants.begin() + wants);
  const std::vector<Blocker> blockers = BlockersOf(waiter, limits, steps);
  for (const bool holds : {true, false}) {
    for (const Blocker& blocker : blockers) {
      if ((blocker.waiter == nullptr) == holds) view.waits_for.push_back(blocker.owner->id);
    }
  }
  return view;
}

void LockTable::VisitBlockers(const LockWaiter& waiter, Blocking kind,
                              absl::FunctionRef<bool()> may_step,
                              absl::FunctionRef<GoOn(const Blocker&)> visit) const {
  const auto visit_holders = [&](const LockSegments::Segment& segment, LockStrength strength) {
    for (const LockSegments::Holder& holder : segment.holders) {
      if (!may_step()) return GoOn::kNo;
      if (holder.owner == waiter.owner || !Conflicts(holder.strength, strength)) continue;
      if (const GoOn next = visit({holder.owner, nullptr}); next != GoOn::kInSegment) return next;
    }
    return GoOn::kInNextSegment;
  };
  const auto visit_waiters = [&](const LockSegments::Segment& segment, LockStrength strength) {
    for (const auto& [other, wanted] : segment.waiters) {
      if (!IsOlder(*other->owner, *waiter.owner)) break;
      if (!may_step()) return GoOn::kNo;
      if (!Conflicts(wanted, strength) || Passes(*waiter.owner, waiter.passes, *other)) continue;
      if (const GoOn next = visit({other->owner, other}); next != GoOn::kInSegment) return next;
    }
    return GoOn::kInNextSegment;
  };
  for (const Lock& want : waiter.wants) {
    const auto ends = [&](const LockSegments::Segment& segment) {
      if (!may_step()) return true;
      return (kind == Blocking::kHolders ? visit_holders(segment, want.strength())
                                         : visit_waiters(segment, want.strength())) == GoOn::kNo;
    };
    if (segments_.AnyOf(want.range, ends)) return;
  }
}

bool LockTable::Precedes(const Blocker& a, const Blocker& b) {
  if (a.owner != b.owner) return IsOlder(*a.owner, *b.owner);
  if (a.waiter == nullptr || b.waiter == nullptr) return a.waiter == nullptr && b.waiter != nullptr;
  return a.waiter->id < b.waiter->id;
}

std::vector<LockTable::Blocker> LockTable::BlockersOf(const LockWaiter& waiter,
                                                      const WaitLimits& limits,
                                                      size_t* steps) const {
  std::map<TransactionId, Blocker> found;  // One transaction may block in many segments.
  for (const Blocking kind : {Blocking::kHolders, Blocking::kWaiters}) {
    size_t room = kind == Blocking::kHolders ? limits.holders : limits.waiters;
    if (room == 0) continue;
    size_t taken = 0;
    const auto may_step = [&] { return ++taken <= limits.steps || found.empty(); };
    VisitBlockers(waiter, kind, may_step, [&](const Blocker& one) {
      const auto [known, is_new] = found.try_emplace(one.owner->id, one);
      if (Precedes(one, known->second)) known->second = one;
      return is_new && --room == 0 ? GoOn::kNo : GoOn::kInSegment;
    });
    if (steps != nullptr) *steps += taken;
  }
  std::vector<Blocker> blockers;
  blockers.reserve(found.size());
  for (const auto& [id, blocker] : found) blockers.push_back(blocker);
  std::ranges::sort(blockers, Precedes);
  return blockers;
}

LockConflict LockTable::WhyWounded(const LockOwner& victim, const LockOwner& winner,
                                   const std::vector<Lock>& wants, MonotonicTime now) const {
  for (const HeldLock& held : victim.held) {
    const Lock* const want = FirstConflict(wants, held.lock);
    if (want == nullptr) continue;
    return {.kind = LockConflict::Kind::kWounded,
            .loser = PartyOf(victim, held.lock.mode, true, now - held.since),
            .other = PartyOf(winner, want->mode, false, Duration::zero()),
            .range = Intersection(want->range, held.lock.range)};
  }
  CHECK(false) << "LockTable: " << victim.id << " holds nothing that " << winner.id << " wants";
  return {};
}

LockConflict LockTable::WhyWaited(const LockWaiter& waiter, MonotonicTime now) const {
  // Each try of a request asks this, so it must not walk the queue.
  std::optional<Blocker> oldest;
  const auto take_first = [&oldest](const Blocker& one) {
    if (!oldest || Precedes(one, *oldest)) oldest = one;
    return GoOn::kInNextSegment;
  };
  // Prefer to report a holder as the cause, rather than another waiter.
  VisitBlockers(waiter, Blocking::kHolders, WithoutStepLimit, take_first);
  if (!oldest) VisitBlockers(waiter, Blocking::kWaiters, WithoutStepLimit, take_first);
  CHECK(oldest) << "LockTable inv 2: request " << waiter.id << " waits for nobody";
  std::optional<LockConflict> conflict = ConflictWith(waiter, *oldest, now);
  CHECK(conflict) << "LockTable: request " << waiter.id << " waits for no lock of "
                  << oldest->owner->id;
  return *std::move(conflict);
}

std::optional<LockConflict> LockTable::ConflictWith(const LockWaiter& waiter,
                                                    const Blocker& blocker, MonotonicTime now) {
  const auto conflict = [&](const Lock& lock, MonotonicTime since) -> std::optional<LockConflict> {
    const Lock* const want = FirstConflict(waiter.wants, lock);
    if (want == nullptr) return std::nullopt;
    return LockConflict{
        .kind = LockConflict::Kind::kWaited,
        .loser = PartyOf(*waiter.owner, want->mode, false, now - waiter.since),
        .other = PartyOf(*blocker.owner, lock.mode, blocker.waiter == nullptr, now - since),
        .range = Intersection(want->range, lock.range)};
  };
  if (blocker.waiter == nullptr) {
    for (const HeldLock& held : blocker.owner->held) {
      if (auto found = conflict(held.lock, held.since)) return *std::move(found);
    }
  } else {
    for (const Lock& want : blocker.waiter->wants) {
      if (auto found = conflict(want, blocker.waiter->since)) return *std::move(found);
    }
  }
  return std::nullopt;
}

}  // namespace txn
