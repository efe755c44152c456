// Geography: the regions of a demo or a simulated cluster, and the round trips between them.
//
// Nodes are dealt out in turn: node 1 is in the first region, node 2 in the second, and so on.
// Without regions, every name is empty and every round trip is 0. It is a plain value.
#ifndef RUNTIME_BASE_GEOGRAPHY_H_
#define RUNTIME_BASE_GEOGRAPHY_H_

#include <chrono>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/strong_id.h"
#include "runtime/base/time.h"

namespace runtime {

// Round trips by pairs of regions. The order within a pair does not matter.
class RoundTrips {
 public:
  using Pairs = std::map<std::pair<std::string, std::string>, Duration>;
  // Longer than any cable on earth needs.
  static constexpr Duration kMax = std::chrono::milliseconds(500);

  void Set(const std::string& a, const std::string& b, Duration round_trip);
  bool Has(const std::string& a, const std::string& b) const;
  // Returns 0 for a pair that was not set.
  Duration Between(const std::string& a, const std::string& b) const;
  Duration Longest() const;
  const Pairs& pairs() const { return pairs_; }
  // As the flag --round-trips takes them: "asia:us=150ms,eu:us=80ms".
  std::string ToString() const;

 private:
  Pairs pairs_;
};

class Geography {
 public:
  Geography() = default;
  // A region that is named twice gets twice as many nodes. Well-known regions have realistic round
  // trips, and `given` must have all others. Errors are worded for the user.
  static absl::StatusOr<Geography> Of(std::vector<std::string> regions, RoundTrips given = {});

  bool empty() const { return regions_.empty(); }
  const std::vector<std::string>& regions() const { return regions_; }
  const RoundTrips& round_trips() const { return round_trips_; }

  // Node 0, which stands for clients, is in no region.
  std::string RegionOf(NodeId node) const;
  Duration RoundTripBetween(NodeId a, NodeId b) const;

 private:
  std::vector<std::string> regions_;
  RoundTrips round_trips_;
};

// A name starts with a letter, so that no command takes it for a node's number.
absl::Status CheckRegionName(const std::string& name);

}  // namespace runtime

#endif  // RUNTIME_BASE_GEOGRAPHY_H_
