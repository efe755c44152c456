// ContradictionDetector: compares this node's interval with those that other nodes sent
// (TT-CONTRADICTION).
//
// Place:       a kernel on loop 0; TrueTime feeds it and acts on its verdict.
// Claims:      a claim is the range of true time that a peer's clock stamp implies. A stamp of
//              unknown age implies only that true time is past its `earliest`. If its age is
//              bounded, as in a reply, true time is also at most its `latest` plus that age. Each
//              peer's last lower and upper bounds are kept. They are extrapolated on this node's
//              raw oscillator with its worst drift, so claims of different ages can be compared.
// Decides:     (1) A contradiction: this node's interval and a peer's claim are disjoint, so at
//              least one clock is wrong.
//              (2) Liars: nodes whose claim contains no point shared by the two-sided claims of a
//                  strict majority of the cluster, which includes this node. If a majority is
//                  right, those clocks are wrong. Without a majority, there are no liars.
//              (3) A proof: this node's interval contains a point shared by a majority. Its
//                  timestamps so far were then correct, unless the majority is wrong.
// Neighbours:  in a large cluster, the claims of a few neighbours suffice for a proof if none of
//              them contradicts. Otherwise the node is in doubt and hears all nodes, since only the
//              cluster's majority names a liar (TT-NEIGHBOURS).
// Bounds:      tracks at most peers_max peers and does not classify further ones. Forgets a peer
//              that has sent nothing for forget_after.
#ifndef TRUETIME_KERNEL_CONTRADICTION_DETECTOR_H_
#define TRUETIME_KERNEL_CONTRADICTION_DETECTOR_H_

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "runtime/base/strong_id.h"
#include "runtime/world/network.h"
#include "truetime/interval.h"
#include "truetime/kernel/clock_function.h"

namespace truetime {

struct ContradictionDetectorOptions {
  double drift_ppm = 200;
  size_t peers_max = 1024;
  Duration forget_after = Duration(30'000'000'000);
  // How long this node must agree with the majority before it trusts its clock again.
  Duration inside_for = Duration(2'000'000'000);
  // How long the neighbours may fail to confirm the clock before the node is in doubt.
  Duration doubt_after = Duration(15'000'000'000);
};

// Returns the range of true time that a stamp implies at the moment it arrives.
Interval ClaimOf(runtime::ClockStamp stamp, std::optional<Duration> age_max, Drift drift);

// A peer's claim that is disjoint from this node's interval.
struct Contradiction {
  runtime::NodeId peer;
  Interval claim;    // The peer's claim at time `at`.
  Interval own;      // This node's interval at time `at`.
  MonotonicTime at;  // Measured on this node's raw oscillator.
};

class ContradictionDetector {
 public:
  explicit ContradictionDetector(ContradictionDetectorOptions options);

  // The result of comparing the clocks, after a message or a periodic check.
  struct Verdict {
    // This node disagrees with the majority, or has agreed again for less than inside_for.
    bool outside = false;
    // This node's interval now overlaps the two-sided claims of a majority: of the cluster, or of
    // the neighbours if the node is not in doubt.
    bool proven = false;
    // liars() has changed since the previous verdict.
    bool liars_changed = false;
  };

  // Sets the cluster's size, including this node. A majority is counted over at least this many
  // nodes, because most of the first few peers to report could be wrong.
  void SetClusterNodes(size_t nodes) { cluster_nodes_ = nodes; }
  // Until this is called with fewer than all peers, every peer is a neighbour.
  void SetNeighbours(std::set<runtime::NodeId> neighbours) { neighbours_ = std::move(neighbours); }
  // Whether the node needs the peer's claims now.
  bool Hears(runtime::NodeId peer) const {
    return !HasStrangers() || doubted_at_.has_value() || neighbours_.contains(peer);
  }
  // Replaces the drift by which claims are carried forward, for the claims already held too.
  void SetDrift(Drift drift) { drift_ = drift; }

  // Records a peer's claim and compares the clocks. `own` is this node's interval at `now`.
  Verdict Observe(runtime::NodeId peer, Interval claim, MonotonicTime now, Interval own);
  // Compares the clocks again as of `now`, without a new claim.
  Verdict Judge(MonotonicTime now, Interval own);

  // The peers whose claims overlap no majority. For this node, see Verdict::outside.
  const std::set<runtime::NodeId>& liars() const { return liars_; }
  size_t known_nodes() const { return peers_.size() + 1; }
  // The most recent contradictions, oldest first, at most kContradictionsMax.
  const std::deque<Contradiction>& contradictions() const { return contradictions_; }

  static constexpr size_t kContradictionsMax = 64;

 private:
  struct Peer {
    Bound lower;
    std::optional<Bound> upper;
    MonotonicTime heard;
  };

  Interval ClaimAt(const Peer& peer, BaseTime base) const;
  bool HasStrangers() const {
    return !neighbours_.empty() && neighbours_.size() + 1 < cluster_nodes_;
  }
  // Updates the doubt. Returns whether the neighbours confirm `own`, and there is no doubt.
  bool AskNeighbours(MonotonicTime now, Interval own);

  const ContradictionDetectorOptions options_;
  Drift drift_;
  size_t cluster_nodes_ = 1;
  std::map<runtime::NodeId, Peer> peers_;
  std::set<runtime::NodeId> liars_;
  std::deque<Contradiction> contradictions_;
  // Whether this node counts as outside the majority, and since when it has agreed again.
  bool outside_ = false;
  std::optional<MonotonicTime> inside_since_;
  std::set<runtime::NodeId> neighbours_;
  std::optional<MonotonicTime> unconfirmed_since_;
  std::optional<MonotonicTime> doubted_at_;  // The last reason for doubt, until forget_after.
};

}  // namespace truetime

#endif  // TRUETIME_KERNEL_CONTRADICTION_DETECTOR_H_
