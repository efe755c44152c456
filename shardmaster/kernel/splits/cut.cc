#include "shardmaster/kernel/splits/cut.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <numeric>
#include <set>
#include <utility>

#include "absl/types/span.h"
#include "shardmaster/kernel/splits/halves.h"
#include "storage/key_space.h"

namespace shardmaster {
namespace {

using storage::Key;
using storage::KeyRange;
using storage::KeySet;
using txn::LoadSample;
using Samples = absl::Span<const LoadSample>;

// A cut gives boundaries to this many tables and indexes. The others stay in the first part.
constexpr size_t kSpansMax = 128;
// A commit costs as much as this many reads, and each key as much as half a read.
constexpr double kCommitWeight = 10;
constexpr double kTouchWeight = 0.5;
// The additional work of a transaction that writes in several parts, and that for each further part
// in which it only reads, against its work in one.
constexpr double kTwoPhaseWork = 1.5;
constexpr double kFarReadWork = 0.5;

double WeightOf(const LoadSample& sample) {
  const bool writes = std::ranges::any_of(sample.touches, &LoadSample::Touch::writes);
  return (writes ? kCommitWeight : 1) + kTouchWeight * static_cast<double>(sample.touches.size());
}

// Returns the place in Picture::used of the table or index with this key.
std::optional<size_t> SpanOf(const Picture& picture, const Key& key) {
  const auto span = std::ranges::upper_bound(picture.used, key, {}, &KeyRange::end);
  if (span == picture.used.end() || !span->Contains(key)) return std::nullopt;
  return span - picture.used.begin();
}

// Returns the tables and indexes with the most samples, in key order.
std::vector<SampledKeys::Span> FindSpans(const Picture& picture, Samples samples) {
  std::map<size_t, size_t> counts;
  for (const LoadSample& sample : samples) {
    for (const LoadSample::Touch& touch : sample.touches) {
      if (const std::optional<size_t> span = SpanOf(picture, touch.key)) ++counts[*span];
    }
  }
  std::vector<std::pair<size_t, size_t>> most(counts.begin(), counts.end());
  std::ranges::sort(most, {}, [](const auto& one) { return std::pair(~one.second, one.first); });
  most.resize(std::min(most.size(), kSpansMax));
  std::ranges::sort(most);
  std::vector<SampledKeys::Span> spans;
  spans.reserve(most.size());
  for (const auto& [span, count] : most)
    spans.push_back({picture.used[span].start, picture.used[span]});
  return spans;
}

SampledKeys Arrange(const Picture& picture, std::vector<SampledKeys::Span> spans, Samples samples) {
  SampledKeys keys{.spans = std::move(spans), .samples = {}, .layout = &picture.layout};
  for (const LoadSample& sample : samples) {
    for (const LoadSample::Touch& touch : sample.touches) {
      Key key = picture.layout.family_start(touch.key);
      const auto next = std::ranges::upper_bound(keys.spans, key, {}, &SampledKeys::Span::prefix);
      if (next == keys.spans.begin() || !std::prev(next)->range.Contains(key)) continue;
      std::prev(next)->touches.push_back({std::move(key), keys.samples.size()});
    }
    keys.samples.push_back({sample.client, WeightOf(sample)});
  }
  for (SampledKeys::Span& span : keys.spans) std::ranges::sort(span.touches);
  return keys;
}

SampledKeys HalfOf(const SampledKeys& whole, const Halves& halves, Halves::Side side) {
  SampledKeys half = whole;
  for (size_t index = 0; index < half.spans.size(); ++index) {
    SampledKeys::Span& span = half.spans[index];
    const Key& boundary = halves.boundaries[index];
    span.was_cut |= boundary != span.range.start && boundary != span.range.end;
    (side == Halves::Side::kLow ? span.range.end : span.range.start) = boundary;
    std::erase_if(span.touches, [&](const SampledKeys::Touch& touch) {
      return halves.sides[touch.sample] != side || !span.range.Contains(touch.key);
    });
  }
  return half;
}

// The slices that a shard has of each table with sampled inserts, by its place in Picture::used.
// The last key of each list is the end of the last slice.
using Slices = std::map<size_t, std::vector<Key>>;

bool MayBeInsert(const LoadSample::Touch& touch) { return touch.writes && touch.end.empty(); }

// Leaves out the tables that have fewer slices than there are parts.
Slices FindSlices(const Picture& picture, const Picture::Shard& shard, size_t parts) {
  Slices all;
  for (const LoadSample& sample : shard.load.samples) {
    for (const LoadSample::Touch& touch : sample.touches) {
      const std::optional<size_t> span = SpanOf(picture, touch.key);
      if (span && MayBeInsert(touch) && !all.contains(*span))
        all[*span] = picture.layout.slices(picture.used[*span].start);
    }
  }
  for (auto& [span, keys] : all) {
    if (keys.empty()) continue;
    const KeySet own = shard.keys.Within({keys.front(), keys.back()});
    std::erase_if(keys, [&own](const Key& key) {
      return own.empty() || key < own[0].start || key > own[0].end;
    });
  }
  std::erase_if(all, [parts](const auto& one) { return one.second.size() <= parts; });
  return all;
}

// Returns the samples without the keys that will follow their transactions to any part.
std::vector<LoadSample> WithoutFreeKeys(const Picture& picture, const CutRequest& request,
                                        const Slices& slices, std::vector<LoadSample> samples) {
  const auto is_free = [&](const LoadSample::Touch& touch) {
    if (std::ranges::count(request.without, storage::IdOfKey(touch.key)) > 0) return true;
    const std::optional<size_t> span = SpanOf(picture, touch.key);
    return span && MayBeInsert(touch) && slices.contains(*span);
  };
  for (LoadSample& sample : samples) {
    // A transaction without other keys has nothing to follow.
    if (!std::ranges::all_of(sample.touches, is_free)) std::erase_if(sample.touches, is_free);
  }
  return samples;
}

// Gives each part that has keys an even share of the slices.
void ShareOut(const Slices& slices, std::vector<KeySet>* parts) {
  const auto takers = parts->size() - std::ranges::count_if(*parts, &KeySet::empty);
  for (const auto& [span, keys] : slices) {
    const auto start = [&](size_t taker) { return keys[(keys.size() - 1) * taker / takers]; };
    size_t taker = 0;
    for (KeySet& part : *parts) {
      if (part.empty()) continue;
      part = part.Without({keys.front(), keys.back()}).With({start(taker), start(taker + 1)});
      ++taker;
    }
  }
}

// Hands out the keys to the parts of a request.
class Divider {
 public:
  explicit Divider(const CutRequest* request)
      : request_(*request), ranges_(request->parts.size()) {}

