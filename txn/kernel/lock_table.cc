#include "txn/kernel/lock_table.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>

#include "runtime/base/check.h"

namespace txn {

const char* LockAnswerName(LockAnswer answer) {
  switch (answer) {
    case LockAnswer::kGranted:
      return "granted";
    case LockAnswer::kWaits:
      return "waits";
    case LockAnswer::kWounded:
      return "wounded";
    case LockAnswer::kPrepared:
      return "prepared";
    case LockAnswer::kOverloaded:
      return "overloaded";
  }
  return "?";
}

// --- Events ---

LockAnswer LockTable::Acquire(RequestId request, const TransactionId& transaction, const Age& age,
                              std::vector<Lock> wants, MonotonicTime now, OnConflict on_conflict) {
  CHECK(!waiters_.contains(request)) << "request " << request << " waits already";
  std::erase_if(wants, [](const Lock& want) { return want.range.empty(); });
  LockOwner& owner =
      owners_.try_emplace(transaction, LockOwner{.id = transaction, .age = age}).first->second;
  if (owner.wound != nullptr) return LockAnswer::kWounded;
  if (owner.prepared) return LockAnswer::kPrepared;
  Obstacles obstacles = Survey(owner, wants);
  if (on_conflict != OnConflict::kWound && !obstacles.victims.empty()) {
    obstacles.victims.clear();
    obstacles.must_wait = true;
  }
  if (IsFull(wants.size(), obstacles.growth_max)) {
    ++counts_.overloaded;
    ForgetIfIdle(&owner);
    return LockAnswer::kOverloaded;
  }
  std::vector<KeyRange> freed;
  for (LockOwner* const victim : obstacles.victims) {
    Wound(victim, WhyWounded(*victim, owner, wants, now), &freed);
  }
  // Enter this request before granting the victims' locks, so younger waiters stay behind it.
  if (obstacles.must_wait) {
    Wait(request, &owner, std::move(wants), now);
  } else {
    ++counts_.granted;
    Hold(&owner, std::move(wants), now);
    AddWantedRanges(owner, &freed);
    ForgetIfIdle(&owner);  // The request may have been empty.
  }
  GrantOn(std::move(freed), now);
  if (on_conflict == OnConflict::kPass) LetPass(request, now);
  return obstacles.must_wait ? LockAnswer::kWaits : LockAnswer::kGranted;
}

bool LockTable::GrantAtOnce(const TransactionId& transaction, const Age& age,
                            const std::vector<Lock>& wants, MonotonicTime now) {
  LockOwner& owner =
      owners_.try_emplace(transaction, LockOwner{.id = transaction, .age = age}).first->second;
  if (owner.wound != nullptr || owner.prepared || !owner.waiting.empty()) return false;
  const Obstacles obstacles = Survey(owner, wants);
  const bool free = !obstacles.must_wait && obstacles.victims.empty() &&
                    !IsFull(wants.size(), obstacles.growth_max);
  if (free) {
    ++counts_.granted;
    Hold(&owner, wants, now);
  }
  ForgetIfIdle(&owner);
  return free;
}

bool LockTable::TryAcquire(const TransactionId& transaction, const Age& age,
                           std::vector<Lock> wants, MonotonicTime now) {
  LockOwner& owner =
      owners_.try_emplace(transaction, LockOwner{.id = transaction, .age = age}).first->second;
  const bool free = owner.wound == nullptr && !IsBlocked(owner, wants);
  if (free) Hold(&owner, std::move(wants), now);
  std::vector<KeyRange> wanted;
  AddWantedRanges(owner, &wanted);
  ForgetIfIdle(&owner);
  GrantOn(std::move(wanted), now);
  return free;
}

bool LockTable::MarkPrepared(const TransactionId& transaction) {
  const auto found = owners_.find(transaction);
  if (found == owners_.end()) return false;
  LockOwner& owner = found->second;
  if (owner.wound != nullptr || !owner.waiting.empty()) return false;
  owner.prepared = true;
  return true;
}

void LockTable::Release(const TransactionId& transaction, MonotonicTime now) {
  const auto found = owners_.find(transaction);
  if (found == owners_.end()) return;
  std::vector<KeyRange> freed;
  Strip(&found->second, &freed);
  wounds_.erase(found->second.wound_number);
  owners_.erase(found);
  GrantOn(std::move(freed), now);
}

std::optional<LockConflict> LockTable::CancelRequest(RequestId request, MonotonicTime now) {
  const auto found = waiters_.find(request);
  if (found == waiters_.end()) return std::nullopt;
  ++counts_.cancelled;
  LockConflict why = WhyWaited(found->second, now);
  LockOwner* const owner = found->second.owner;
  std::vector<KeyRange> freed;
  StopWaiting(&found->second, &freed);
  ForgetIfIdle(owner);
  GrantOn(std::move(freed), now);
  return why;
}

void LockTable::LetPass(RequestId request, MonotonicTime now) {
  const auto found = waiters_.find(request);
  if (found == waiters_.end()) return;
  LockWaiter& waiter = found->second;
  const std::vector<Blocker> blockers = BlockersOf(waiter, WaitLimits(), /*steps=*/nullptr);
  waiter.passes = true;
  ++counts_.passed;
  std::vector<KeyRange> wanted;
  AddWantedRanges(*waiter.owner, &wanted);
  GrantOn(std::move(wanted), now);
  for (const Blocker& blocker : blockers) {
    if (blocker.waiter != nullptr) ++owners_.at(blocker.owner->id).passed;
  }
}

std::optional<LockConflict> LockTable::WhyWaits(RequestId request, MonotonicTime now) const {
  const auto found = waiters_.find(request);
  if (found == waiters_.end()) return std::nullopt;
  return WhyWaited(found->second, now);
}

void LockTable::Restore(const TransactionId& transaction, const Age& age,
                        const std::vector<KeyRange>& exclusive, MonotonicTime now) {
  const auto [found, added] =
      owners_.try_emplace(transaction, LockOwner{.id = transaction, .age = age});
  CHECK(added) << transaction << " is there already";
  LockOwner& owner = found->second;
  std::vector<Lock> locks;
  for (const KeyRange& range : exclusive) {
    if (!range.empty()) locks.push_back({range, LockMode::kExclusive});
  }
  const Obstacles obstacles = Survey(owner, locks);
  CHECK(obstacles.victims.empty() && !obstacles.must_wait)
      << "locks of " << transaction << " are taken";
  owner.prepared = true;
  Hold(&owner, std::move(locks), now);
}

LockEffects LockTable::TakeEffects() { return std::exchange(effects_, {}); }

// --- The rules ---

bool LockTable::MayWound(const LockOwner& requester, const LockOwner& holder) const {
  if (holder.prepared || options_.without.wound_wait) return false;
  return IsOlder(requester, holder);
}

bool LockTable::HoldsUp(const LockOwner& holder, const LockWaiter& waiter) const {
  if (holder.held.empty()) return false;
  return std::ranges::any_of(waiter.wants, [&](const Lock& want) {
    return segments_.AnyOf(want.range, [&](const LockSegments::Segment& segment) {
      const std::optional<LockStrength> held = segment.StrengthOf(holder);
      return held && Conflicts(*held, want.strength());
    });
  });
}

bool LockTable::Passes(const LockOwner& owner, bool passes, const LockWaiter& waiter) const {
  return (passes && IsPassable(*waiter.owner)) || HoldsUp(owner, waiter);
}

bool LockTable::OlderWaits(const LockSegments::Segment& segment, const LockOwner& owner,
                           LockStrength strength, bool passes) const {
  for (const LockSegments::Waiter& other : segment.waiters) {
    if (!IsOlder(*other.waiter->owner, owner)) return false;
    if (Conflicts(other.strength, strength) && !Passes(owner, passes, *other.waiter)) return true;
  }
  return false;
}

LockTable::Obstacles LockTable::Survey(const LockOwner& owner,
                                       const std::vector<Lock>& wants) const {
  Obstacles obstacles;
  for (const Lock& want : wants) {
    size_t last_entries = 0;
    size_t visited = 0;
    segments_.ForEach(want.range, [&](const LockSegments::Segment& segment) {
      last_entries = segment.entries();
      // Splitting at the range's start copies the first segment; at its end, the last one.
      if (visited++ == 0) obstacles.growth_max += last_entries;
      for (const LockSegments::Holder& holder : segment.holders) {
        if (holder.owner == &owner || !Conflicts(holder.strength, want.strength())) continue;
        if (MayWound(owner, *holder.owner)) {
          obstacles.victims.push_back(holder.owner);
        } else {
          obstacles.must_wait = true;
        }
      }
      obstacles.must_wait =
          obstacles.must_wait || OlderWaits(segment, owner, want.strength(), false);
    });
    // The lock adds one entry per segment, and splitting may add two segments.
    obstacles.growth_max += last_entries + visited + 2;
  }
  std::vector<LockOwner*>& victims = obstacles.victims;
  std::sort(victims.begin(), victims.end(),
            [](const LockOwner* a, const LockOwner* b) { return IsOlder(*a, *b); });
  victims.erase(std::unique(victims.begin(), victims.end()), victims.end());
  return obstacles;
}

bool LockTable::IsBeingCommitted(const KeyRange& range) const {
  return segments_.AnyOf(range, [](const LockSegments::Segment& segment) {
    return std::any_of(segment.holders.begin(), segment.holders.end(), [](const auto& holder) {
      return holder.strength.mode >= LockMode::kExclusive && holder.owner->prepared;
    });
  });
}

bool LockTable::IsBlocked(const LockOwner& owner, const std::vector<Lock>& wants,
                          bool passes) const {
  return std::any_of(wants.begin(), wants.end(), [&](const Lock& want) {
    const auto conflicts = [&](const LockSegments::Holder& holder) {
      return holder.owner != &owner && Conflicts(holder.strength, want.strength());
    };
    return segments_.AnyOf(want.range, [&](const LockSegments::Segment& segment) {
      return std::ranges::any_of(segment.holders, conflicts) ||
             OlderWaits(segment, owner, want.strength(), passes);
    });
  });
}

bool LockTable::IsFull(size_t wants, size_t growth_max) const {
  return locks_ + wants > options_.locks_max ||
         segments_.entries() + growth_max > options_.entries_max;
}

// --- Records and segments ---

template <typename Locks>
void LockTable::Hold(LockOwner* owner, Locks&& locks, MonotonicTime now) {
  constexpr size_t kUsualLocks = 8;
  bool widened = false;
  for (auto& lock : locks) {
    if (segments_.Holds(lock.range, owner, lock.strength())) continue;
    if (owner->held.empty()) owner->held.reserve(kUsualLocks);
    segments_.AddHolder(lock.range, owner, lock.strength());
    widened = widened || !IsPoint(lock.range);
    owner->held.push_back({std::move(lock), now});
    ++locks_;
  }
  if (widened && owner->held.size() >= owner->absorb_at) Absorb(owner);
}

void LockTable::Absorb(LockOwner* owner) {
  std::vector<HeldLock> all = std::exchange(owner->held, {});
  std::ranges::sort(all, {},
                    [](const HeldLock& one) -> const Key& { return one.lock.range.start; });
  std::map<LockStrength, KeyRange> furthest;  // For each strength, the kept lock that ends last.
  for (HeldLock& one : all) {
    const auto covers = [&one](const auto& kept) {
      return Covers(kept.first, one.lock.strength()) && kept.second.Contains(one.lock.range);
    };
    if (std::ranges::any_of(furthest, covers)) continue;
    furthest[one.lock.strength()] = one.lock.range;
    segments_.Join(one.lock.range);
    owner->held.push_back(std::move(one));
  }
  locks_ -= all.size() - owner->held.size();
  owner->absorb_at = std::max(owner->absorb_at, 2 * owner->held.size());
}

void LockTable::Wait(RequestId request, LockOwner* owner, std::vector<Lock> wants,
                     MonotonicTime now) {
  ++counts_.waited;
  LockWaiter& waiter =
      waiters_.try_emplace(request, LockWaiter{request, owner, std::move(wants), now})
          .first->second;
  owner->waiting.push_back(request);
  locks_ += waiter.wants.size();
  for (const Lock& want : waiter.wants) segments_.AddWaiter(want.range, &waiter, want.strength());
}

void LockTable::StopWaiting(LockWaiter* waiter, std::vector<KeyRange>* freed) {
  for (const Lock& want : waiter->wants) segments_.RemoveWaiter(want.range, waiter);
  for (Lock& want : waiter->wants) freed->push_back(std::move(want.range));
  locks_ -= waiter->wants.size();
  std::erase(waiter->owner->waiting, waiter->id);
  waiters_.erase(waiter->id);
}

void LockTable::Strip(LockOwner* owner, std::vector<KeyRange>* freed) {
  while (!owner->waiting.empty()) {
    const RequestId request = owner->waiting.front();
    effects_.ended.push_back({request, owner->id});
    StopWaiting(&waiters_.at(request), freed);
  }
  for (const HeldLock& held : owner->held) segments_.RemoveHolder(held.lock.range, owner);
  if (!waiters_.empty()) {
    for (HeldLock& held : owner->held) freed->push_back(std::move(held.lock.range));
  }
  locks_ -= owner->held.size();
  owner->held.clear();
  owner->held.shrink_to_fit();
}

void LockTable::Wound(LockOwner* victim, LockConflict why, std::vector<KeyRange>* freed) {
  CHECK(!victim->prepared) << "LockTable inv 4: " << victim->id << " is prepared";
  ++counts_.wounded;
  Strip(victim, freed);
  victim->wound = std::make_unique<LockConflict>(why);
  victim->wound_number = ++last_wound_;
  wounds_.emplace(victim->wound_number, victim);
  effects_.wounded.push_back(std::move(why));
  if (wounds_.size() > options_.wounds_max) {
    LockConflict forgotten;
    forgotten.loser = wounds_.begin()->second->wound->loser;
    *wounds_.begin()->second->wound = std::move(forgotten);
    wounds_.erase(wounds_.begin());
  }
}

void LockTable::GrantOn(std::vector<KeyRange> freed, MonotonicTime now) {
  for (bool again = true; again && !waiters_.empty();) {
    again = false;
    for (LockWaiter* const waiter : FirstInLine(freed)) {
      if (IsBlocked(*waiter->owner, waiter->wants, waiter->passes)) continue;
      ++counts_.granted;
      effects_.granted.push_back(waiter->id);
      LockOwner* const owner = waiter->owner;
      std::vector<Lock> wants = waiter->wants;
      std::vector<KeyRange> ignored;
      StopWaiting(waiter, &ignored);
      Hold(owner, std::move(wants), now);
      // A grant can unblock only requests of the same transaction: a request that blocked another
      // one while waiting still blocks it as a holder.
      AddWantedRanges(*owner, &freed);
      again = !owner->waiting.empty();
      if (again) break;
    }
  }
}

void LockTable::AddWantedRanges(const LockOwner& owner, std::vector<KeyRange>* ranges) const {
  for (const RequestId request : owner.waiting) {
    for (const Lock& want : waiters_.at(request).wants) ranges->push_back(want.range);
  }
}

std::vector<LockWaiter*> LockTable::FirstInLine(const std::vector<KeyRange>& freed) {
  std::vector<LockWaiter*> first;
  for (const KeyRange& range : freed) {
    segments_.ForEach(range, [&](const LockSegments::Segment& segment) {
      // An older transaction that waits for an exclusive lock blocks nearly all others.
      const LockWaiter* barrier = nullptr;
      LockStrength barred;
      for (const auto& [waiter, strength] : segment.waiters) {
        if (barrier != nullptr && waiter->owner != barrier->owner && Conflicts(barred, strength) &&
            !Passes(*waiter->owner, waiter->passes, *barrier)) {
          continue;
        }
        first.push_back(waiter);
        if (strength.mode < LockMode::kExclusive) continue;
        barrier = waiter;
        barred = strength;
      }
    });
  }
  std::sort(first.begin(), first.end(), [](const LockWaiter* a, const LockWaiter* b) {
    return a->passes != b->passes ? a->passes : GoesBefore(*a, *b);
  });
  first.erase(std::unique(first.begin(), first.end()), first.end());
  return first;
}

void LockTable::ForgetIfIdle(LockOwner* owner) {
  if (!owner->held.empty() || !owner->waiting.empty() || owner->prepared || owner->wound) return;
  owners_.erase(TransactionId(owner->id));
}

const LockOwner* LockTable::Find(const TransactionId& transaction) const {
  const auto found = owners_.find(transaction);
  return found == owners_.end() ? nullptr : &found->second;
}

}  // namespace txn
