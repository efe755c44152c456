#include "txn/kernel/range_set.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/hash/hash.h"

namespace txn {

size_t RangeSet::BitOf(const Key& key) const { return absl::Hash<Key>()(key) % filter_.size(); }

void RangeSet::Add(const KeyRange& range) {
  if (range.empty()) return;
  if (IsPoint(range)) {
    filter_.set(BitOf(range.start));
  } else {
    filter_.set();
  }
  KeyRange whole = range;
  auto at = ends_.upper_bound(whole.start);
  if (at != ends_.begin()) {
    const auto before = std::prev(at);
    if (before->second.empty() || before->second >= whole.start) at = before;
  }
  while (at != ends_.end() && (whole.end.empty() || at->first <= whole.end)) {
    whole.start = std::min(whole.start, at->first);
    if (at->second.empty() || (!whole.end.empty() && at->second > whole.end)) {
      whole.end = at->second;
    }
    bytes_ -= LockBytes({at->first, at->second});
    at = ends_.erase(at);
  }
  bytes_ += LockBytes(whole);
  ends_.emplace_hint(at, std::move(whole.start), std::move(whole.end));
}

void RangeSet::RemoveWithin(const KeyRange& range) {
  auto at = ends_.lower_bound(range.start);
  while (at != ends_.end() &&
         (range.end.empty() || (!at->second.empty() && at->second <= range.end))) {
    bytes_ -= LockBytes({at->first, at->second});
    at = ends_.erase(at);
  }
}

bool RangeSet::Contains(const KeyRange& range) const {
  if (IsPoint(range) && !filter_.test(BitOf(range.start))) return false;
  const auto after = ends_.upper_bound(range.start);
  if (after == ends_.begin()) return false;
  const auto found = std::prev(after);
  return found->second.empty() || (!range.end.empty() && range.end <= found->second);
}

bool RangeSet::Overlaps(const KeyRange& range) const {
  if (range.empty()) return false;
  const auto after = range.end.empty() ? ends_.end() : ends_.lower_bound(range.end);
  if (after == ends_.begin()) return false;
  const Key& end = std::prev(after)->second;
  return end.empty() || end > range.start;
}

}  // namespace txn