  // `parts` are indexes into those of the request. The halving before has cut `share_cut`.
  void Divide(const SampledKeys& keys, std::vector<size_t> parts, double share_cut = 1);
  std::vector<KeySet> PartsOf(const KeySet& shard) const;

 private:
  double ShareOf(absl::Span<const size_t> parts) const;
  // Puts the parts of the low half first, and returns their number.
  size_t Allot(const SampledKeys& keys, const Halves& halves, std::vector<size_t>* parts) const;

  const CutRequest& request_;
  std::vector<std::vector<KeyRange>> ranges_;
};

double Divider::ShareOf(absl::Span<const size_t> parts) const {
  double share = 0;
  for (const size_t part : parts) share += request_.parts[part].share;
  return share;
}

size_t Divider::Allot(const SampledKeys& keys, const Halves& halves,
                      std::vector<size_t>* parts) const {
  std::map<runtime::NodeId, std::pair<double, double>> counts;  // In the low and the high half.
  for (size_t i = 0; i < keys.samples.size() && halves.follows_clients; ++i) {
    if (halves.sides[i] == Halves::Side::kNone) continue;
    auto& [low, high] = counts[keys.samples[i].client];
    ++(halves.sides[i] == Halves::Side::kLow ? low : high);
  }
  counts.erase(runtime::NodeId());
  // -1 if the part's clients use mainly the low half, 1 for the high half, and otherwise 0.
  const auto leaning = [&](size_t part) {
    const auto [low, high] = counts[request_.parts[part].node];
    return (high > 3 * low ? 1 : 0) - (low > 3 * high ? 1 : 0);
  };
  std::ranges::sort(*parts, {}, [&](size_t part) { return std::pair(leaning(part), part); });
  const auto share = [&](size_t count) {
    return ShareOf({parts->data(), count}) / ShareOf(*parts);
  };
  size_t low = 1;
  for (; low + 1 < parts->size() && leaning((*parts)[low]) <= 0; ++low) {
    const bool is_enough = share(low) + share(low + 1) >= 2 * halves.low_share;
    if (is_enough && leaning((*parts)[low]) == 0) break;
  }
  return low;
}

void Divider::Divide(const SampledKeys& keys, std::vector<size_t> parts, double share_cut) {
  std::optional<Halves> halves;
  if (parts.size() > 1) {
    halves = request_.near.empty()
                 ? FindHalves(keys, ShareOf({parts.data(), parts.size() / 2}) / ShareOf(parts))
                 : FindHalvesNear(keys, request_.near);
  }
  // Far more cut transactions mean that the keys are those of one tenant.
  constexpr double kMoreCutMax = 0.2;
  if (!halves || halves->share_cut > share_cut + kMoreCutMax) {
    std::vector<KeyRange>& ranges = ranges_[parts.front()];
    for (const SampledKeys::Span& span : keys.spans) {
      if (span.range.empty()) continue;
      if (ranges.empty() || ranges.back().end != span.range.start) ranges.push_back(span.range);
      ranges.back().end = span.range.end;
    }
    return;
  }
  const auto high = parts.begin() + static_cast<ptrdiff_t>(Allot(keys, *halves, &parts));
  Divide(HalfOf(keys, *halves, Halves::Side::kLow), {parts.begin(), high}, halves->share_cut);
  Divide(HalfOf(keys, *halves, Halves::Side::kHigh), {high, parts.end()}, halves->share_cut);
}

std::vector<KeySet> Divider::PartsOf(const KeySet& shard) const {
  std::vector<KeySet> parts = {shard};
  for (size_t part = 1; part < ranges_.size(); ++part) {
    parts.push_back(shard.Within(KeySet::Of(ranges_[part])));
    parts.front() = parts.front().Without(parts.back());
  }
  return parts;
}

// Predicts the work of the parts from samples.
class Forecast {
 public:
  Forecast(const Picture* picture, const std::vector<KeySet>& parts, Samples samples);

