#include "storage/key_set.h"

#include <algorithm>
#include <iterator>

#include "runtime/base/status_macros.h"
#include "storage/coding.h"

namespace storage {
namespace {

bool EndsFirst(const KeyRange& a, const KeyRange& b) {
  return !a.end.empty() && (b.end.empty() || a.end < b.end);
}

}  // namespace

KeySet KeySet::Of(std::vector<KeyRange> ranges) {
  if (ranges.empty()) return None();
  KeySet set(ranges.front().start, ranges.back().end);
  if (ranges.size() > 1) set.several_ = std::move(ranges);
  return set;
}

KeySet KeySet::None(const Key& place) {
  const Key both = place.empty() ? KeyAfter(place) : place;
  return {both, both};
}

const KeyRange* KeySet::LastFrom(absl::string_view key) const {
  const auto is_not_after = [key](const KeyRange& range) { return range.start <= key; };
  return std::partition_point(begin(), end(), is_not_after) - 1;
}

bool KeySet::HasNoGapIn(const KeyRange& range) const {
  for (const KeyRange* one = LastFrom(range.start); EndsFirst(*one, range); ++one) {
    if (one->end != one[1].start) return false;
  }
  return true;
}

bool KeySet::ContainsAll(const KeySet& other) const {
  return std::ranges::all_of(other, [this](const KeyRange& range) { return Contains(range); });
}

KeySet KeySet::Within(const KeySet& other) const {
  std::vector<KeyRange> common;
  for (const KeyRange *a = begin(), *b = other.begin(); a != end() && b != other.end();) {
    const KeyRange*& first = EndsFirst(*a, *b) ? a : b;
    KeyRange both{std::max(a->start, b->start), first->end};
    if (!both.empty()) common.push_back(std::move(both));
    ++first;
  }
  return Of(std::move(common));
}

KeySet KeySet::Without(const KeySet& other) const {
  std::vector<KeyRange> gaps;
  Key from;
  for (const KeyRange& range : other) {
    if (from < range.start) gaps.push_back({from, range.start});
    from = range.end;
  }
  if (other.empty() || !from.empty()) gaps.push_back({from, ""});
  return Within(Of(std::move(gaps)));
}

KeySet KeySet::With(const KeySet& other) const {
  std::vector<KeyRange> all;
  std::ranges::merge(*this, other, std::back_inserter(all), {}, &KeyRange::start, &KeyRange::start);
  std::vector<KeyRange> joined;
  for (KeyRange& range : all) {
    const bool touches = !joined.empty() && joined.back().end == range.start;
    if (touches && !UnitedAt(range.start) && !other.UnitedAt(range.start)) {
      joined.back().end = std::move(range.end);
    } else {
      joined.push_back(std::move(range));
    }
  }
  return Of(std::move(joined));
}

std::optional<KeySet> KeySet::DividedAt(const Key& at) const {
  if (!Contains(at) || LastFrom(at)->start == at) return std::nullopt;
  std::vector<KeyRange> ranges(begin(), end());
  const auto lower = ranges.begin() + (LastFrom(at) - begin());
  KeyRange upper{at, std::exchange(lower->end, at)};
  ranges.insert(lower + 1, std::move(upper));
  return Of(std::move(ranges));
}

std::optional<KeySet> KeySet::UnitedAt(const Key& at) const {
  if (!Contains(at)) return std::nullopt;
  const KeyRange* const upper = LastFrom(at);
  if (upper == begin() || upper->start != at || upper[-1].end != at) return std::nullopt;
  std::vector<KeyRange> ranges(begin(), upper);
  ranges.back().end = upper->end;
  ranges.insert(ranges.end(), upper + 1, end());
  return Of(std::move(ranges));
}

std::string KeySet::EncodeInner() const {
  std::string bytes;
  for (size_t i = 1; i < several_.size(); ++i) {
    AppendBytes(several_[i - 1].end, &bytes);
    AppendBytes(several_[i].start, &bytes);
  }
  return bytes;
}

absl::StatusOr<KeySet> KeySet::Decode(KeyRange span, absl::string_view inner) {
  if (inner.empty()) return KeySet(std::move(span));
  std::vector<KeyRange> ranges = {span};
  Decoder decoder(inner);
  bool in_order = true;
  while (!decoder.at_end()) {
    ranges.back().end = Key(decoder.TakeBytes());
    KeyRange next{Key(decoder.TakeBytes()), span.end};
    in_order = in_order && ranges.back().start < ranges.back().end &&
               ranges.back().end <= next.start && !next.empty();
    ranges.push_back(std::move(next));
  }
  RETURN_IF_ERROR(decoder.Finish("a set of key ranges"));
  if (!in_order) return absl::DataLossError("a set of key ranges is out of order");
  return Of(std::move(ranges));
}

}  // namespace storage
