#include "shardmaster/kernel/splits/load_splits.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "shardmaster/kernel/leads.h"
#include "shardmaster/kernel/members.h"
#include "shardmaster/kernel/sizes.h"
#include "shardmaster/kernel/splits/cut.h"
#include "txn/kernel/lock_conflict.h"

namespace shardmaster {
namespace {

using storage::KeySet;

// A split pays if its busiest part has at most this share of the shard's present work, and if the
// work that it adds takes at most this share of the idle CPU time.
constexpr double kBusiestMax = 0.8;
constexpr double kSpareUsedMax = 0.5;
// Parts in key order have fewer ranges, so sets must be better by this much.
constexpr double kSetsMargin = 0.02;

std::string Percent(double share) { return absl::StrCat(std::lround(100 * share), " %"); }

bool MayCutIntoSets(const Picture& picture, const Picture::Shard& shard) {
  return picture.splits_into_sets && !HasWishes(picture, shard);
}

bool Pays(const Cut& cut, const Homes& homes) {
  return cut.busiest + homes.share_local * (cut.work - 1) <= kBusiestMax &&
         cut.work - 1 <= kSpareUsedMax * homes.spare;
}

std::optional<Cut> FindBestCut(const Ledger& ledger, size_t shard, const Homes& homes,
                               const std::vector<uint64_t>& without) {
  const Picture::Shard& whole = ledger.shard(shard);
  const auto others = static_cast<double>(homes.others.size());
  const double kept = std::max(homes.share_kept, 1 / (others + 1));
  CutRequest request{.parts = {{kept, whole.leader}}, .without = without};
  for (const Homes::Home& home : homes.others)
    request.parts.push_back({(1 - kept) / others, home.node});
  std::optional<Cut> in_order = FindCut(ledger.picture(), whole, request);
  if (!in_order || !MayCutIntoSets(ledger.picture(), whole)) return in_order;
  request.into_sets = true;
  std::optional<Cut> sets = FindCut(ledger.picture(), whole, request);
  if (!sets) return in_order;
  // A cut that spreads the load beats one that does not, however little work the latter adds.
  const auto cost = [](const Cut& cut, double margin) {
    return std::pair(cut.busiest > kBusiestMax * cut.work, cut.busiest + cut.work + margin);
  };
  return cost(*sets, kSetsMargin) < cost(*in_order, 0) ? sets : in_order;
}

// Tries all homes, and then only one, which cuts fewer transactions. Drops those that it leaves.
std::optional<Cut> ChooseCut(const Ledger& ledger, size_t shard, Homes* homes,
                             const std::vector<uint64_t>& without = {}) {
  const ShardLoad& load = ledger.shard(shard).load;
  // Any two parts must be far too busy to be merged as idle.
  const double by_rate = 2 * load.requests / (kSplitShare * ledger.picture().requests_max);
  const size_t parts =
      std::min(static_cast<size_t>(by_rate), load.samples.size() / kSamplesPerPart);
  if (parts < 2) return std::nullopt;
  homes->others.resize(std::min(homes->others.size(), parts - 1));
  std::optional<Cut> cut = FindBestCut(ledger, shard, *homes, without);
  if (!cut || Pays(*cut, *homes) || homes->others.size() == 1) return cut;
  homes->others.resize(1);
  return FindBestCut(ledger, shard, *homes, without);
}

// Gives away the later half of the parts, which must be several.
Order Halve(const Picture::Shard& shard, std::vector<Part> parts, std::string reason) {
  for (Part& part : parts) part.keys = part.keys.Within(shard.keys);
  std::ranges::sort(parts, {}, [](const Part& part) { return part.keys.span().start; });
  KeySet given = KeySet::None();
  for (size_t i = parts.size() / 2; i < parts.size(); ++i) given = given.With(parts[i].keys);
  Order order = SplitOff(shard, std::move(given));
  order.cause = Order::Cause::kLoad;
  order.share_cut = parts.front().share_cut;
  order.reason = std::move(reason);
  return order;
}

// The share of the samples that use the most used key.
double ShareOfHottestKey(const std::vector<txn::LoadSample>& samples) {
  std::map<storage::Key, double> counts;
  double most = 0;
  for (const txn::LoadSample& sample : samples) {
    for (const txn::LoadSample::Touch& touch : sample.touches)
      most = std::max(most, ++counts[touch.key]);
  }
  return std::min(most / static_cast<double>(samples.size()), 1.0);
}

}  // namespace

std::map<runtime::NodeId, std::vector<storage::GroupId>> ChooseSampled(const Picture& picture) {
  constexpr size_t kSampledPerNode = 4;
  constexpr double kRequestsMin = 10;
  std::set<runtime::NodeId> loaded;
  for (const Picture::Node& node : picture.nodes) {
    if (node.load.cpu >= kCpuKept) loaded.insert(node.node);
  }
  std::multimap<double, const Picture::Shard*, std::greater<>> busiest;
  for (const Picture::Shard& shard : picture.shards) {
    const double requests = shard.load.requests;
    const bool is_large =
        2 * shard.load.bytes > picture.rules.bytes_max && requests >= kRequestsMin;
    const double share = loaded.contains(shard.leader) ? kSplitShare : 1;
    if (is_large || requests >= share * picture.requests_max) busiest.emplace(requests, &shard);
  }
  std::map<runtime::NodeId, std::vector<storage::GroupId>> chosen;
  for (const auto& [requests, shard] : busiest) {
    std::vector<storage::GroupId>& groups = chosen[shard->leader];
    if (groups.size() < kSampledPerNode) groups.push_back(shard->group);
  }
  return chosen;
}

std::optional<Order> SplitForLoad(const Ledger& ledger, size_t shard, Homes homes,
                                  const std::string& why) {
  const Picture::Shard& whole = ledger.shard(shard);
  if (homes.others.empty() || whole.stays_whole) return std::nullopt;
  const std::optional<Cut> cut = ChooseCut(ledger, shard, &homes);
  if (!cut || !Pays(*cut, homes)) return std::nullopt;
  std::vector<Part> parts = {{cut->parts.front(), whole.leader, whole.loop}};
  for (size_t i = 0; i < homes.others.size(); ++i) {
    parts.push_back({cut->parts[i + 1], homes.others[i].node, homes.others[i].loop});
    // The first shard's leader is the master, which must stay to finish the split.
    if (whole.group == storage::GroupId(1) && parts.back().keys.Contains(whole.keys.span().start))
      std::swap(parts.front().keys, parts.back().keys);
  }
  std::erase_if(parts, [](const Part& part) { return part.keys.empty(); });
  for (Part& part : parts) part.share_cut = cut->share_cut;
  Order order = Halve(whole, parts,
                      absl::StrCat(why, ", and this shard has ", std::lround(whole.load.requests),
                                   " requests a second; it gets ", parts.size(), " parts, and ",
                                   Percent(cut->share_cut), " of its load will use several"));
  order.parts = std::move(parts);
  order.parts_used = cut->parts_used;
  return order;
}

bool WouldSplitPay(const Ledger& ledger, size_t shard, Homes homes,
                   const std::vector<uint64_t>& without) {
  if (homes.others.empty() || ledger.shard(shard).stays_whole) return false;
  const std::optional<Cut> cut = ChooseCut(ledger, shard, &homes, without);
  return cut && Pays(*cut, homes);
}

std::string WhyNoSplitPays(const Ledger& ledger, size_t shard, Homes homes) {
  const std::optional<Cut> cut = ChooseCut(ledger, shard, &homes);
  if (!cut) return "too few of its requests have been seen yet";
  if (Pays(*cut, homes)) return "";
  constexpr double kTiedShare = 0.1;
  const bool spreads = cut->busiest <= kBusiestMax * cut->work;
  if (!spreads && cut->busiest_before <= kBusiestMax)
    return "its requests move along the keys, and would soon be on one side of a cut";
  if (cut->share_cut < kTiedShare || cut->tie.start.empty()) {
    const double hottest = ShareOfHottestKey(ledger.shard(shard).load.samples);
    if (spreads || hottest < kTiedShare) return "no cut of its keys would spread the load";
    return absl::StrCat(Percent(hottest),
                        " of its requests are for one key, so a split would not spread the load");
  }
  return absl::StrCat(Percent(cut->share_cut),
                      " of its load would use both halves of the best cut, ",
                      "mainly because its transactions use ", txn::PrintKeys(cut->tie),
                      cut->reads_tie ? "; that is seldom written, so local_reads would help"
                                     : "; it would help if all keys of a transaction began with "
                                       "one ascending value, such as a tenant's id");
}

Order SplitOff(const Picture::Shard& shard, KeySet given) {
  Order order{.kind = Order::Kind::kSplit, .group = shard.group, .at = given.span().start};
  if (!given.ContainsAll(shard.keys.Within({order.at, ""}))) order.within = std::move(given);
  return order;
}

std::optional<Order> SplitNear(const Ledger& ledger, size_t shard, const storage::Key& near) {
  const Picture::Shard& whole = ledger.shard(shard);
  if (near.empty() || !MayCutIntoSets(ledger.picture(), whole)) return std::nullopt;
  const std::optional<Cut> cut =
      FindCut(ledger.picture(), whole, {.into_sets = true, .near = near});
  if (!cut || cut->parts[0].empty() || cut->parts[1].empty()) return std::nullopt;
  Order order =
      Halve(whole, {{.keys = cut->parts[0], .node = {}}, {.keys = cut->parts[1], .node = {}}}, "");
  order.share_cut = cut->share_cut;
  return order;
}

std::optional<Order> PlacePart(Ledger* ledger, size_t shard) {
  const Picture::Shard& it = ledger->shard(shard);
  if (it.parts.empty()) return std::nullopt;
  if (it.parts.size() > 1) {
    ledger->SetBusy(shard);
    return Halve(it, it.parts, absl::StrCat("it has ", it.parts.size(), " parts of a busy shard"));
  }
  const Ledger::Node* const home = ledger->FindNode(it.parts.front().node);
  if (home == nullptr || !MayLeadAt(*ledger, shard, ledger->IndexOf(home->id))) return std::nullopt;
  const std::string why =
      absl::StrCat("it is the part of a busy shard that goes to node ", home->id.value());
  for (const Ledger::Seat& seat : ledger->seats(shard)) {
    if (seat.member->node != home->id) continue;
    if (seat.copying || !ledger->MayHandOver(shard, seat.node)) return std::nullopt;
    return HandOver(ledger, shard, seat, why);
  }
  return CopyTo(ledger, shard, ledger->IndexOf(home->id), why);
}

}  // namespace shardmaster
