#include "shardmaster/kernel/splits/halves.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <map>
#include <numeric>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "absl/types/span.h"

namespace shardmaster {
namespace {

using storage::Key;
using Side = Halves::Side;
using Span = SampledKeys::Span;
using Touch = SampledKeys::Touch;

// The spans with the most samples are tried as the leading one.
constexpr size_t kLeadsTried = 6;
constexpr size_t kLeadSamplesMin = 12;
// Each byte of a boundary costs as much as this part of a misplaced sample. A short boundary lies
// between tenants, and a long one within a tenant.
constexpr double kByteCost = 0.25;
// A span has no say if at least this share of its smaller half is misplaced at every boundary.
constexpr double kUnrelatedShare = 0.25;
constexpr size_t kUnranked = std::numeric_limits<size_t>::max();

// The share of the load that the low half should get, and the bounds of that.
struct Window {
  double least;
  double wanted;
  double most;
};

// The share of misplaced samples that is as bad. Uneven halves always cut fewer transactions by
// chance, so the cost must grow faster than that gain.
double CostOfImbalance(double share, double wanted) {
  return 2 * (share - wanted) * (share - wanted);
}

// Returns the shortest key above `low` that is not above `high`.
Key Between(const Key& low, const Key& high) {
  return high.substr(0,
                     static_cast<size_t>(std::ranges::mismatch(low, high).in2 - high.begin()) + 1);
}

// The same, but it ends with a whole value, so that users can read and name it.
Key BoundaryBetween(const SampledKeys& keys, const Key& low, const Key& high) {
  return keys.layout->whole_values(high, Between(low, high).size());
}

// The samples of the leading span, in the order of their middle keys there.
class Lead {
 public:
  Lead(const SampledKeys* keys, size_t span);

  size_t size() const { return order_.size(); }
  const Touch& operator[](size_t rank) const { return *order_[rank]; }
  // The share of the weight that lies before a rank.
  double ShareBefore(size_t rank) const { return before_[rank] / before_.back(); }
  double ShareBefore(const Key& key) const;
  bool FollowsClients() const;
  // Returns the rank at which the high half should begin.
  std::optional<size_t> Choose(const Window& window) const;

 private:
  runtime::NodeId ClientAt(size_t rank) const { return keys_.samples[order_[rank]->sample].client; }
  // These two add to the cost of each rank. The first counts only if it suits one of `allowed`.
  void AddMisplaced(const Span& span, absl::Span<const size_t> allowed,
                    std::vector<double>* costs) const;
  void AddRemoteClients(std::vector<double>* costs) const;

