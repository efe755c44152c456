#include "storage/store/scans/dead_stretches.h"

#include <leveldb/write_batch.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "storage/coding.h"
#include "storage/store/stored_key.h"

namespace storage {
namespace {

// What an entry of a container takes besides the bytes of its keys.
constexpr size_t kStretchOverhead = 128;

size_t MemoryOfRange(absl::string_view start, absl::string_view end) {
  return kStretchOverhead + start.size() + end.size();
}

StoreMoment LaterMoment(const StoreMoment& a, const StoreMoment& b) {
  return {std::max(a.timestamp, b.timestamp), std::max(a.writes, b.writes)};
}

StoreMoment EarlierMoment(const StoreMoment& a, const StoreMoment& b) {
  return {std::min(a.timestamp, b.timestamp), std::min(a.writes, b.writes)};
}

// Lists the keys that a batch gives a version. Removing versions brings no row back: garbage
// collection removes a deletion last, and a group that is being removed cannot be read.
class WrittenPrefixes final : public leveldb::WriteBatch::Handler {
 public:
  void Put(const leveldb::Slice& key, const leveldb::Slice& /*value*/) override {
    const absl::string_view stored_key(key.data(), key.size());
    if (!IsDataKey(stored_key)) return;
    const absl::StatusOr<DataKeyParts> parts = SplitDataKey(stored_key);
    if (!parts.ok() || IsPiecePrefix(parts->prefix)) return;
    AppendFixed32(static_cast<uint32_t>(parts->prefix.size()), &prefixes_);
    prefixes_.append(parts->prefix.data(), parts->prefix.size());
  }
  void Delete(const leveldb::Slice& /*key*/) override {}

  const std::string& prefixes() const { return prefixes_; }

