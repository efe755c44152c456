#include "txn/shard/coarse_keys.h"

#include <algorithm>
#include <bit>
#include <cstdint>
#include <iterator>
#include <memory_resource>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "runtime/base/status_macros.h"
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

// Like a KeyRange. An entry lists so many that their keys lie together, in a KeyArena.
struct ListedRange {
  absl::string_view start;
  absl::string_view end;
};

class KeyArena {
 public:
  // The copy is followed by a zero byte.
  absl::string_view Copy(absl::string_view key) {
    char* const bytes = static_cast<char*>(memory_.allocate(key.size() + 1, 1));
    *std::ranges::copy(key, bytes).out = '\0';
    return {bytes, key.size()};
  }
  ListedRange Point(absl::string_view key) {
    const absl::string_view start = Copy(key);
    return {start, {start.data(), start.size() + 1}};
  }

 private:
  std::pmr::monotonic_buffer_resource memory_;
};

// Sorts by merging, because joined entries consist of a few lists that are each in order.
template <typename Range>
void SortByStart(std::vector<Range>* ranges) {
  const auto by_start = [](const Range& a, const Range& b) { return a.start < b.start; };
  std::vector<ptrdiff_t> cuts = {0};
  for (auto next = ranges->begin(); next != ranges->end(); cuts.push_back(next - ranges->begin())) {
    next = std::is_sorted_until(next, ranges->end(), by_start);
  }
  const size_t lists = cuts.size() - 1;
  std::vector<Range> merged(lists > 1 ? ranges->size() : 0);
  const auto at = [&](size_t list) {
    return std::make_move_iterator(ranges->begin() + cuts[std::min(list, lists)]);
  };
  for (size_t width = 1; width < lists; width *= 2) {
    for (size_t i = 0; i < lists; i += 2 * width) {
      std::merge(at(i), at(i + width), at(i + width), at(i + 2 * width), merged.begin() + cuts[i],
                 by_start);
    }
    ranges->swap(merged);
  }
}

template <typename Range>
void UniteSorted(std::vector<Range>* ranges) {
  size_t kept = 0;
  for (Range& range : *ranges) {
    auto* const end = kept > 0 ? &(*ranges)[kept - 1].end : nullptr;
    if (end == nullptr || (!end->empty() && *end < range.start)) {
      if (Range& place = (*ranges)[kept++]; &place != &range) place = std::move(range);
    } else if (!end->empty() && (range.end.empty() || range.end > *end)) {
      *end = std::move(range.end);
    }
  }
  ranges->resize(kept);
}

size_t SharedKeyBytes(absl::string_view a, absl::string_view b) {
  return static_cast<size_t>(std::ranges::mismatch(a, b).in1 - a.begin());
}

// Reads the keys as binary fractions, and returns the number of leading zeros of their difference.
size_t NarrownessOfGap(absl::string_view low, absl::string_view high) {
  const size_t shared = SharedKeyBytes(low, high);
  const auto number = [shared](absl::string_view key) {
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
void ShortenRange(size_t bytes, ListedRange* range, KeyArena* arena) {
  range->start = range->start.substr(0, bytes);
  if (range->end.size() <= bytes) return;
  range->end = arena->Copy(storage::PrefixRange(Key(range->end.substr(0, bytes))).end);
}

// Drops the last bytes of long keys, which add little to what the first ones say.
void ShortenCrowd(const Crowd& crowd, std::vector<ListedRange>* ranges, KeyArena* arena) {
  // A key takes fewer bytes in a list than a range does.
  constexpr size_t kGainMin = 4;
  size_t shared_before = 0;
  for (size_t i = crowd.first; i < crowd.end; ++i) {
    ListedRange& range = (*ranges)[i];
    const size_t shared = i + 1 < crowd.end ? SharedKeyBytes(range.end, (*ranges)[i + 1].start) : 0;
    const size_t bytes = std::max(std::exchange(shared_before, shared), shared) + kOwnKeyBytes;
    if (std::max(range.start.size(), range.end.size()) > bytes + kGainMin) {
      ShortenRange(bytes, &range, arena);
    }
  }
}

// Closes the narrower half of the gaps in a crowd.
void JoinCrowd(const Crowd& crowd, const std::vector<size_t>& gaps,
               std::vector<ListedRange>* ranges) {
  std::vector<size_t> own(gaps.begin() + static_cast<ptrdiff_t>(crowd.first),
                          gaps.begin() + static_cast<ptrdiff_t>(crowd.end - 1));
  const auto median = own.begin() + std::ssize(own) / 2;
  std::ranges::nth_element(own, median);
  for (size_t i = crowd.first; i + 1 < crowd.end; ++i) {
    if (gaps[i] >= *median) (*ranges)[i].end = (*ranges)[i + 1].start;
  }
}

// Makes the entry list the ranges, and returns the size of its lists.
size_t ListInEntry(const std::vector<ListedRange>& ranges, JournalEntry* entry) {
  storage::KeyList keys;
  storage::KeyList starts_and_ends;
  for (const ListedRange& range : ranges) {
    const size_t size = range.start.size();
    if (range.end.size() == size + 1 && range.end.back() == '\0' &&
        range.end.substr(0, size) == range.start) {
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
  SortByStart(ranges);
  UniteSorted(ranges);
}

absl::Status Coarsen(size_t bytes_max, JournalEntry* entry) {
  KeyArena arena;
  std::vector<ListedRange> ranges;
  // Few keys take less than four bytes in a list.
  ranges.reserve((entry->keys.size() + entry->ranges.size()) / 4);
  RETURN_IF_ERROR(storage::ForEachKey(
      entry->keys, [&](absl::string_view key) { ranges.push_back(arena.Point(key)); }));
  RETURN_IF_ERROR(ForEachRange(entry->ranges, [&](const KeyRange& one) {
    ranges.push_back({arena.Copy(one.start), arena.Copy(one.end)});
  }));
  SortByStart(&ranges);
  UniteSorted(&ranges);
  size_t crowd_min = kCrowdMin;
  // The rounds take turns: one shortens keys, which loses little, and the next closes gaps.
  for (bool shortens = true; ListInEntry(ranges, entry) > bytes_max; shortens = !shortens) {
    const size_t count = ranges.size();
    if (count == 1) {
      ShortenRange(kLoneRangeKeyBytes, &ranges.front(), &arena);
      continue;
    }
    std::vector<size_t> gaps(count - 1);
    for (size_t i = 0; i < gaps.size(); ++i) {
      gaps[i] = NarrownessOfGap(ranges[i].end, ranges[i + 1].start);
    }
    const std::vector<Crowd> crowds = FindCrowds(gaps, crowd_min);
    for (const Crowd& crowd : crowds) {
      if (shortens) {
        ShortenCrowd(crowd, &ranges, &arena);
      } else {
        JoinCrowd(crowd, gaps, &ranges);
      }
    }
    SortByStart(&ranges);
    UniteSorted(&ranges);
    // If few ranges are in crowds, the others must give up precision too.
    if (!shortens && count - ranges.size() <= count / 8) crowd_min = 2;
  }
  return absl::OkStatus();
}

}  // namespace txn
