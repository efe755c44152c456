#include "shardmaster/kernel/sizes.h"

#include <algorithm>
#include <cmath>
#include <vector>

#include "absl/strings/str_cat.h"
#include "shardmaster/kernel/members.h"

namespace shardmaster {

using storage::Key;
using storage::KeyRange;

namespace {

// Neighbours are merged only if their combined request rate is below this fraction of requests_max.
// It is half of kSplitShare in relief.cc.
constexpr double kIdleShare = 0.025;

std::string Megabytes(uint64_t bytes) { return absl::StrCat((bytes + (1 << 19)) >> 20, " MB"); }

bool IsTooBusy(const Picture& picture, const ShardLoad& load) {
  return load.settled && load.requests > picture.requests_max;
}

// Returns the first Place that ends after `key`.
auto FirstPlaceFrom(const Picture& picture, const Key& key) {
  return std::ranges::partition_point(picture.places, [&key](const Picture::Place& one) {
    return !one.range.end.empty() && one.range.end <= key;
  });
}

// Returns one of the picture's edges or a boundary of a Place inside `range`, or an empty key.
Key FindEdge(const Picture& picture, const KeyRange& range) {
  const auto edge = std::ranges::upper_bound(picture.edges, range.start);
  if (edge != picture.edges.end() && Cuts(range, *edge)) return *edge;
  const auto place = FirstPlaceFrom(picture, range.start);
  if (place == picture.places.end()) return {};
  if (Cuts(range, place->range.start)) return place->range.start;
  return Cuts(range, place->range.end) ? place->range.end : Key();
}

bool IsKept(const Picture& picture, const Key& cut) {
  if (std::ranges::binary_search(picture.edges, cut)) return true;
  if (std::binary_search(picture.cuts.begin(), picture.cuts.end(), cut)) return true;
  return std::any_of(picture.places.begin(), picture.places.end(), [&cut](const auto& place) {
    return place.range.start == cut || place.range.end == cut;
  });
}

bool IsKnown(const ShardLoad& load) { return load.settled && load.sized; }

// Whether some of the keys have a named placement.
bool TouchesPlacement(const Picture& picture, const KeyRange& range) {
  for (auto place = FirstPlaceFrom(picture, range.start); place != picture.places.end(); ++place) {
    if (!range.end.empty() && range.end <= place->range.start) break;
    if (place->rules.placement) return true;
  }
  return false;
}

}  // namespace

bool Cuts(const KeyRange& range, const Key& key) {
  return !key.empty() && key > range.start && range.Contains(key);
}

std::optional<Order> SplitShard(Ledger* ledger, size_t shard) {
  const Picture& picture = ledger->picture();
  const Picture::Shard& whole = ledger->shard(shard);
  const ShardLoad& load = whole.load;
  const Rules& rules = *ledger->wants(shard).rules;
  Order order{.kind = Order::Kind::kSplit, .group = whole.group};
  if (order.at = FindEdge(picture, whole.range); !order.at.empty()) {
    order.reason = "a table with settings of its own gets shards of its own";
  } else if (load.bytes > rules.bytes_max && Cuts(whole.range, load.middle)) {
    order.at = load.middle;
    order.reason = absl::StrCat("it has ", Megabytes(load.bytes), ", and the limit is ",
                                Megabytes(rules.bytes_max));
  } else {
    return std::nullopt;
  }
  ledger->SetBusy(shard);
  return order;
}

std::optional<Order> SplitAtPlacement(Ledger* ledger, size_t shard) {
  const Picture& picture = ledger->picture();
  const KeyRange& range = ledger->shard(shard).range;
  if (FindEdge(picture, range).empty() || !TouchesPlacement(picture, range)) return std::nullopt;
  return SplitShard(ledger, shard);
}

std::string WhyNotSplit(const Picture& picture, const Rules& rules, const ShardLoad& load) {
  if (load.bytes > rules.bytes_max && load.middle.empty()) {
    return load.why_whole.empty() ? "all of its bytes are in one row" : load.why_whole;
  }
  if (!IsTooBusy(picture, load) || !load.half.empty()) return "";
  return load.why_whole.empty() ? "too few of its requests have been seen yet" : load.why_whole;
}

std::optional<Order> MergeWithNext(Ledger* ledger, size_t shard) {
  const Picture& picture = ledger->picture();
  if (!picture.merges || shard + 1 >= picture.shards.size() || ledger->busy(shard) ||
      ledger->busy(shard + 1)) {
    return std::nullopt;
  }
  const Picture::Shard& left = ledger->shard(shard);
  const Picture::Shard& right = ledger->shard(shard + 1);
  const uint64_t bytes = left.load.bytes + right.load.bytes;
  const double requests = left.load.requests + right.load.requests;
  const double idle = kIdleShare * picture.requests_max;
  const bool small =
      bytes < ledger->wants(shard).rules->bytes_min && requests < idle && IsKnown(left.load);
  // Such a shard adds no load to its neighbour, whose garbage collection then frees its old rows.
  const bool abandoned = right.unused && right.load.requests < idle;
  if (left.range.end.empty() || left.range.end != right.range.start || !(small || abandoned) ||
      !IsKnown(right.load) || IsKept(picture, right.range.start) || !ledger->IsSettled(shard)) {
    return std::nullopt;
  }
  std::string reason = abandoned ? absl::StrCat("no table uses shard ", right.group.value())
                                 : absl::StrCat("together they have ", Megabytes(bytes), " and ",
                                                std::lround(requests), " requests a second");
  const Roles roles = RolesOf(left.configuration);
  ledger->SetBusy(shard);
  ledger->SetBusy(shard + 1);
  if (roles != RolesOf(right.configuration)) {
    return StepTowards(
        ledger, shard + 1, roles,
        absl::StrCat("it will be merged with shard ", left.group.value(), ": ", reason));
  }
  return Order{.kind = Order::Kind::kMerge,
               .group = left.group,
               .other = right.group,
               .other_generation = right.generation,
               .reason = std::move(reason)};
}

}  // namespace shardmaster