  double busiest() const { return std::ranges::max(work_) / whole_; }
  void AddTo(Cut* cut) const;

 private:
  // The weights of the transactions that use a table or index, that write it, and that it ties.
  struct Use {
    KeyRange keys;
    double weight = 0;
    double written = 0;
    double tied = 0;
  };

  std::set<size_t> PartsOf(const LoadSample::Touch& touch) const;
  void Add(const LoadSample& sample);
  void AddUses(const LoadSample& sample);

  const Picture& picture_;
  std::map<Key, size_t> starts_;  // The part of each range.
  std::vector<double> work_;
  double whole_ = 0;
  double cut_ = 0;
  double parts_used_ = 0;
  std::map<Key, Use> uses_;  // By the first key.
};

Forecast::Forecast(const Picture* picture, const std::vector<KeySet>& parts, Samples samples)
    : picture_(*picture), starts_{{Key(), 0}}, work_(parts.size()) {
  for (size_t part = 0; part < parts.size(); ++part) {
    for (const KeyRange& range : parts[part]) starts_[range.start] = part;
  }
  for (const LoadSample& sample : samples) Add(sample);
  parts_used_ /= static_cast<double>(samples.size());
}

std::set<size_t> Forecast::PartsOf(const LoadSample::Touch& touch) const {
  auto next = starts_.upper_bound(touch.key);
  std::set<size_t> parts = {std::prev(next)->second};
  for (; next != starts_.end() && next->first < touch.end; ++next) parts.insert(next->second);
  return parts;
}

void Forecast::Add(const LoadSample& sample) {
  std::set<size_t> used;
  std::set<size_t> written;
  for (const LoadSample::Touch& touch : sample.touches) {
    const std::set<size_t> parts = PartsOf(touch);
    used.insert(parts.begin(), parts.end());
    if (touch.writes) written.insert(parts.begin(), parts.end());
  }
  const double weight = WeightOf(sample);
  const auto share = [this](const std::set<size_t>& parts, double work) {
    for (const size_t part : parts) work_[part] += work / static_cast<double>(parts.size());
  };
  whole_ += weight;
  share(written.empty() ? used : written, weight * (written.size() > 1 ? 1 + kTwoPhaseWork : 1));
  const size_t far = used.size() - std::min(used.size(), std::max<size_t>(written.size(), 1));
  share(used, weight * kFarReadWork * static_cast<double>(far));
  parts_used_ += static_cast<double>(used.size());
  if (used.size() > 1) cut_ += weight;
  AddUses(sample);
}

// A transaction belongs to the part that has most of its tables and indexes. The others tie it.
void Forecast::AddUses(const LoadSample& sample) {
  std::map<Key, std::set<size_t>> parts;
  std::set<Key> written;
  for (const LoadSample::Touch& touch : sample.touches) {
    // A key in no index, such as a sequence's counter, counts for its whole id.
    const std::optional<size_t> span = SpanOf(picture_, touch.key);
    const KeyRange keys =
        span ? picture_.used[*span] : storage::IdRange(storage::IdOfKey(touch.key));
    uses_.try_emplace(keys.start, Use{keys});
    parts[keys.start].merge(PartsOf(touch));
    if (touch.writes) written.insert(keys.start);
  }
  std::vector<double> votes(work_.size());
  for (const auto& [span, used] : parts) {
    for (const size_t part : used) votes[part] += written.contains(span) ? 1 : 0.5;
  }
  const auto own = static_cast<size_t>(std::ranges::max_element(votes) - votes.begin());
  for (const auto& [span, used] : parts) {
    Use& use = uses_.at(span);
    use.weight += WeightOf(sample);
    use.written += written.contains(span) ? WeightOf(sample) : 0;
    use.tied += used != std::set{own} ? WeightOf(sample) : 0;
  }
}

void Forecast::AddTo(Cut* cut) const {
  cut->work = std::reduce(work_.begin(), work_.end()) / whole_;
  cut->busiest = busiest();
  cut->share_cut = cut_ / whole_;
  cut->parts_used = parts_used_;
  if (cut_ == 0) return;
  const auto& [span, tie] =
      *std::ranges::max_element(uses_, {}, [](const auto& one) { return one.second.tied; });
  cut->tie = tie.keys;
  cut->reads_tie = 20 * tie.written < tie.weight;
}

}  // namespace

std::optional<Cut> FindCut(const Picture& picture, const Picture::Shard& shard,
                           const CutRequest& request) {
  if (shard.load.samples.size() < kSamplesPerPart * request.parts.size()) return std::nullopt;
  const Slices slices =
      request.into_sets ? FindSlices(picture, shard, request.parts.size()) : Slices();
  const std::vector<LoadSample> counted =
      WithoutFreeKeys(picture, request, slices, shard.load.samples);
  const Samples samples = counted;
  const Samples older = samples.first(samples.size() / 2);
  std::vector<SampledKeys::Span> spans = {{Key(), shard.keys.span()}};
  if (request.into_sets) spans = FindSpans(picture, samples);
  std::vector<size_t> parts(request.parts.size());
  std::iota(parts.begin(), parts.end(), 0);
  Divider divider(&request);
  divider.Divide(Arrange(picture, std::move(spans), older), std::move(parts));
  Cut cut{.parts = divider.PartsOf(shard.keys)};
  ShareOut(slices, &cut.parts);
  Forecast(&picture, cut.parts, samples.subspan(older.size())).AddTo(&cut);
  cut.busiest_before = Forecast(&picture, cut.parts, older).busiest();
  return cut;
}

}  // namespace shardmaster