 private:
  std::string prefixes_;
};

// Removes the first prefix from a list that WrittenPrefixes has made, and returns it.
absl::string_view TakeWrittenPrefix(absl::string_view* prefixes) {
  const absl::string_view first = prefixes->substr(sizeof(uint32_t), ReadFixed32(prefixes->data()));
  prefixes->remove_prefix(sizeof(uint32_t) + first.size());
  return first;
}

// Returns what remains of `stretches` without `holes`. Both are sorted by start.
std::vector<DeadStretch> WithoutHoles(std::vector<DeadStretch> stretches,
                                      const std::vector<KeyRange>& holes) {
  std::vector<DeadStretch> remains;
  auto hole = holes.begin();
  for (DeadStretch& rest : stretches) {
    for (; hole != holes.end() && hole->start < rest.stored.end; ++hole) {
      if (rest.stored.start < hole->start) {
        remains.push_back({{rest.stored.start, hole->start}, rest.weight, rest.since});
      }
      rest.stored.start = std::max(rest.stored.start, hole->end);
      if (rest.stored.empty()) break;  // This hole may reach into the next stretch.
    }
    if (!rest.stored.empty()) remains.push_back(std::move(rest));
  }
  return remains;
}

}  // namespace

// --- Writes ---

size_t DeadStretches::Written::bytes() const {
  size_t sum = sizeof(Written) + prefixes.size();
  for (const KeyRange& stored : adopted) sum += MemoryOfRange(stored.start, stored.end);
  return sum;
}

void DeadStretches::BeginWrite(const leveldb::WriteBatch& changes,
                               const std::vector<KeyRange>& adopted) {
  const uint64_t number = ++writes_begun_;
  WrittenPrefixes written;
  if (!changes.Iterate(&written).ok() || (written.prefixes().empty() && adopted.empty())) return;
  {
    // From here on, Add() cuts these keys out of what it adds.
    const std::lock_guard lock(mutex_);
    written_.push_back({number, written.prefixes(), {}});
    for (const KeyRange& keys : adopted) {
      CutOutRange(written_.back().adopted.emplace_back(StoredData(keys)));
    }
    written_bytes_ += written_.back().bytes();
    for (; written_bytes_ > bytes_max_; written_.pop_front()) {
      written_bytes_ -= written_.front().bytes();
      unlisted_write_ = written_.front().number;
    }
    if (stretches_.empty()) return;
  }
  for (absl::string_view prefixes = written.prefixes(); !prefixes.empty();) {
    const std::lock_guard lock(mutex_);  // For one key, so that a large batch delays no read.
    CutOut(TakeWrittenPrefix(&prefixes));
    ForgetIfFull();
  }
}

void DeadStretches::CutOut(absl::string_view prefix) {
  const auto found = Containing(prefix);
  if (found == stretches_.end()) return;
  std::string start = found->first;
  Stretch upper = found->second;
  Erase(found);
  std::string after = PrefixAfter(prefix);
  // It is unknown on which side the deleted keys are. Reads correct the weights.
  if (start < prefix && after < upper.end) upper.weight /= 2;
  if (start < prefix) {
    Insert(std::move(start), {std::string(prefix), upper.weight, upper.since, upper.used});
  }
  if (after < upper.end) Insert(std::move(after), std::move(upper));
}

void DeadStretches::CutOutRange(const KeyRange& stored) {
  auto next = Containing(stored.start);
  if (next == stretches_.end()) next = stretches_.lower_bound(stored.start);
  while (next != stretches_.end() && next->first < stored.end) {
    std::string start = next->first;
    Stretch upper = next->second;
    next = Erase(next);
    if (start < stored.start) {
      Insert(std::move(start), {stored.start, upper.weight, upper.since, upper.used});
    }
    if (stored.end < upper.end) Insert(stored.end, std::move(upper));
  }
}

// --- What reads have found ---

void DeadStretches::Add(const std::vector<DeadStretch>& found, uint64_t writes_seen) {
  if (found.empty()) return;
  const std::lock_guard lock(mutex_);
  if (unlisted_write_ > writes_seen) return;
  KeyRange all = found.front().stored;
  for (const DeadStretch& one : found) {
    Join(one);
    ListPart(one);
    all = {std::min(all.start, one.stored.start), std::max(all.end, one.stored.end)};
  }
  // The read has not seen the writes that followed its view.
  for (auto it = written_.rbegin(); it != written_.rend() && it->number > writes_seen; ++it) {
    for (const KeyRange& stored : it->adopted) CutOutRange(stored);
    for (absl::string_view prefixes = it->prefixes; !prefixes.empty();) {
      const absl::string_view prefix = TakeWrittenPrefix(&prefixes);
      if (all.Contains(prefix)) CutOut(prefix);
    }
  }
  ForgetIfFull();
}

void DeadStretches::Join(const DeadStretch& found) {
  std::string start = found.stored.start;
  Stretch joined{found.stored.end, found.weight, found.since, ++uses_};
  auto other = stretches_.lower_bound(start);
  if (other != stretches_.begin() && std::prev(other)->second.end >= start) --other;
  for (; other != stretches_.end() && other->first <= joined.end; other = Erase(other)) {
    start = std::min(start, other->first);
    joined.end = std::max(joined.end, other->second.end);
    joined.weight += other->second.weight;
    joined.since = LaterMoment(joined.since, other->second.since);
  }
  Insert(std::move(start), std::move(joined));
}

void DeadStretches::ListPart(const DeadStretch& found) {
  const StoreMoment before = parts_.empty() ? unlisted_since_ : parts_.back().all_since;
  parts_.push_back({found.stored, found.since, LaterMoment(before, found.since)});
  part_bytes_ += MemoryOfRange(found.stored.start, found.stored.end);
  for (; part_bytes_ > bytes_max_; parts_.pop_front()) {
    part_bytes_ -= MemoryOfRange(parts_.front().stored.start, parts_.front().stored.end);
    unlisted_since_ = parts_.front().all_since;
  }
}

void DeadStretches::DropLight(const std::vector<std::string>& starts) {
  for (const std::string& start : starts) {
    const std::lock_guard lock(mutex_);
    const auto found = stretches_.find(start);
    if (found != stretches_.end() && found->second.weight < heavy_) Erase(found);
  }
}

// --- Lookups ---

bool DeadStretches::Covers(absl::string_view prefix, StoreMoment read) {
  const std::lock_guard lock(mutex_);
  const auto found = Containing(prefix);
  if (found == stretches_.end() || !read.Includes(found->second.since)) return false;
  found->second.used = ++uses_;
  return true;
}

std::vector<DeadStretch> DeadStretches::Find(KeyRange* stored, ScanOrder order, size_t count,
                                             StoreMoment read) {
  const std::lock_guard lock(mutex_);
  auto first = Containing(stored->start);
  if (first == stretches_.end()) first = stretches_.lower_bound(stored->start);
  auto last = stretches_.lower_bound(stored->end);
  auto edge = order == ScanOrder::kForward ? first : last;
  if (order == ScanOrder::kForward) {
    for (; edge != last && count > 0; --count) ++edge;
    stored->start = edge == last ? stored->end : edge->first;
    last = edge;
  } else {
    for (; edge != first && count > 0; --count) --edge;
    stored->end = edge == first ? stored->start : std::prev(edge)->second.end;
    first = edge;
  }
  std::vector<DeadStretch> found;
  bool whole = true;
  for (; first != last; ++first) {
    Stretch& stretch = first->second;
    if (!read.Includes(EarlierMoment(stretch.since, unlisted_since_))) continue;
    whole &= read.Includes(stretch.since);
    stretch.used = ++uses_;
    found.push_back({{first->first, stretch.end}, stretch.weight, stretch.since});
  }
  if (!whole) {
    const KeyRange all{found.front().stored.start, found.back().stored.end};
    found = WithoutHoles(std::move(found), PartsAfter(read, all));
  }
  if (order == ScanOrder::kReverse) std::ranges::reverse(found);
  return found;
}

std::vector<KeyRange> DeadStretches::PartsAfter(StoreMoment read, const KeyRange& stored) const {
  std::vector<KeyRange> ranges;
  for (auto it = parts_.rbegin(); it != parts_.rend() && !read.Includes(it->all_since); ++it) {
    const KeyRange& part = it->stored;
    if (read.Includes(it->since) || part.end <= stored.start || part.start >= stored.end) continue;
    // The parts of a queue follow each other, and make one range.
    if (ranges.empty() || part.end < ranges.back().start || part.start > ranges.back().end) {
      ranges.push_back(part);
    }
    if (part.start < ranges.back().start) ranges.back().start = part.start;
    if (part.end > ranges.back().end) ranges.back().end = part.end;
  }
  std::ranges::sort(ranges, {}, &KeyRange::start);
  return ranges;
}

size_t DeadStretches::bytes() const {
  const std::lock_guard lock(mutex_);
  return stretch_bytes_ + part_bytes_ + written_bytes_;
}

// --- The map of stretches ---

DeadStretches::Stretches::iterator DeadStretches::Containing(absl::string_view prefix) {
  auto found = stretches_.upper_bound(prefix);
  if (found == stretches_.begin()) return stretches_.end();
  --found;
  return prefix < found->second.end ? found : stretches_.end();
}

void DeadStretches::Insert(std::string start, Stretch stretch) {
  stretch_bytes_ += MemoryOfRange(start, stretch.end);
  stretches_.emplace(std::move(start), std::move(stretch));
}

DeadStretches::Stretches::iterator DeadStretches::Erase(Stretches::iterator stretch) {
  stretch_bytes_ -= MemoryOfRange(stretch->first, stretch->second.end);
  return stretches_.erase(stretch);
}

// Frees a quarter of the memory. Light stretches go first, so a bulk load, which leaves one between
// any two of its rows, displaces no heavy one.
void DeadStretches::ForgetIfFull() {
  if (stretch_bytes_ <= bytes_max_) return;
  std::vector<Stretches::iterator> all;
  all.reserve(stretches_.size());
  for (auto it = stretches_.begin(); it != stretches_.end(); ++it) all.push_back(it);
  std::ranges::sort(all, {}, [this](Stretches::iterator one) {
    return std::pair(one->second.weight >= heavy_, one->second.used);
  });
  for (auto it = all.begin(); stretch_bytes_ > bytes_max_ / 4 * 3; ++it) Erase(*it);
}

}  // namespace storage
