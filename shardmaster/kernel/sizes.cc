#include "shardmaster/kernel/sizes.h"

#include <algorithm>
#include <cmath>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "shardmaster/kernel/members.h"
#include "shardmaster/kernel/splits/load_splits.h"
#include "storage/key_space.h"

namespace shardmaster {

using storage::Key;
using storage::KeyRange;

namespace {

// Neighbours are merged only if their combined request rate is below this fraction of requests_max.
// It is half of kSplitShare.
constexpr double kIdleShare = 0.025;

std::string Megabytes(uint64_t bytes) { return absl::StrCat((bytes + (1 << 19)) >> 20, " MB"); }

// Returns the first Place that ends after `key`.
auto FirstPlaceFrom(const Picture& picture, const Key& key) {
  return std::ranges::partition_point(picture.places, [&key](const Picture::Place& one) {
    return !one.range.end.empty() && one.range.end <= key;
  });
}

// Returns a key inside `range` at which the master must split it, or an empty key.
Key FindEdge(const Picture& picture, const KeyRange& range) {
  for (const std::vector<Key>* keys : {&picture.edges, &picture.due_cuts}) {
    const auto edge = std::ranges::upper_bound(*keys, range.start);
    if (edge != keys->end() && Cuts(range, *edge)) return *edge;
  }
  const auto place = FirstPlaceFrom(picture, range.start);
  if (place == picture.places.end()) return {};
  if (Cuts(range, place->range.start)) return place->range.start;
  return Cuts(range, place->range.end) ? place->range.end : Key();
}

// Whether some of the keys have rules of their own, or local reads.
bool HasOwnRules(const Picture& picture, const KeyRange& range) {
  const auto place = FirstPlaceFrom(picture, range.start);
  if (place != picture.places.end() && place->range.Contains(range.start)) return true;
  // The edges are the start and the end of each table with local reads.
  const auto edges = std::ranges::upper_bound(picture.edges, range.start) - picture.edges.begin();
  return edges % 2 == 1 || !FindEdge(picture, range).empty();
}

bool HasOwnRules(const Picture& picture, const Picture::Shard& shard) {
  return std::ranges::any_of(
      shard.keys, [&picture](const KeyRange& range) { return HasOwnRules(picture, range); });
}

// The same as FindEdge() for a shard. A table in a gap between its ranges does not concern it.
Key FindEdgeOf(const Picture& picture, const Picture::Shard& shard) {
  if (shard.keys.size() > 1 && !HasOwnRules(picture, shard)) return {};
  return FindEdge(picture, shard.keys.span());
}

// Returns a split between a table with local reads and the shard's other keys, which stay together.
std::optional<Order> SplitOffTable(const Picture& picture, const Picture::Shard& shard) {
  const std::vector<Key>& edges = picture.edges;
  const auto before = std::ranges::upper_bound(edges, shard.keys.span().start) - edges.begin();
  for (auto edge = edges.begin() + before / 2 * 2; edge != edges.end(); edge += 2) {
    if (!shard.keys.span().end.empty() && *edge >= shard.keys.span().end) break;
    const storage::KeySet inside = shard.keys.Within({edge[0], edge[1]});
    if (inside.empty() || inside == shard.keys) continue;
    const storage::KeySet rest = shard.keys.Without(inside);
    return SplitOff(shard, inside.span().start < rest.span().start ? rest : inside);
  }
  return std::nullopt;
}

bool IsKept(const Picture& picture, const Key& cut) {
  if (std::ranges::binary_search(picture.edges, cut)) return true;
  if (std::binary_search(picture.cuts.begin(), picture.cuts.end(), cut)) return true;
  return std::any_of(picture.places.begin(), picture.places.end(), [&cut](const auto& place) {
    return place.range.start == cut || place.range.end == cut;
  });
}

bool IsOnTrial(const Picture::Shard& shard) { return !shard.parts.empty() || shard.rejoins; }

bool IsKnown(const ShardLoad& load) { return load.settled && load.sized; }

// Whether some of the keys have a named placement.
bool TouchesPlacement(const Picture& picture, const KeyRange& range) {
  for (auto place = FirstPlaceFrom(picture, range.start); place != picture.places.end(); ++place) {
    if (!range.end.empty() && range.end <= place->range.start) break;
    if (place->rules.placement) return true;
  }
  return false;
}

// Returns the start of the range that is nearest to the middle of the shard's bytes.
Key FindMiddleRange(const Picture::Shard& shard) {
  const std::vector<uint64_t>& bytes = shard.load.range_bytes;
  // The added byte halves the number of ranges while their sizes are unknown.
  const auto size_of = [&bytes](size_t i) { return 1 + (i < bytes.size() ? bytes[i] : 0); };
  uint64_t all = 0;
  for (size_t i = 0; i < shard.keys.size(); ++i) all += size_of(i);
  size_t next = 1;
  for (uint64_t below = size_of(0);
       next + 1 < shard.keys.size() && 2 * below + size_of(next) < all;) {
    below += size_of(next++);
  }
  return shard.keys[next].start;
}

// Splits where the shard's transactions are not cut, if their samples show that, or else at `at`.
Order SplitForSize(const Ledger& ledger, size_t shard, Key at, std::string reason) {
  const Picture::Shard& whole = ledger.shard(shard);
  Order order =
      SplitNear(ledger, shard, whole.load.middle)
          .value_or(Order{.kind = Order::Kind::kSplit, .group = whole.group, .at = std::move(at)});
  order.cause = Order::Cause::kSize;
  order.reason = std::move(reason);
  return order;
}

std::string WhyTooLarge(uint64_t bytes, uint64_t limit) {
  return absl::StrCat(Megabytes(bytes), ", and the limit is ", Megabytes(limit));
}

std::optional<Order> UniteSmallRanges(const Picture::Shard& shard, const Rules& rules) {
  const std::vector<uint64_t>& bytes = shard.load.range_bytes;
  for (size_t i = 1; shard.load.sized && i < bytes.size(); ++i) {
    const uint64_t both = bytes[i - 1] + bytes[i];
    if (shard.keys[i - 1].end != shard.keys[i].start || both >= rules.bytes_min) continue;
    return Order{.kind = Order::Kind::kUnite,
                 .group = shard.group,
                 .at = shard.keys[i].start,
                 .reason = absl::StrCat("together the two ranges have ", Megabytes(both))};
  }
  return std::nullopt;
}

std::optional<Order> KeepSizes(const Ledger& ledger, size_t shard) {
  const Picture::Shard& whole = ledger.shard(shard);
  const ShardLoad& load = whole.load;
  const Rules& rules = *ledger.wants(shard).rules;
  if (load.bytes <= rules.bytes_max) return UniteSmallRanges(whole, rules);
  const bool several = whole.keys.size() > 1;
  const bool collects =
      MayJoin(ledger.picture(), whole) && (several || ledger.demand().InUse(shard));
  const uint64_t limit = rules.bytes_max * (collects ? kFullRangesMax : 1);
  std::string reason = "it has " + WhyTooLarge(load.bytes, limit);
  if (several && load.bytes > limit)
    return SplitForSize(ledger, shard, FindMiddleRange(whole), std::move(reason));
  const uint64_t largest = LargestRangeBytes(load);
  if (largest <= rules.bytes_max || !whole.keys.DividedAt(load.middle))
    return UniteSmallRanges(whole, rules);
  if (load.bytes <= limit) reason = "a range has " + WhyTooLarge(largest, rules.bytes_max);
  if (load.bytes > limit || whole.keys.size() >= kShardRangesMax)
    return SplitForSize(ledger, shard, load.middle, std::move(reason));
  return Order{.kind = Order::Kind::kDivide,
               .group = whole.group,
               .at = load.middle,
               .reason = std::move(reason)};
}

// A merge that leaves several ranges must not take them where they would be parted again.
bool MayMergeRanges(const Picture& picture, const Picture::Shard& left,
                    const Picture::Shard& right) {
  const size_t ranges = left.keys.With(right.keys).size();
  if (ranges == 1) return true;
  // The parts of a split into sets may have more ranges, until the last two are merged.
  const size_t most = std::max({kShardRangesMax, left.keys.size() + 1, right.keys.size() + 1});
  return MayJoin(picture, left) && MayJoin(picture, right) && ranges <= most &&
         left.load.bytes + right.load.bytes <= picture.rules.bytes_max;
}

// Marks both shards busy if they are to be merged.
std::optional<Order> MergeIfIdle(Ledger* ledger, size_t shard, size_t next) {
  const Picture& picture = ledger->picture();
  const Picture::Shard& left = ledger->shard(shard);
  const Picture::Shard& right = ledger->shard(next);
  const uint64_t bytes = left.load.bytes + right.load.bytes;
  const double requests = left.load.requests + right.load.requests;
  const double idle = kIdleShare * picture.requests_max;
  const bool small =
      bytes < ledger->wants(shard).rules->bytes_min && requests < idle && IsKnown(left.load);
  // Such a shard adds no load to its neighbour, whose garbage collection then frees its old rows.
  const bool abandoned = right.unused && right.load.requests < idle;
  if (!(small || abandoned) || !IsKnown(right.load) || IsKept(picture, right.keys.span().start) ||
      IsOnTrial(left) || IsOnTrial(right) || !ledger->IsSettled(shard) ||
      !MayMergeRanges(picture, left, right)) {
    return std::nullopt;
  }
  std::string reason = abandoned ? absl::StrCat("no table uses shard ", right.group.value())
                                 : absl::StrCat("together they have ", Megabytes(bytes), " and ",
                                                std::lround(requests), " requests a second");
  const Roles roles = RolesOf(left.configuration);
  ledger->SetBusy(shard);
  ledger->SetBusy(next);
  if (roles != RolesOf(right.configuration)) {
    return StepTowards(
        ledger, next, roles,
        absl::StrCat("it will be merged with shard ", left.group.value(), ": ", reason));
  }
  return Order{.kind = Order::Kind::kMerge,
               .group = left.group,
               .other = right.group,
               .other_generation = right.generation,
               .reason = std::move(reason)};
}

}  // namespace

bool Cuts(const KeyRange& range, const Key& key) {
  return !key.empty() && key > range.start && range.Contains(key);
}

bool HasWishes(const Picture& picture, const Picture::Shard& shard) {
  return shard.by_hand || HasOwnRules(picture, shard);
}

bool HasWishes(const Picture& picture, uint64_t table) {
  const KeyRange range = storage::IdRange(table);
  const auto cut = std::ranges::lower_bound(picture.cuts, range.start);
  return (cut != picture.cuts.end() && range.Contains(*cut)) || HasOwnRules(picture, range);
}

bool MayJoin(const Picture& picture, const Picture::Shard& shard) {
  return picture.range_sets && shard.group != storage::GroupId(1) && !HasWishes(picture, shard);
}

Order PartBeforeMove(const Ledger& ledger, size_t shard, const std::string& reason) {
  const Picture::Shard& whole = ledger.shard(shard);
  return SplitForSize(
      ledger, shard, FindMiddleRange(whole),
      absl::StrCat("its ", Megabytes(whole.load.bytes), " move in parts: ", reason));
}

std::optional<Order> KeepCopySmall(const Ledger& ledger, size_t shard, std::optional<Order> order) {
  if (!order || order->kind != Order::Kind::kAddLearner || !ledger.IsLarge(shard)) return order;
  return PartBeforeMove(ledger, shard, order->reason);
}

std::optional<Order> SplitShard(Ledger* ledger, size_t shard) {
  const Picture& picture = ledger->picture();
  const Picture::Shard& whole = ledger->shard(shard);
  std::optional<Order> order;
  if (Key edge = FindEdgeOf(picture, whole); !edge.empty()) {
    if (picture.splits_into_sets) order = SplitOffTable(picture, whole);
    if (!order) order = {.kind = Order::Kind::kSplit, .group = whole.group, .at = std::move(edge)};
    order->cause = Order::Cause::kSettings;
    order->reason = "a table with settings of its own gets shards of its own";
  } else {
    order = KeepSizes(*ledger, shard);
  }
  if (order) ledger->SetBusy(shard);
  return order;
}

std::optional<Order> SplitAtPlacement(Ledger* ledger, size_t shard) {
  const Picture& picture = ledger->picture();
  const Picture::Shard& whole = ledger->shard(shard);
  if (FindEdgeOf(picture, whole).empty() || !TouchesPlacement(picture, whole.keys.span()))
    return std::nullopt;
  return SplitShard(ledger, shard);
}

std::string WhyNotHalved(const Rules& rules, const ShardLoad& load) {
  if (LargestRangeBytes(load) <= rules.bytes_max || !load.middle.empty()) return "";
  return load.why_whole.empty() ? "all of its bytes are in one row" : load.why_whole;
}

std::optional<Order> MergeWithNext(Ledger* ledger, size_t shard) {
  if (!ledger->picture().merges || ledger->busy(shard)) return std::nullopt;
  const std::vector<Picture::Shard>& shards = ledger->picture().shards;
  const auto start_of = [](const Picture::Shard& one) -> const Key& {
    return one.keys.span().start;
  };
  for (const KeyRange& range : shards[shard].keys) {
    const auto right = std::ranges::lower_bound(shards, range.end, {}, start_of);
    if (range.end.empty() || right == shards.end() || start_of(*right) != range.end) continue;
    const auto next = static_cast<size_t>(right - shards.begin());
    if (ledger->busy(next)) continue;
    if (std::optional<Order> order = MergeIfIdle(ledger, shard, next); ledger->busy(shard))
      return order;
  }
  return std::nullopt;
}

}  // namespace shardmaster
