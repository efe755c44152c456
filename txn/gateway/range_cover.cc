#include "txn/gateway/range_cover.h"

#include <algorithm>
#include <utility>

namespace txn {

namespace {

ptrdiff_t CommonPrefix(absl::string_view a, absl::string_view b) {
  return std::ranges::mismatch(a, b).in1 - a.begin();
}

}  // namespace

void RangeCover::AddKey(absl::string_view key) {
  Key* const end = ranges_.empty() ? nullptr : &ranges_.back().end;
  if (end == nullptr || end->empty() || key < *end || CommonPrefix(*end, key) < joined_prefix_ ||
      HasWallIn(*end, key)) {
    return Add(PointRange(Key(key)));
  }
  bytes_ -= end->size();
  end->assign(key.data(), key.size()).push_back('\0');
  bytes_ += end->size();
}

void RangeCover::Add(KeyRange range) {
  bytes_ += LockBytes(range);
  ranges_.push_back(std::move(range));
  if (bytes_ > 4 * bytes_max_) Ranges();
}

const std::vector<KeyRange>& RangeCover::Ranges() {
  if (!std::ranges::is_sorted(ranges_, {}, &KeyRange::start)) {
    std::ranges::sort(ranges_, {}, &KeyRange::start);
  }
  JoinOverlapping();
  for (bool joined = true; joined && bytes_ > bytes_max_;) joined = JoinClosest();
  return ranges_;
}

void RangeCover::JoinOverlapping() {
  size_t kept = 0;
  for (KeyRange& range : ranges_) {
    Key* const end = kept > 0 ? &ranges_[kept - 1].end : nullptr;
    if (end == nullptr || (!end->empty() && *end < range.start)) {
      if (KeyRange& place = ranges_[kept++]; &place != &range) place = std::move(range);
    } else if (!end->empty() && (range.end.empty() || range.end > *end)) {
      *end = std::move(range.end);
    }
  }
  ranges_.resize(kept);
  bytes_ = 0;
  for (const KeyRange& range : ranges_) bytes_ += LockBytes(range);
}

bool RangeCover::HasWallIn(const Key& end, absl::string_view next_start) const {
  const auto wall = walls_.lower_bound(end);
  return wall != walls_.end() && *wall <= next_start;
}

bool RangeCover::JoinClosest() {
  std::vector<std::pair<ptrdiff_t, size_t>> gaps;  // The common prefix, and the range before it.
  gaps.reserve(ranges_.size());
  for (size_t i = 0; i + 1 < ranges_.size(); ++i) {
    if (HasWallIn(ranges_[i].end, ranges_[i + 1].start)) continue;
    gaps.emplace_back(CommonPrefix(ranges_[i].end, ranges_[i + 1].start), i);
  }
  if (gaps.empty()) return false;
  const auto middle = gaps.begin() + std::ssize(gaps) / 2;
  std::ranges::nth_element(gaps, middle);
  joined_prefix_ = std::min(joined_prefix_, middle->first);
  for (auto gap = middle; gap != gaps.end(); ++gap) {
    ranges_[gap->second].end = ranges_[gap->second + 1].start;
  }
  JoinOverlapping();
  return true;
}

}  // namespace txn
