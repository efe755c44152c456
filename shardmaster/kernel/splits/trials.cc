#include "shardmaster/kernel/splits/trials.h"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <utility>

#include "absl/strings/str_cat.h"
#include "shardmaster/kernel/demand.h"
#include "shardmaster/kernel/splits/load_splits.h"

namespace shardmaster {
namespace {

using runtime::Duration;
using runtime::MonotonicTime;
using storage::KeySet;

// The parts are measured once nothing has moved for this long.
constexpr Duration kTrialQuiet = std::chrono::seconds(10);
// Placing the parts ends after this time, and so does joining them.
constexpr Duration kPhaseMax = std::chrono::minutes(10);
// A split has failed if it has gained less than this share of the rate, and one of its nodes is
// within this share of the former load. It has also failed if it has lost as much, and its parts
// commit together in kTogetherMin of their transactions. Otherwise the clients want no more.
constexpr double kRateMargin = 0.05;
constexpr double kCpuMargin = 0.05;
constexpr double kTogetherMin = 0.1;

Duration BarAfter(int failures) {
  constexpr Duration kFirst = std::chrono::minutes(10);
  constexpr Duration kLongest = std::chrono::hours(24);
  return std::min(kFirst * (int64_t{1} << 2 * std::min(failures - 1, 4)), kLongest);
}

std::vector<storage::Key> WishesIn(const Picture& picture, const KeySet& keys) {
  std::vector<storage::Key> wishes;
  const auto add = [&](const storage::Key& key) {
    if (keys.Contains(key)) wishes.push_back(key);
  };
  std::ranges::for_each(picture.cuts, add);
  std::ranges::for_each(picture.edges, add);
  for (const Picture::Place& place : picture.places) {
    add(place.range.start);
    add(place.range.end);
  }
  return wishes;
}

bool HaveAll(const std::vector<Picture::Shard*>& shards, KeySet keys) {
  for (const Picture::Shard* const shard : shards) keys = keys.Without(shard->keys);
  return keys.empty();
}

bool Overlap(const KeySet& a, const KeySet& b) {
  const auto ends_before = [](const KeySet& one, const KeySet& other) {
    return !one.span().end.empty() && one.span().end <= other.span().start;
  };
  return !ends_before(a, b) && !ends_before(b, a) && a.Overlaps(b);
}

std::vector<Part> PartsIn(std::vector<Part> parts, const Picture::Shard& shard) {
  std::erase_if(parts, [&shard](const Part& part) { return !Overlap(part.keys, shard.keys); });
  return parts;
}

double CpuOf(const Picture& picture, runtime::NodeId node) {
  const auto found = std::ranges::find(picture.nodes, node, &Picture::Node::node);
  return found == picture.nodes.end() ? 0 : found->load.cpu;
}

}  // namespace

bool SplitTrials::HasFailed(const Picture& picture, const Shards& shards, Trial* trial) {
  const Demand demand(&picture);
  const auto index = [&picture](const Picture::Shard* shard) {
    return static_cast<size_t>(shard - picture.shards.data());
  };
  double transactions = 0;
  double cpu = CpuOf(picture, trial->node);
  bool together = false;
  for (const Picture::Shard* const shard : shards) {
    const Demand::Use use = demand.Total(index(shard));
    transactions += use.recent / trial->parts_used;
    cpu = std::max(cpu, CpuOf(picture, shard->leader));
    double shared = 0;
    for (const Picture::Shard* const other : shards)
      shared += demand.Shared(index(shard), index(other));
    together |= shared >= std::max(kEvidenceMin, kTogetherMin * use.minute);
  }
  if (!demand.complete() || trial->transactions < kEvidenceMin) return false;
  const double gain = transactions / trial->transactions - 1;
  trial->verdict = absl::StrCat("the split did not pay: the rate has ",
                                gain < 0 ? "fallen by " : "risen by only ",
                                std::lround(100 * std::abs(gain)), " %");
  return (gain < kRateMargin && cpu >= trial->cpu - kCpuMargin) ||
         (gain < -kRateMargin && together);
}

SplitTrials::Phase SplitTrials::Judge(MonotonicTime now, const Picture& picture,
                                      const Shards& shards, Trial* trial) {
  uint64_t state = 0;
  bool measured = HaveAll(shards, trial->keys);
  for (const Picture::Shard* const shard : shards) {
    state = 31 * state + shard->generation + shard->configured_at.value() + shard->leader.value() +
            static_cast<uint64_t>(shard->loop);
    // A learner may be copying for long, without a change.
    measured &= shard->load.settled && !shard->scattered &&
                std::ranges::none_of(shard->configuration.members(), &paxos::Member::learner) &&
                PartsIn(trial->parts, *shard).size() == 1;
  }
  if (std::exchange(trial->state, state) != state) trial->changed_at = now;
  const bool is_late = now - trial->since >= kPhaseMax;
  if (!measured) return is_late ? Phase::kOver : Phase::kTried;
  if (!is_late && now - trial->changed_at < kTrialQuiet) return Phase::kTried;
  if (!HasFailed(picture, shards, trial)) return Phase::kOver;
  ++trial->failures;
  return picture.range_sets ? Phase::kUndone : Phase::kBarred;
}

void SplitTrials::Advance(MonotonicTime now, const Picture& picture, const Shards& shards,
                          Trial* trial) {
  const auto is_foreign = [trial](const Picture::Shard* shard) {
    return shard->held || !trial->keys.ContainsAll(shard->keys);
  };
  Phase next = trial->phase;
  if (trial->phase == Phase::kBarred) {
    // The count of failures lasts longer than the bar.
    if (now - trial->since >= 2 * BarAfter(trial->failures)) next = Phase::kOver;
  } else if (std::ranges::any_of(shards, is_foreign) ||
             WishesIn(picture, trial->keys) != trial->wishes) {
    next = Phase::kOver;  // A user has stepped in.
  } else if (trial->phase == Phase::kTried) {
    next = Judge(now, picture, shards, trial);
  } else if ((shards.size() == 1 && HaveAll(shards, trial->keys)) ||
             now - trial->since >= kPhaseMax) {
    next = Phase::kBarred;
  }
  if (std::exchange(trial->phase, next) != next) trial->since = now;
}

void SplitTrials::Mark(MonotonicTime now, const Trial& trial, const Shards& shards) {
  for (Picture::Shard* const shard : shards) {
    if (trial.phase == Phase::kBarred) {
      shard->stays_whole |= now - trial.since < BarAfter(trial.failures);
    } else if (trial.phase == Phase::kTried) {
      shard->held = true;
      shard->parts = PartsIn(trial.parts, *shard);
    } else if (trial.phase == Phase::kUndone) {
      shard->held = true;
      shard->rejoins = {shards.front()->group, trial.verdict};
    }
  }
}

void SplitTrials::Review(MonotonicTime now, Picture* picture) {
  for (Trial& trial : trials_) {
    Shards shards;
    for (Picture::Shard& shard : picture->shards) {
      if (Overlap(shard.keys, trial.keys)) shards.push_back(&shard);
    }
    Advance(now, *picture, shards, &trial);
    Mark(now, trial, shards);
    // A bar matters less than relief for a first shard that is busy itself.
    const bool runs = trial.phase == Phase::kTried || trial.phase == Phase::kUndone;
    const bool bars = std::ranges::any_of(shards, &Picture::Shard::stays_whole);
    picture->keeps_master |= runs || (bars && picture->shards.front().load.requests <
                                                  kSplitShare * picture->requests_max);
  }
  std::erase_if(trials_, [](const Trial& trial) { return trial.phase == Phase::kOver; });
}

void SplitTrials::Begin(MonotonicTime now, const Picture& picture,
                        const std::vector<Order>& orders) {
  for (const Order& order : orders) {
    if (order.parts.empty()) continue;
    const Picture::Shard& whole =
        *std::ranges::find(picture.shards, order.group, &Picture::Shard::group);
    Trial trial{
        .keys = whole.keys,
        .parts = order.parts,
        .transactions =
            Demand(&picture).Total(static_cast<size_t>(&whole - picture.shards.data())).recent,
        .node = whole.leader,
        .cpu = CpuOf(picture, whole.leader),
        .parts_used = order.parts_used,
        .wishes = WishesIn(picture, whole.keys),
        .since = now,
        .changed_at = now};
    std::erase_if(trials_, [&trial](const Trial& earlier) {
      if (!Overlap(earlier.keys, trial.keys)) return false;
      trial.failures = std::max(trial.failures, earlier.failures);
      return true;
    });
    trials_.push_back(std::move(trial));
  }
}

}  // namespace shardmaster
