#include "txn/kernel/lock_segments.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "runtime/base/threshold.h"

namespace txn {
namespace {

// Limits on the removed segments that are kept for reuse, and on the memory of their keys.
constexpr runtime::Threshold kSpareSegmentsMax{128, 1};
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

std::optional<LockStrength> LockSegment::StrengthOf(const LockOwner& owner) const {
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
  if (IsPoint(range)) {
    const std::optional<LockStrength> held = StrengthOn(range.start, *owner);
    return held && Covers(*held, strength);
  }
  const auto at = FirstOf(range);
  const bool begins_before = at == segments_.end() || at->first > range.start;
  if (begins_before && !HoldsWords(range, at, *owner, strength)) return false;
  // The owner's later locks may have cut a range into many segments. So each step also looks at one
  // of its locks, and the search ends at one that covers the whole range.
  auto lock = owner->held.begin();
  for (auto segment = at; IsIn(segments_, segment, range); ++segment) {
    const std::optional<LockStrength> held = segment->second.StrengthOf(*owner);
    const bool holds = segment->second.entries() == 0
                           ? HoldsWords(range, std::next(segment), *owner, strength)
                           : held && Covers(*held, strength);
    if (!holds) return false;
    if (segment == at || lock == owner->held.end()) continue;
    if (Covers(lock->lock.strength(), strength) && lock->lock.range.Contains(range)) return true;
    ++lock;
  }
  return true;
}

bool LockSegments::HoldsWords(const KeyRange& range, Map::const_iterator next,
                              const LockOwner& owner, LockStrength strength) const {
  Key key = next == segments_.begin() ? range.start : std::max(range.start, std::prev(next)->first);
  for (; range.Contains(key) && (next == segments_.end() || key < next->first); key += '\0') {
    const LockWord* const word = words_.Find(key);
    const auto held = word == nullptr ? std::nullopt : word->segment.StrengthOf(owner);
    if (!held || !Covers(*held, strength)) return false;
  }
  return true;
}

std::optional<LockStrength> LockSegments::StrengthOn(const Key& key, const LockOwner& owner) const {
  if (const LockWord* const word = words_.Find(key)) return word->segment.StrengthOf(owner);
  const auto after = After(key);
  return after == segments_.begin() ? std::nullopt : std::prev(after)->second.StrengthOf(owner);
}

bool LockSegments::AnyOf(const KeyRange& range,
                         absl::FunctionRef<bool(const Segment&)> test) const {
  const bool is_point = IsPoint(range);
  if (const LockWord* const word = is_point ? words_.Find(range.start) : nullptr) {
    return test(word->segment);
  }
  bool words_are_due = !is_point;
  const auto any_word = [&] {
    // Each word is followed by a gap, as it would be in the order.
    const auto matches = [&](const LockWord* word) { return test(word->segment) || test({}); };
    return std::exchange(words_are_due, false) &&
           std::ranges::any_of(words_.Within(range), matches);
  };
  auto at = FirstOf(range);
  if ((at == segments_.end() || at->first > range.start) && any_word()) return true;
  for (; IsIn(segments_, at, range); ++at) {
    if ((at->second.entries() == 0 && any_word()) || test(at->second)) return true;
  }
  return false;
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

LockWord* LockSegments::WordFor(const Key& key) {
  if (LockWord* const word = words_.Find(key)) return word;
  const auto after = After(key);
  if (after != segments_.begin() && std::prev(after)->second.entries() > 0) return nullptr;
  return words_.Add(key);
}

void LockSegments::MoveIntoOrder(LockWord* word) {
  entries_ -= word->segment.entries();
  AddInOrder(PointRange(word->key), [word](Segment& segment) { segment = word->segment; });
  words_.Remove(word);
}

void LockSegments::Alter(Segment* segment, absl::FunctionRef<void(Segment&)> change) {
  entries_ -= segment->entries();
  change(*segment);
  entries_ += segment->entries();
}

void LockSegments::Add(const KeyRange& range, absl::FunctionRef<void(Segment&)> add) {
  if (IsPoint(range)) {
    if (LockWord* const word = WordFor(range.start)) return Alter(&word->segment, add);
  } else {
    for (LockWord* const word : words_.Within(range)) MoveIntoOrder(word);
  }
  AddInOrder(range, add);
}

void LockSegments::AddInOrder(const KeyRange& range, absl::FunctionRef<void(Segment&)> add) {
  if (range.empty()) return;
  auto next = Mutable(After(range.start));
  if (next != segments_.begin() && std::prev(next)->first == range.start) --next;
  const auto begin = CutAt(next, range.start);
  auto end = begin;
  while (IsIn(segments_, end, range)) ++end;
  if (!range.end.empty()) end = CutAt(end, range.end);
  last_found_ = std::next(begin);
  for (auto at = begin; at != end; ++at) Alter(&at->second, add);
}

void LockSegments::Remove(const KeyRange& range, absl::FunctionRef<void(Segment&)> remove) {
  if (LockWord* const word = IsPoint(range) ? words_.Find(range.start) : nullptr) {
    Alter(&word->segment, remove);
    if (word->segment.entries() == 0) words_.Remove(word);
    return;
  }
  auto at = Mutable(FirstOf(range));
  while (IsIn(segments_, at, range)) {
    Alter(&at->second, remove);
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
