#include "shardmaster/kernel/joins.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "shardmaster/kernel/leads.h"
#include "shardmaster/kernel/members.h"
#include "shardmaster/kernel/sizes.h"

namespace shardmaster {
namespace {

// A shorter burst joins nothing. A node needs twice as long to become busy.
constexpr double kJoinSeconds = 5;
// If a team is too large, a shard needs this share of the busiest one's transactions to join.
constexpr double kCoreShare = 0.5;

using Team = std::vector<size_t>;

class Joiner {
 public:
  explicit Joiner(Ledger* ledger) : ledger_(*ledger), picture_(ledger->picture()) {
    for (size_t shard = 0; shard < picture_.shards.size(); ++shard) {
      requests_[LoopOf(shard)] += ledger_.shard(shard).load.requests;
    }
  }

  void Join(Team team);
  void Rejoin(size_t taker, size_t giver, const std::string& why);
  std::vector<Order> TakeOrders() { return std::move(orders_); }

 private:
  using Loop = std::pair<size_t, int>;  // A node, and one of its shard loops.

  Loop LoopOf(size_t shard) const { return {ledger_.leader(shard), ledger_.shard(shard).loop}; }
  bool Lasts(size_t shard) const;
  uint64_t BytesOf(const Team& team) const;
  // The limits are half of those at which a shard is split.
  bool FitsOneShard(const Team& team) const;
  bool FitsLoopOf(size_t taker, const Team& team) const;
  // Whether balancing would leave the joined shard on the taker's nodes, or move it whole.
  bool MayStayAt(size_t taker, const Team& team) const;
  bool IsReady(size_t taker) const;
  // Removes the shards that should stay apart. Returns the one that takes the others, if any.
  std::optional<size_t> Choose(Team* team) const;
  void FreeTablesOfFirstShard(size_t first);
  void Step(size_t taker, size_t giver, const std::string& why, std::string why_merged);

