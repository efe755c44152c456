// Links: the delay, loss and partition state of each ordered pair of simulated machines.
//
// The nemesis (the fault injector) may change a link at any time, which affects later traffic.
// Links start with the settings of UniverseOptions::link. The distance between regions comes on
// top, and no fault changes it.
#ifndef RUNTIME_SIMULATED_LINKS_H_
#define RUNTIME_SIMULATED_LINKS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "runtime/base/geography.h"
#include "runtime/base/random.h"
#include "runtime/simulated/recorder.h"

namespace simulated {

// The faults of one direction of the link between two machines.
struct LinkFaults {
  // A delay is delay_min plus an exponential draw of this mean.
  Duration delay_min = 50us;
  Duration delay_mean = 50us;
  // The probability that a message, request or reply is lost.
  double loss = 0;
  // The probabilities that a one-way message is duplicated or reordered.
  double duplication = 0;
  double reordering = 0;
  // The maximum extra delay of a duplicated or reordered message.
  Duration straggle_max = 20ms;
  int64_t bytes_per_second = 1'250'000'000;
  // Nothing gets through in this direction.
  bool cut = false;
};

class Links {
 public:
  Links(LinkFaults standard, uint64_t seed) : standard_(standard), random_(seed) {}

  LinkFaults& link(NodeId from, NodeId to) { return Find(from, to).faults; }

  // Call it before any traffic.
  void SetGeography(runtime::Geography geography) { geography_ = std::move(geography); }
  // Puts `node` into the region of `other`.
  void PlaceBeside(NodeId node, NodeId other) { regions_[node] = RegionOf(other); }
  std::string RegionOf(NodeId node) const;

  // Nodes of different groups do not reach each other. A node in no group reaches, and is reached
  // by, every other one. Replaces the partition before.
  void Partition(const std::vector<std::vector<NodeId>>& groups);
  // Holds back new traffic on the link until `until`.
  void Clog(NodeId from, NodeId to, MonotonicTime until);
  // Ends the partition and makes every link as it was in the beginning.
  void Heal();

  bool Reaches(NodeId from, NodeId to);
  // Random decisions for one message.
  bool DrawLoss(NodeId from, NodeId to) { return random_.Chance(link(from, to).loss); }
  // Returns a random delay between sending and arrival.
  Duration DrawDelay(NodeId from, NodeId to, MonotonicTime now);
  Duration TransmissionTime(NodeId from, NodeId to, size_t bytes);
  runtime::Random& random() { return random_; }

  // The number of the pair's current connection. Traffic sent on an older one never arrives.
  uint64_t connection(NodeId from, NodeId to) { return Find(from, to).connection; }
  void BreakConnection(NodeId a, NodeId b);

 private:
  struct Link {
    LinkFaults faults;
    MonotonicTime clogged_until;
    uint64_t connection = 0;
  };

  Link& Find(NodeId from, NodeId to);

  const LinkFaults standard_;
  runtime::Random random_;
  runtime::Geography geography_;
  std::map<NodeId, std::string> regions_;  // The nodes that PlaceBeside() has moved.
  std::map<std::pair<NodeId, NodeId>, Link> links_;
  std::map<NodeId, size_t> group_of_;
};

}  // namespace simulated

#endif  // RUNTIME_SIMULATED_LINKS_H_