  const SampledKeys& keys_;
  std::vector<const Touch*> order_;
  std::vector<size_t> ranks_;  // By sample.
  std::vector<double> before_ = {0};
};

Lead::Lead(const SampledKeys* keys, size_t span)
    : keys_(*keys), ranks_(keys->samples.size(), kUnranked) {
  const std::vector<Touch>& touches = keys_.spans[span].touches;
  std::vector<size_t> all(ranks_.size());
  for (const Touch& touch : touches) ++all[touch.sample];
  std::vector<size_t> seen(ranks_.size());
  for (const Touch& touch : touches) {
    // Samples with two middle keys take the lower and the higher in turns.
    if (seen[touch.sample]++ != (all[touch.sample] - 1 + touch.sample % 2) / 2) continue;
    ranks_[touch.sample] = order_.size();
    order_.push_back(&touch);
    before_.push_back(before_.back() + keys_.samples[touch.sample].weight);
  }
}

double Lead::ShareBefore(const Key& key) const {
  const auto next = std::ranges::lower_bound(order_, key, {}, &Touch::key);
  return ShareBefore(static_cast<size_t>(next - order_.begin()));
}

// Neighbouring keys then have the same client far more often than by chance.
bool Lead::FollowsClients() const {
  constexpr double kExpectedMin = 8;
  std::map<runtime::NodeId, double> counts;
  runtime::NodeId last;
  double changes = -1;
  double all = 0;
  for (size_t rank = 0; rank < size(); ++rank) {
    const runtime::NodeId client = ClientAt(rank);
    if (client == runtime::NodeId()) continue;
    changes += std::exchange(last, client) != client ? 1 : 0;
    ++counts[client];
    ++all;
  }
  double expected = all;
  for (const auto& [client, count] : counts) expected -= count * count / all;
  return expected >= kExpectedMin && changes < expected / 2;
}

// Counts, for each rank, the span's keys that would lie in the other half than their transaction.
// The span's boundary is put after as many keys as the transactions of the low half have in it.
void Lead::AddMisplaced(const Span& span, absl::Span<const size_t> allowed,
                        std::vector<double>* costs) const {
  std::vector<const Key*> keys;
  std::vector<std::vector<size_t>> by_rank(size());
  for (const Touch& touch : span.touches) {
    if (ranks_[touch.sample] == kUnranked) continue;
    by_rank[ranks_[touch.sample]].push_back(keys.size());
    keys.push_back(&touch.key);
  }
  const auto key_of = [](const Key* key) -> const Key& { return *key; };
  std::vector<bool> is_low(keys.size());
  std::vector<double> misplaced(size());
  bool is_related = false;
  size_t boundary = 0;
  double low_above = 0;
  for (size_t rank = 1; rank < size(); ++rank) {
    for (const size_t index : by_rank[rank - 1]) {
      is_low[index] = true;
      low_above += (index >= boundary ? 1 : 0) - (is_low[boundary] ? 1 : 0);
      ++boundary;
    }
    if (boundary == 0 || boundary == keys.size()) continue;
    // No boundary divides the samples of one key.
    const auto same = std::ranges::equal_range(keys, *keys[boundary], {}, key_of);
    const auto at = keys.begin() + static_cast<ptrdiff_t>(boundary);
    misplaced[rank] = low_above + static_cast<double>(std::min(at - same.begin(), same.end() - at));
    const auto smaller = static_cast<double>(std::min(boundary, keys.size() - boundary));
    is_related |=
        misplaced[rank] < kUnrelatedShare * smaller && std::ranges::binary_search(allowed, rank);
  }
  if (is_related) std::ranges::transform(*costs, misplaced, costs->begin(), std::plus());
}

// Each node can lead only one half.
void Lead::AddRemoteClients(std::vector<double>* costs) const {
  std::map<runtime::NodeId, std::pair<double, double>> counts;  // In the low and the high half.
  for (size_t rank = 0; rank < size(); ++rank) ++counts[ClientAt(rank)].second;
  double remote = 0;
  for (size_t rank = 1; rank < size(); ++rank) {
    if (ClientAt(rank - 1) != runtime::NodeId()) {
      auto& [low, high] = counts[ClientAt(rank - 1)];
      remote += std::min(low + 1, high - 1) - std::min(low, high);
      ++low;
      --high;
    }
    (*costs)[rank] += remote;
  }
}

std::optional<size_t> Lead::Choose(const Window& window) const {
  if (size() < kLeadSamplesMin) return std::nullopt;
  std::vector<size_t> allowed;
  std::vector<double> costs(size());
  for (size_t rank = 1; rank < size(); ++rank) {
    const double share = ShareBefore(rank);
    const Key& low = order_[rank - 1]->key;
    if (share < window.least || share > window.most || low == order_[rank]->key) continue;
    allowed.push_back(rank);
    costs[rank] = CostOfImbalance(share, window.wanted) * static_cast<double>(size()) +
                  kByteCost * static_cast<double>(Between(low, order_[rank]->key).size());
  }
  if (allowed.empty()) return std::nullopt;
  for (const Span& span : keys_.spans) AddMisplaced(span, allowed, &costs);
  if (FollowsClients()) AddRemoteClients(&costs);
  return std::ranges::min(allowed, {}, [&costs](size_t rank) { return costs[rank]; });
}

// The share of the samples' weight that has keys in the other half too.
double ShareCut(const SampledKeys& keys, const Halves& halves) {
  std::vector<bool> is_cut(keys.samples.size());
  for (size_t index = 0; index < keys.spans.size(); ++index) {
    for (const Touch& touch : keys.spans[index].touches) {
      if ((touch.key < halves.boundaries[index]) != (halves.sides[touch.sample] == Side::kLow))
        is_cut[touch.sample] = true;
    }
  }
  double cut = 0;
  double all = 0;
  for (size_t sample = 0; sample < is_cut.size(); ++sample) {
    if (halves.sides[sample] != Side::kNone) all += keys.samples[sample].weight;
    if (is_cut[sample]) cut += keys.samples[sample].weight;
  }
  return cut / all;
}

// Gives all spans their boundaries, once the leading one has been divided.
class Follower {
 public:
  Follower(const SampledKeys* keys, double low_share)
      : keys_(*keys),
        wanted_(low_share),
        halves_{.boundaries = std::vector<Key>(keys->spans.size()),
                .sides = std::vector<Side>(keys->samples.size())} {}

