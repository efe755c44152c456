#include "truetime/kernel/contradiction_detector.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "truetime/kernel/marzullo.h"

namespace truetime {

namespace {

// Peers' claims are extrapolated on the raw oscillator.
BaseTime OnRaw(MonotonicTime raw) { return BaseTime(raw.nanoseconds()); }

bool Touches(Interval interval, const std::vector<Interval>& stretches) {
  return std::any_of(stretches.begin(), stretches.end(), [&](const Interval& stretch) {
    return Intersect(interval, stretch).has_value();
  });
}

// Claims widen with age until they agree with any clock, within a second under the drift of a fixed
// source. A node regains its trust only on claims that have widened no faster than this.
constexpr double kRecoveryDriftPpmMax = 2000;

// The points that a strict majority of `nodes` nodes has in common; empty if it has none.
std::vector<Interval> MajorityPoints(const std::vector<Interval>& claims, size_t nodes) {
  return PointsInAtLeast(claims, nodes / 2 + 1);
}

}  // namespace

Interval ClaimOf(runtime::ClockStamp stamp, std::optional<Duration> age_max, Drift drift) {
  // Time has only advanced since the stamp was taken, so its lower bound still holds.
  if (!age_max.has_value()) return {stamp.earliest, Timestamp::Max()};
  return {stamp.earliest, stamp.latest + *age_max + drift.Over(*age_max)};
}

ContradictionDetector::ContradictionDetector(ContradictionDetectorOptions options)
    : options_(options),
      drift_(options.drift_ppm > 0 ? Drift::FromPpm(options.drift_ppm) : Drift::None()) {}

Interval ContradictionDetector::ClaimAt(const Peer& peer, BaseTime base) const {
  return {peer.lower.Below(base, drift_),
          peer.upper.has_value() ? peer.upper->Above(base, drift_) : Timestamp::Max()};
}

ContradictionDetector::Verdict ContradictionDetector::Observe(runtime::NodeId peer, Interval claim,
                                                              MonotonicTime now, Interval own) {
  if (!claim.valid())
    claim.latest = claim.earliest;  // The peer sent an inverted interval. Use its lower end.
  if (!Intersect(claim, own).has_value()) {
    contradictions_.push_back({peer, claim, own, now});
    if (contradictions_.size() > kContradictionsMax) contradictions_.pop_front();
  }
  if (!Hears(peer)) {
    if (peers_.erase(peer) == 0) return {.outside = outside_};
    return Judge(now, own);
  }
  auto known = peers_.find(peer);
  if (known == peers_.end() && peers_.size() < options_.peers_max) {
    known = peers_.emplace(peer, Peer()).first;
  }
  if (known == peers_.end()) return Judge(now, own);
  Peer& record = known->second;
  const BaseTime base = OnRaw(now);
  record.heard = now;
  record.lower = {base, claim.earliest};
  if (claim.latest != Timestamp::Max()) {
    record.upper = Bound{base, claim.latest};
  } else if (record.upper.has_value() && record.upper->Above(base, drift_) < claim.earliest) {
    // The new claim contradicts the peer's previous upper bound, so drop that bound.
    record.upper.reset();
  }
  return Judge(now, own);
}

bool ContradictionDetector::AskNeighbours(MonotonicTime now, Interval own) {
  std::vector<Interval> bounded = {own};
  bool contradicted = false;
  for (const runtime::NodeId neighbour : neighbours_) {
    const auto peer = peers_.find(neighbour);
    if (peer == peers_.end()) continue;
    const Interval claim = ClaimAt(peer->second, OnRaw(now));
    contradicted |= !Intersect(claim, own).has_value();
    if (peer->second.upper.has_value()) bounded.push_back(claim);
  }
  const bool confirmed = Touches(own, MajorityPoints(bounded, neighbours_.size() + 1));
  unconfirmed_since_ = confirmed ? std::nullopt : std::optional(unconfirmed_since_.value_or(now));
  if (contradicted || outside_ || now - unconfirmed_since_.value_or(now) >= options_.doubt_after) {
    doubted_at_ = now;
  } else if (doubted_at_ && now - *doubted_at_ > options_.forget_after) {
    doubted_at_.reset();
  }
  return confirmed && !doubted_at_;
}

ContradictionDetector::Verdict ContradictionDetector::Judge(MonotonicTime now, Interval own) {
  std::erase_if(
      peers_, [&](const auto& entry) { return now - entry.second.heard > options_.forget_after; });
  const BaseTime base = OnRaw(now);
  // Before the first reading, this node has no interval to compare.
  const bool judged = own != Interval();
  // Only two-sided claims count towards a majority. A claim without an upper bound overlaps every
  // clock that is ahead, however far.
  std::vector<Interval> bounded;
  if (judged) bounded.push_back(own);
  for (const auto& [id, peer] : peers_) {
    if (peer.upper.has_value()) bounded.push_back(ClaimAt(peer, base));
  }
  const size_t nodes = std::max(peers_.size() + (judged ? 1 : 0), cluster_nodes_);
  const std::vector<Interval> majority = MajorityPoints(bounded, nodes);

  std::set<runtime::NodeId> liars;
  if (!majority.empty()) {
    for (const auto& [id, peer] : peers_) {
      if (!Touches(ClaimAt(peer, base), majority)) liars.insert(id);
    }
  }
  const bool heard_majority = judged && !majority.empty();
  const auto agrees_closely = [&] {
    const Drift drift =
        std::ranges::min(drift_, Drift::FromPpm(kRecoveryDriftPpmMax), {}, &Drift::units);
    std::vector<Interval> narrow = {own};
    for (const auto& [id, peer] : peers_) {
      if (!peer.upper.has_value()) continue;
      const Interval claim = {peer.lower.Below(base, drift), peer.upper->Above(base, drift)};
      if (claim.valid()) narrow.push_back(claim);
    }
    return Touches(own, MajorityPoints(narrow, nodes));
  };
  if (heard_majority && !Touches(own, majority)) {
    outside_ = true;
    inside_since_.reset();
  } else if (outside_ && heard_majority) {
    if (!inside_since_.has_value()) inside_since_ = now;
    if (now - *inside_since_ >= options_.inside_for && agrees_closely()) outside_ = false;
  } else {
    // Regaining trust requires a majority that agrees. The absence of a majority is not enough.
    inside_since_.reset();
  }

  Verdict verdict;
  verdict.outside = outside_;
  verdict.proven = heard_majority && nodes > 1 && Touches(own, majority);
  if (judged && HasStrangers()) verdict.proven |= AskNeighbours(now, own);
  verdict.liars_changed = liars != liars_;
  liars_ = std::move(liars);
  return verdict;
}

}  // namespace truetime
