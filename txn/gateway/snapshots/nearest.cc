#include "txn/gateway/snapshots/nearest.h"

#include <algorithm>
#include <tuple>

namespace txn {

using runtime::Duration;
using runtime::MonotonicTime;
using runtime::NodeId;
using runtime::Timestamp;
using namespace std::chrono_literals;
using storage::GroupId;

namespace {

// An unmeasured node of this region is assumed to be near, so that it gets tried.
constexpr Duration kRoundTripAssumed = 1ms;
// The lag assumed for an unmeasured replica. Staler reads simply go to the nearest replica.
constexpr Duration kLagAssumed = 1s;
// Leaders tell distant followers of safe time more often (docs/internals/paxos.md, "Distance").
constexpr Duration kFarFrom = 10ms;
constexpr Duration kFarLagAssumed = 250ms;
// How long a lag measurement stays valid.
constexpr Duration kLagKept = 5s;
// How long a node that did not answer is ranked last.
constexpr Duration kSilenceKept = 1s;
// A new sample has weight 1 / kWeight in the moving average.
constexpr int64_t kWeight = 4;

}  // namespace

void Nearest::Mix(Duration value, MonotonicTime now, std::optional<Guess>* guess) {
  const Duration mixed = *guess ? (*guess)->value + (value - (*guess)->value) / kWeight : value;
  *guess = {mixed, now};
}

void Nearest::Answered(NodeId node, Duration round_trip, MonotonicTime now) {
  silent_.erase(node);
  Mix(round_trip, now, &round_trips_[node]);
}

void Nearest::Silent(NodeId node, MonotonicTime now) { silent_[node] = now; }

void Nearest::Behind(GroupId group, NodeId node, Timestamp safe, Timestamp latest,
                     MonotonicTime now) {
  if (safe <= Timestamp(0) || safe == Timestamp::Max() || latest == Timestamp::Max()) return;
  std::optional<Guess>& guess = lags_[{group, node}];
  if (guess && now - guess->at > kLagKept) guess.reset();
  Mix(std::max(latest - safe, Duration(0)), now, &guess);
}

std::vector<Nearest::Candidate> Nearest::Order(const Question& question, MonotonicTime now) const {
  std::vector<std::tuple<bool, Duration, Candidate>> ranked;
  const Duration lag_assumed =
      question.farthest < kFarFrom ? kLagAssumed : kFarLagAssumed + question.farthest / 2;
  for (const NodeId node : question.nodes) {
    Candidate candidate{.node = node};
    const auto reached = reached_.find({question.group, node});
    if (node != question.leader && (reached == reached_.end() || reached->second < question.at)) {
      const auto lag = lags_.find({question.group, node});
      const bool known = lag != lags_.end() && now - lag->second->at <= kLagKept;
      const Duration behind = known ? lag->second->value : lag_assumed;
      candidate.wait = std::max(behind - question.ago, Duration(0));
    }
    candidate.all = candidate.wait;
    if (node != question.self) {
      const auto round_trip = round_trips_.find(node);
      const Duration assumed =
          kRoundTripAssumed + (distant_.contains(node) ? question.farthest : Duration(0));
      candidate.all += round_trip == round_trips_.end() ? assumed : round_trip->second->value;
    }
    const auto silent = silent_.find(node);
    const bool is_silent = silent != silent_.end() && now - silent->second <= kSilenceKept;
    ranked.emplace_back(is_silent, candidate.all, candidate);
  }
  std::sort(ranked.begin(), ranked.end(), [](const auto& a, const auto& b) {
    const auto& [a_silent, a_all, a_candidate] = a;
    const auto& [b_silent, b_all, b_candidate] = b;
    return std::tie(a_silent, a_all, a_candidate.node) <
           std::tie(b_silent, b_all, b_candidate.node);
  });
  std::vector<Candidate> order;
  order.reserve(ranked.size());
  for (const auto& [silent, all, candidate] : ranked) order.push_back(candidate);
  return order;
}

}  // namespace txn
