#include "txn/shard/coarse_keys.h"

#include <algorithm>
#include <bit>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "runtime/status_macros.h"
#include "storage/key_encoding.h"
#include "storage/store/key_list.h"
#include "txn/kernel/lock.h"

namespace txn {

namespace {

// A crowd is a run of ranges that lie closer to each other than to the ranges around them.
struct Crowd {
  size_t first = 0;
  size_t end = 0;
};
constexpr size_t kCrowdMin = 16;
constexpr size_t kCrowdMax = 64;
// A shortened key keeps this number of bytes beyond those that it shares with a neighbour.
constexpr size_t kOwnKeyBytes = 2;
// A range that is too large by itself keeps this number of bytes of its start and end.
constexpr size_t kLoneRangeKeyBytes = 256;

size_t SharedKeyBytes(const Key& a, const Key& b) {
  return static_cast<size_t>(std::ranges::mismatch(a, b).in1 - a.begin());
}

// Reads the keys as binary fractions, and returns the number of leading zeros of their difference.
size_t NarrownessOfGap(const Key& low, const Key& high) {
  const size_t shared = SharedKeyBytes(low, high);
  const auto number = [shared](const Key& key) {
    uint64_t bits = 0;
    for (size_t i = shared; i < shared + sizeof(bits); ++i) {
      bits = bits << 8 | (i < key.size() ? static_cast<uint8_t>(key[i]) : 0);
    }
    return bits;
  };
  return 8 * shared + static_cast<size_t>(std::countl_zero(number(high) - number(low)));
}

// Cuts the ranges at their widest gaps, and returns the parts that have at least `size_min` ranges.
// `gaps[i]` is the narrowness of the gap behind range i.
std::vector<Crowd> FindCrowds(const std::vector<size_t>& gaps, size_t size_min) {
  std::vector<Crowd> crowds;
  for (std::vector<Crowd> open = {{0, gaps.size() + 1}}; !open.empty();) {
    const Crowd part = open.back();
    open.pop_back();
    if (part.end - part.first <= kCrowdMax) {
      if (part.end - part.first >= size_min) crowds.push_back(part);
      continue;
    }
    // The cut takes the widest gap that is nearest to the middle, which keeps the cuts few.
    const size_t middle = (part.first + part.end) / 2;
    size_t cut = part.first;
    for (size_t i = part.first; i + 1 < part.end; ++i) {
      if (gaps[i] < gaps[cut] || (gaps[i] == gaps[cut] && i < middle)) cut = i;
    }
    open.push_back({part.first, cut + 1});
    open.push_back({cut + 1, part.end});
  }
  return crowds;
}

// Widens a range so that its start and end have at most `bytes`.
void ShortenRange(size_t bytes, KeyRange* range) {
  range->start.resize(std::min(range->start.size(), bytes));
  if (range->end.size() > bytes) range->end = storage::PrefixRange(range->end.substr(0, bytes)).end;
}

// Drops the last bytes of long keys, which add little to what the first ones say.
void ShortenCrowd(const Crowd& crowd, std::vector<KeyRange>* ranges) {
  // A key takes fewer bytes in a list than a range does.
  constexpr size_t kGainMin = 4;
  size_t shared_before = 0;
  for (size_t i = crowd.first; i < crowd.end; ++i) {
    KeyRange& range = (*ranges)[i];
    const size_t shared = i + 1 < crowd.end ? SharedKeyBytes(range.end, (*ranges)[i + 1].start) : 0;
    const size_t bytes = std::max(std::exchange(shared_before, shared), shared) + kOwnKeyBytes;
    if (std::max(range.start.size(), range.end.size()) > bytes + kGainMin) {
      ShortenRange(bytes, &range);
    }
  }
}

// Closes the narrower half of the gaps in a crowd.
void JoinCrowd(const Crowd& crowd, const std::vector<size_t>& gaps, std::vector<KeyRange>* ranges) {
  std::vector<size_t> own(gaps.begin() + static_cast<ptrdiff_t>(crowd.first),
                          gaps.begin() + static_cast<ptrdiff_t>(crowd.end - 1));
  const auto median = own.begin() + std::ssize(own) / 2;
  std::ranges::nth_element(own, median);
  for (size_t i = crowd.first; i + 1 < crowd.end; ++i) {
    if (gaps[i] >= *median) (*ranges)[i].end = (*ranges)[i + 1].start;
  }
}

// Makes the entry list the ranges, and returns the size of its lists.
size_t ListInEntry(const std::vector<KeyRange>& ranges, JournalEntry* entry) {
  storage::KeyList keys;
  storage::KeyList starts_and_ends;
  for (const KeyRange& range : ranges) {
    if (IsPoint(range)) {
      keys.Add(range.start);
    } else {
      starts_and_ends.Add(range.start);
      starts_and_ends.Add(range.end);
    }
  }
  entry->keys = keys.bytes();
  entry->ranges = starts_and_ends.bytes();
  return entry->keys.size() + entry->ranges.size();
}

}  // namespace

void UniteRanges(std::vector<KeyRange>* ranges) {
  const auto by_start = [](const KeyRange& a, const KeyRange& b) { return a.start < b.start; };
  if (!std::is_sorted(ranges->begin(), ranges->end(), by_start)) {
    std::sort(ranges->begin(), ranges->end(), by_start);
  }
  size_t kept = 0;
  for (KeyRange& range : *ranges) {
    Key* const end = kept > 0 ? &(*ranges)[kept - 1].end : nullptr;
    if (end == nullptr || (!end->empty() && *end < range.start)) {
      if (KeyRange& place = (*ranges)[kept++]; &place != &range) place = std::move(range);
    } else if (!end->empty() && (range.end.empty() || range.end > *end)) {
      *end = std::move(range.end);
    }
  }
  ranges->resize(kept);
}

absl::Status Coarsen(size_t bytes_max, JournalEntry* entry) {
  std::vector<KeyRange> ranges;
  RETURN_IF_ERROR(storage::ForEachKey(
      entry->keys, [&ranges](absl::string_view key) { ranges.push_back(PointRange(Key(key))); }));
  RETURN_IF_ERROR(ForEachRange(entry->ranges, [&](const KeyRange& one) { ranges.push_back(one); }));
  UniteRanges(&ranges);
  size_t crowd_min = kCrowdMin;
  // The rounds take turns: one shortens keys, which loses little, and the next closes gaps.
  for (bool shortens = true; ListInEntry(ranges, entry) > bytes_max; shortens = !shortens) {
    const size_t count = ranges.size();
    if (count == 1) {
      ShortenRange(kLoneRangeKeyBytes, &ranges.front());
      continue;
    }
    std::vector<size_t> gaps(count - 1);
    for (size_t i = 0; i < gaps.size(); ++i) {
      gaps[i] = NarrownessOfGap(ranges[i].end, ranges[i + 1].start);
    }
    const std::vector<Crowd> crowds = FindCrowds(gaps, crowd_min);
    for (const Crowd& crowd : crowds) {
      if (shortens) {
        ShortenCrowd(crowd, &ranges);
      } else {
        JoinCrowd(crowd, gaps, &ranges);
      }
    }
    UniteRanges(&ranges);
    // If few ranges are in crowds, the others must give up precision too.
    if (!shortens && count - ranges.size() <= count / 8) crowd_min = 2;
  }
  return absl::OkStatus();
}

}  // namespace txn