  Halves Follow(size_t leading, const Lead& lead, size_t rank) &&;

 private:
  void Assign(size_t sample, Side side);
  size_t CountAssigned(const Span& span) const;
  Key Borrow(const Span& span, const Span& leading, const Key& tenant) const;
  Key Fit(const Span& span, const Key& borrowed) const;
  Key FitWithoutEvidence(const Span& span, const Key& borrowed) const;

  const SampledKeys& keys_;
  const double wanted_;
  Halves halves_;
  double low_ = 0;
  double high_ = 0;
};

void Follower::Assign(size_t sample, Side side) {
  if (halves_.sides[sample] != Side::kNone) return;
  halves_.sides[sample] = side;
  (side == Side::kLow ? low_ : high_) += keys_.samples[sample].weight;
}

size_t Follower::CountAssigned(const Span& span) const {
  return static_cast<size_t>(std::ranges::count_if(span.touches, [this](const Touch& touch) {
    return halves_.sides[touch.sample] != Side::kNone;
  }));
}

// Returns the span's boundary at the same tenant as in the leading span. If the samples show that
// the span's keys do not begin with tenants, the whole span goes to one half.
Key Follower::Borrow(const Span& span, const Span& leading, const Key& tenant) const {
  Key borrowed = keys_.layout->family_start(span.prefix + tenant);
  const auto is_in_lead = [&](const Touch& touch) {
    const Key same = absl::StrCat(
        leading.prefix, absl::StripPrefix(touch.key, span.prefix).substr(0, tenant.size()));
    const auto next = std::ranges::lower_bound(leading.touches, same, {}, &Touch::key);
    return next != leading.touches.end() && next->key.starts_with(same);
  };
  if (span.touches.empty()) return span.was_cut ? borrowed : span.range.end;
  if (std::ranges::any_of(span.touches, is_in_lead)) return borrowed;
  if (span.touches.back().key < borrowed) return span.range.end;
  return span.touches.front().key < borrowed ? borrowed : span.range.start;
}

// No transaction ties this span to the others, so any boundary will do that spreads its load.
Key Follower::FitWithoutEvidence(const Span& span, const Key& borrowed) const {
  const auto next = std::ranges::lower_bound(span.touches, borrowed, {}, &Touch::key);
  const auto smaller = std::min(next - span.touches.begin(), span.touches.end() - next);
  if (span.touches.size() < kLeadSamplesMin || 10 * smaller >= std::ssize(span.touches))
    return borrowed;
  return low_ < wanted_ * (low_ + high_) ? span.range.end : span.range.start;
}

Key Follower::Fit(const Span& span, const Key& borrowed) const {
  std::vector<const Touch*> touches;
  double misplaced = 0;  // By a boundary before the next touch.
  double by_borrowed = 0;
  for (const Touch& touch : span.touches) {
    const Side side = halves_.sides[touch.sample];
    if (side == Side::kNone) continue;
    touches.push_back(&touch);
    misplaced += side == Side::kLow ? 1 : 0;
    by_borrowed += (touch.key < borrowed) != (side == Side::kLow) ? 1 : 0;
  }
  if (touches.empty()) return FitWithoutEvidence(span, borrowed);
  std::pair<double, Key> best(misplaced, span.range.start);
  for (size_t next = 1; next <= touches.size(); ++next) {
    const Touch& last = *touches[next - 1];
    misplaced += halves_.sides[last.sample] == Side::kLow ? -1 : 1;
    const bool is_end = next == touches.size();
    if (misplaced >= best.first || (!is_end && last.key == touches[next]->key)) continue;
    best = {misplaced,
            is_end ? span.range.end : BoundaryBetween(keys_, last.key, touches[next]->key)};
  }
  // A free boundary always fits a little better by chance.
  constexpr double kChanceShare = 0.1;
  return best.first + 1 < (1 - kChanceShare) * by_borrowed ? best.second : borrowed;
}

Halves Follower::Follow(size_t leading, const Lead& lead, size_t rank) && {
  const Key boundary = BoundaryBetween(keys_, lead[rank - 1].key, lead[rank].key);
  halves_.boundaries[leading] = boundary;
  for (size_t i = 0; i < lead.size(); ++i)
    Assign(lead[i].sample, i < rank ? Side::kLow : Side::kHigh);
  std::multimap<size_t, size_t, std::greater<>> by_evidence;
  for (size_t index = 0; index < keys_.spans.size(); ++index) {
    if (index != leading) by_evidence.emplace(CountAssigned(keys_.spans[index]), index);
  }
  const Key tenant(absl::StripPrefix(boundary, keys_.spans[leading].prefix));
  for (const auto& [evidence, index] : by_evidence) {
    const Span& span = keys_.spans[index];
    const Key at = std::clamp(Fit(span, Borrow(span, keys_.spans[leading], tenant)),
                              span.range.start, span.range.end);
    for (const Touch& touch : span.touches)
      Assign(touch.sample, touch.key < at ? Side::kLow : Side::kHigh);
    halves_.boundaries[index] = at;
  }
  halves_.low_share = low_ / (low_ + high_);
  halves_.share_cut = ShareCut(keys_, halves_);
  halves_.follows_clients = lead.FollowsClients();
  return std::move(halves_);
}

}  // namespace

std::optional<Halves> FindHalves(const SampledKeys& keys, double low_share) {
  std::vector<Lead> leads;
  leads.reserve(keys.spans.size());
  for (size_t span = 0; span < keys.spans.size(); ++span) leads.emplace_back(&keys, span);
  std::vector<size_t> tried(leads.size());
  std::iota(tried.begin(), tried.end(), 0);
  std::ranges::sort(tried, {}, [&](size_t span) { return std::pair(~leads[span].size(), span); });
  tried.resize(std::min(tried.size(), kLeadsTried));
  std::optional<Halves> best;
  double least = std::numeric_limits<double>::infinity();
  for (const size_t span : tried) {
    // Clients decide more than an even load, because a node's own clients run faster.
    const double slack = leads[span].FollowsClients() ? 6 : 3;
    const std::optional<size_t> rank =
        leads[span].Choose({low_share / slack, low_share, 1 - (1 - low_share) / slack});
    if (!rank) continue;
    Halves halves = Follower(&keys, low_share).Follow(span, leads[span], *rank);
    const auto bytes = static_cast<double>(halves.boundaries[span].size());
    const double cost = halves.share_cut + CostOfImbalance(halves.low_share, low_share) +
                        kByteCost * bytes / static_cast<double>(leads[tried.front()].size());
    if (cost >= least) continue;
    least = cost;
    best = std::move(halves);
  }
  return best;
}

std::optional<Halves> FindHalvesNear(const SampledKeys& keys, const Key& near) {
  constexpr double kSlack = 0.15;
  const auto span = std::ranges::find_if(
      keys.spans, [&near](const Span& one) { return one.range.Contains(near); });
  if (span == keys.spans.end() || span->touches.empty()) return std::nullopt;
  const auto index = static_cast<size_t>(span - keys.spans.begin());
  const Lead lead(&keys, index);
  const double share = lead.ShareBefore(near);
  if (std::min(share, 1 - share) < kSlack) return std::nullopt;
  const std::optional<size_t> rank = lead.Choose({share - kSlack, share, share + kSlack});
  if (!rank) return std::nullopt;
  return Follower(&keys, share).Follow(index, lead, *rank);
}

}  // namespace shardmaster
