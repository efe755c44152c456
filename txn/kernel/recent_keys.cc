#include "txn/kernel/recent_keys.h"

#include <algorithm>
#include <utility>

namespace txn {
namespace {

constexpr runtime::Duration kRecentKeysAge = std::chrono::minutes(1);
constexpr size_t kRecentKeysBytesMax = size_t{2} << 20;

std::vector<KeyRange> UnionOfRanges(std::vector<KeyRange> ranges) {
  std::ranges::sort(ranges, {}, &KeyRange::start);
  std::vector<KeyRange> joined;
  for (KeyRange& range : ranges) {
    if (joined.empty() || !joined.back().Contains(range.start)) {
      joined.push_back(std::move(range));
    } else if (!joined.back().Contains(range)) {
      joined.back().end = std::move(range.end);
    }
  }
  return joined;
}

}  // namespace

void RecentKeys::Restart(Timestamp newest) {
  entries_.clear();
  bytes_ = 0;
  newest_ = std::max(newest_, newest);
  complete_after_ = newest_;
}

void RecentKeys::Add(const std::vector<Write>& writes, Timestamp committed) {
  if (committed > wanted_until_) return Restart(committed);
  std::vector<KeyRange> ranges;
  ranges.reserve(writes.size());
  for (const Write& write : writes) ranges.push_back(PointRange(write.key));
  Add(std::move(ranges), committed);
}

void RecentKeys::Add(std::vector<KeyRange> ranges, Timestamp committed) {
  if (committed > wanted_until_) return Restart(committed);
  size_t bytes = sizeof(Entry);
  for (const KeyRange& range : ranges) {
    bytes += sizeof(range) + range.start.size() + range.end.size();
  }
  bytes_ += bytes;
  newest_ = std::max(newest_, committed);
  entries_.push_back({std::move(ranges), committed, newest_, bytes});
  while (!entries_.empty() &&
         (bytes_ > kRecentKeysBytesMax || entries_.front().newest < newest_ - kRecentKeysAge)) {
    complete_after_ = entries_.front().newest;
    bytes_ -= entries_.front().bytes;
    entries_.pop_front();
  }
}

std::vector<KeyRange> RecentKeys::WrittenBetween(Timestamp after, Timestamp through) {
  wanted_until_ = std::max(newest_, through) + kRecentKeysAge;
  if (after < complete_after_) return {KeyRange()};
  std::vector<KeyRange> ranges;
  for (auto entry = std::ranges::upper_bound(entries_, after, {}, &Entry::newest);
       entry != entries_.end(); ++entry) {
    if (entry->committed <= after || entry->committed > through) continue;
    ranges.insert(ranges.end(), entry->ranges.begin(), entry->ranges.end());
  }
  return UnionOfRanges(std::move(ranges));
}

}  // namespace txn