  Ledger& ledger_;
  const Picture& picture_;
  std::map<Loop, double> requests_;  // The sum over the shards that are led there.
  std::vector<Order> orders_;
};

bool Joiner::Lasts(size_t shard) const {
  const Demand::Use use = ledger_.demand().Total(shard);
  return use.recent > 0 && use.seconds >= kJoinSeconds;
}

uint64_t Joiner::BytesOf(const Team& team) const {
  uint64_t bytes = 0;
  for (const size_t shard : team) bytes += ledger_.shard(shard).load.bytes;
  return bytes;
}

bool Joiner::FitsOneShard(const Team& team) const {
  // The parts of a split into sets have many ranges, but their union has few.
  std::vector<storage::KeyRange> all;
  size_t ranges = 0;
  for (const size_t shard : team) {
    const storage::KeySet& keys = ledger_.shard(shard).keys;
    all.insert(all.end(), keys.begin(), keys.end());
    for (const storage::KeyRange& range : keys) ranges += keys.UnitedAt(range.start) ? 1 : 0;
  }
  std::ranges::sort(all, {}, &storage::KeyRange::start);
  for (size_t i = 0; i < all.size(); ++i)
    ranges += i == 0 || all[i - 1].end != all[i].start ? 1 : 0;
  return ranges <= kShardRangesMax / 2 &&
         BytesOf(team) <= kFullRangesMax / 2 * picture_.rules.bytes_max;
}

bool Joiner::FitsLoopOf(size_t taker, const Team& team) const {
  // No loop uses more than the CPU share of its node.
  double cpu = ledger_.node(ledger_.leader(taker)).cpu;
  for (const size_t shard : team) {
    if (LoopOf(shard) == LoopOf(taker)) continue;
    const double share =
        ledger_.shard(shard).load.requests / std::max(requests_.at(LoopOf(shard)), 1.0);
    cpu += share * ledger_.node(ledger_.leader(shard)).cpu;
  }
  return cpu <= kCpuKept;
}

bool Joiner::MayStayAt(size_t taker, const Team& team) const {
  if (BytesOf(team) <= picture_.rules.bytes_max) return true;
  std::map<size_t, double> own;  // The weight of the team, by node.
  ShardLoad joined{.bytes = BytesOf(team)};
  for (const size_t shard : team) {
    joined.writes += ledger_.shard(shard).load.writes;
    for (const Ledger::Seat& seat : ledger_.seats(shard)) {
      if (&seat != ledger_.spare(shard)) own[seat.node] += ledger_.Weight(shard, seat.member->role);
    }
  }
  double heaviest_inside = 0;
  double lightest_outside = std::numeric_limits<double>::infinity();
  for (size_t index = 0; index < ledger_.nodes(); ++index) {
    const Ledger::Node& node = ledger_.node(index);
    const double others = node.replicas - own[index];
    if (ledger_.shard(taker).configuration.FindNode(node.id) != nullptr) {
      heaviest_inside = std::max(heaviest_inside, others);
    } else if (node.takes()) {
      lightest_outside = std::min(lightest_outside, others);
    }
  }
  // Balancing parts it at twice this difference.
  return heaviest_inside - lightest_outside < ReplicaWeight(joined) / 2;
}

bool Joiner::IsReady(size_t taker) const {
  const auto is_well = [this](const Ledger::Seat& seat) {
    return ledger_.node(seat.node).takes() && ledger_.node(seat.node).can_lead;
  };
  return ledger_.IsSettled(taker) && !ledger_.shard(taker).scattered &&
         std::ranges::all_of(ledger_.seats(taker), is_well) && !HasBetterSpot(ledger_, taker);
}

std::optional<size_t> Joiner::Choose(Team* team) const {
  if (!FitsOneShard(*team)) {
    const auto use = [this](size_t shard) { return ledger_.demand().Total(shard).minute; };
    const double most = use(std::ranges::max(*team, {}, use));
    std::erase_if(*team, [&](size_t shard) { return use(shard) < kCoreShare * most; });
    if (!FitsOneShard(*team)) return std::nullopt;
  }
  // Small differences of size do not count, so that the choice lasts while the others move.
  const uint64_t step = std::max<uint64_t>(picture_.rules.bytes_min, 1);
  const size_t taker = std::ranges::max(*team, {}, [&](size_t shard) {
    return std::pair(ledger_.shard(shard).load.bytes / step, ~ledger_.shard(shard).group.value());
  });
  std::erase_if(*team,
                [&](size_t shard) { return !SuitsAsWell(ledger_, shard, ledger_.leader(taker)); });
  if (!FitsLoopOf(taker, *team)) {
    // To join the shards of one loop only saves work.
    std::erase_if(*team, [&](size_t shard) { return LoopOf(shard) != LoopOf(taker); });
  }
  if (team->size() < 2 || !MayStayAt(taker, *team)) return std::nullopt;
  return taker;
}

void Joiner::FreeTablesOfFirstShard(size_t first) {
  const Picture::Shard& shard = ledger_.shard(first);
  if (ledger_.busy(first) || shard.by_hand || !Lasts(first) ||
      !Cuts(shard.keys.span(), picture_.system_end))
    return;
  ledger_.SetBusy(first);
  orders_.push_back({.kind = Order::Kind::kSplit,
                     .group = shard.group,
                     .at = picture_.system_end,
                     .cause = Order::Cause::kJoin,
                     .reason = "it commits with other shards, which only its tables can join"});
}

void Joiner::Step(size_t taker, size_t giver, const std::string& why, std::string why_merged) {
  const Picture::Shard& left = ledger_.shard(taker);
  const Picture::Shard& right = ledger_.shard(giver);
  const Roles roles = RolesOf(left.configuration);
  if (roles != RolesOf(right.configuration) || !ledger_.IsSettled(giver)) {
    std::optional<Order> order =
        KeepCopySmall(ledger_, giver, StepTowards(&ledger_, giver, roles, why));
    if (order) orders_.push_back(*std::move(order));
    return;
  }
  if (ledger_.busy(taker) || right.scattered || !left.load.sized || !right.load.sized) return;
  ledger_.SetBusy(giver);
  // A merge first copies the giver's rows to the taker's loop.
  if (right.loop != left.loop && ledger_.IsLarge(giver)) {
    orders_.push_back(PartBeforeMove(ledger_, giver, why));
    return;
  }
  ledger_.SetBusy(taker);
  orders_.push_back({.kind = Order::Kind::kMerge,
                     .group = left.group,
                     .other = right.group,
                     .other_generation = right.generation,
                     .reason = std::move(why_merged)});
}

void Joiner::Join(Team team) {
  std::optional<size_t> first;
  for (const size_t shard : team) {
    // Relief may have parted the team, and must not be undone.
    if (!ledger_.node(ledger_.leader(shard)).has_room()) return;
    if (ledger_.shard(shard).group == storage::GroupId(1)) first = shard;
  }
  std::erase_if(team, [this](size_t index) {
    const Picture::Shard& shard = ledger_.shard(index);
    // A team may outlast its tables. A join would copy their dropped rows, and could span keys
    // that have no shard yet. A standby would then create none for them.
    if (shard.unused) return true;
    return !MayJoin(picture_, shard) || ledger_.busy(index) || shard.held || !shard.absent.empty();
  });
  if (team.empty()) return;
  if (first) FreeTablesOfFirstShard(*first);
  const std::optional<size_t> taker = Choose(&team);
  if (!taker) return;
  for (const size_t shard : team) ledger_.SetJoining(shard);
  if (!IsReady(*taker) || !Lasts(*taker)) return;
  for (const size_t giver : team) {
    if (giver == *taker || !Lasts(giver)) continue;
    const std::string why =
        absl::StrCat("it commits together with shard ", ledger_.shard(*taker).group.value());
    Step(*taker, giver, why,
         absl::StrCat("they commit together: shard ", ledger_.shard(giver).group.value(), " had ",
                      std::lround(ledger_.demand().Shared(giver)),
                      " commits with other shards in the last minute"));
  }
}

void Joiner::Rejoin(size_t taker, size_t giver, const std::string& why) {
  ledger_.SetJoining(giver);
  if (giver == taker || ledger_.busy(giver) || !ledger_.shard(giver).absent.empty()) return;
  if (IsReady(taker)) Step(taker, giver, why, why);
}

}  // namespace

std::vector<Order> UndoSplits(Ledger* ledger) {
  const Picture& picture = ledger->picture();
  if (!picture.range_sets || !picture.merges) return {};
  std::optional<Joiner> joiner;
  std::map<storage::GroupId, size_t> indexes;  // A taker comes before its givers.
  for (size_t shard = 0; shard < picture.shards.size(); ++shard) {
    const std::optional<Picture::Rejoin>& rejoins = picture.shards[shard].rejoins;
    if (!rejoins) continue;
    indexes[picture.shards[shard].group] = shard;
    if (!joiner) joiner.emplace(ledger);
    joiner->Rejoin(indexes.at(rejoins->taker), shard, rejoins->why);
  }
  return joiner ? joiner->TakeOrders() : std::vector<Order>();
}

std::vector<Order> JoinTeams(Ledger* ledger) {
  const Picture& picture = ledger->picture();
  if (!picture.range_sets || !picture.merges || !ledger->demand().complete()) return {};
  std::vector<Team> teams = ledger->demand().FindTeams();
  if (teams.empty()) return {};
  Joiner joiner(ledger);
  for (Team& team : teams) joiner.Join(std::move(team));
  return joiner.TakeOrders();
}

}  // namespace shardmaster
