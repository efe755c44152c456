#include "txn/kernel/lock_segments.h"

#include <algorithm>
#include <utility>

namespace txn {
namespace {

// Limits on the removed segments that are kept for reuse, and on the memory of their keys.
constexpr size_t kSpareSegmentsMax = 128;
constexpr size_t kSpareKeyBytesMax = 64;

// Returns the position of `owner` among the holders, or its insertion point.
template <typename Holders>
auto PlaceOf(Holders& holders, const LockOwner& owner) {
  return std::lower_bound(holders.begin(), holders.end(), owner,
                          [](const LockSegments::Holder& holder, const LockOwner& other) {
                            return IsOlder(*holder.owner, other);
                          });
}

// Returns the position of `waiter` among the waiters, or its insertion point.
template <typename Waiters>
auto PlaceOf(Waiters& waiters, const LockWaiter& waiter) {
  return std::lower_bound(waiters.begin(), waiters.end(), waiter,
                          [](const LockSegments::Waiter& before, const LockWaiter& other) {
                            return GoesBefore(*before.waiter, other);
                          });
}

}  // namespace

std::optional<LockStrength> LockSegments::Segment::StrengthOf(const LockOwner& owner) const {
  const auto place = PlaceOf(holders, owner);
  if (place == holders.end() || place->owner != &owner) return std::nullopt;
  return place->strength;
}

void LockSegments::AddHolder(const KeyRange& range, LockOwner* owner, LockStrength strength) {
  Add(range, [&](Segment& segment) {
    const auto place = PlaceOf(segment.holders, *owner);
    if (place != segment.holders.end() && place->owner == owner) {
      place->strength = Combined(place->strength, strength);
    } else {
      segment.holders.insert(place, {owner, strength});
    }
  });
}

void LockSegments::AddWaiter(const KeyRange& range, LockWaiter* waiter, LockStrength strength) {
  Add(range, [&](Segment& segment) {
    const auto place = PlaceOf(segment.waiters, *waiter);
    if (place != segment.waiters.end() && place->waiter == waiter) {
      place->strength = Combined(place->strength, strength);
    } else {
      segment.waiters.insert(place, {waiter, strength});
    }
  });
}

void LockSegments::RemoveHolder(const KeyRange& range, const LockOwner* owner) {
  Remove(range, [&](Segment& segment) {
    const auto place = PlaceOf(segment.holders, *owner);
    if (place != segment.holders.end() && place->owner == owner) segment.holders.erase(place);
  });
}

void LockSegments::RemoveWaiter(const KeyRange& range, const LockWaiter* waiter) {
  Remove(range, [&](Segment& segment) {
    const auto place = PlaceOf(segment.waiters, *waiter);
    if (place != segment.waiters.end() && place->waiter == waiter) segment.waiters.erase(place);
  });
}

void LockSegments::Join(const KeyRange& range) {
  Remove(range, [](Segment&) {});
}

bool LockSegments::Holds(const KeyRange& range, const LockOwner* owner,
                         LockStrength strength) const {
  if (range.empty()) return true;
  // The keys before the first segment have no locks.
  const auto at = FirstOf(range);
  if (at == segments_.end() || at->first > range.start) return false;
  // The owner's later locks may have cut a range into many segments. So each step also looks at one
  // of its locks, and the search ends at one that covers the whole range.
  auto lock = owner->held.begin();
  for (auto segment = at; IsIn(segments_, segment, range); ++segment) {
    const std::optional<LockStrength> held = segment->second.StrengthOf(*owner);
    if (!held || !Covers(*held, strength)) return false;
    if (segment == at || lock == owner->held.end()) continue;
    if (Covers(lock->lock.strength(), strength) && lock->lock.range.Contains(range)) return true;
    ++lock;
  }
  return true;
}

LockSegments::Map::const_iterator LockSegments::After(const Key& key) const {
  const bool still_right =
      (last_found_ == segments_.end() || key < last_found_->first) &&
      (last_found_ == segments_.begin() || std::prev(last_found_)->first <= key);
  if (!still_right) last_found_ = segments_.upper_bound(key);
  return last_found_;
}

LockSegments::Map::const_iterator LockSegments::FirstOf(const KeyRange& range) const {
  if (range.empty()) return segments_.end();
  const auto after = After(range.start);
  return after == segments_.begin() ? after : std::prev(after);
}

LockSegments::Map::iterator LockSegments::CutAt(Map::iterator next, const Key& key) {
  if (next != segments_.end() && next->first == key) return next;
  Segment segment = next == segments_.begin() ? Segment() : std::prev(next)->second;
  entries_ += segment.entries();
  if (spare_.empty()) return segments_.emplace_hint(next, key, std::move(segment));
  Map::node_type node = std::move(spare_.back());
  spare_.pop_back();
  node.key() = key;
  node.mapped() = std::move(segment);
  return segments_.insert(next, std::move(node));
}

template <typename AddTo>
void LockSegments::Add(const KeyRange& range, AddTo add) {
  if (range.empty()) return;
  auto next = Mutable(After(range.start));
  if (next != segments_.begin() && std::prev(next)->first == range.start) --next;
  const auto begin = CutAt(next, range.start);
  auto end = begin;
  while (IsIn(segments_, end, range)) ++end;
  if (!range.end.empty()) end = CutAt(end, range.end);
  last_found_ = std::next(begin);
  for (auto at = begin; at != end; ++at) {
    entries_ -= at->second.entries();
    add(at->second);
    entries_ += at->second.entries();
  }
}

template <typename RemoveFrom>
void LockSegments::Remove(const KeyRange& range, RemoveFrom remove) {
  auto at = Mutable(FirstOf(range));
  while (IsIn(segments_, at, range)) {
    entries_ -= at->second.entries();
    remove(at->second);
    entries_ += at->second.entries();
    at = JoinWithPrevious(at);
  }
  // The segment after the range may now equal the last one in the range.
  if (at != segments_.end()) JoinWithPrevious(at);
}

LockSegments::Map::iterator LockSegments::JoinWithPrevious(Map::iterator at) {
  const bool equal =
      at == segments_.begin() ? at->second.entries() == 0 : std::prev(at)->second == at->second;
  if (!equal) return std::next(at);
  entries_ -= at->second.entries();
  const auto next = std::next(at);
  if (last_found_ == at) last_found_ = next;
  Map::node_type node = segments_.extract(at);
  if (spare_.size() < kSpareSegmentsMax && node.key().capacity() <= kSpareKeyBytesMax) {
    node.mapped() = {};
    spare_.push_back(std::move(node));
  }
  return next;
}

}  // namespace txn
