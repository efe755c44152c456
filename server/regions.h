// Regions: what a node knows about the distance to other regions.
//
// Measuring:   once a second, a node that has a region probes one node of each other region.
// Experiments: with --experiments, it makes the network switch delay traffic between regions. The
//              probes carry changed delays, so a node that restarts or joins learns them too.
// Place:       one per node, on loop 0. The constructor's pointers outlive it.
#ifndef SERVER_REGIONS_H_
#define SERVER_REGIONS_H_

#include <deque>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cluster/directory/shard_directory.h"
#include "runtime/base/geography.h"
#include "runtime/tasks/task_scope.h"
#include "runtime/world/rpc.h"
#include "server/experiments/network_switch.h"
#include "sql/engine/types/datum.h"

namespace isochron::server {
class RegionProbe;
}

namespace server {

class Regions {
 public:
  // `network_switch` is null without --experiments. `added` holds the delays at the start.
  Regions(runtime::World* world, cluster::ShardDirectory* directory, NetworkSwitch* network_switch,
          runtime::RoundTrips added);
  void Start();
  runtime::Task<void> Close();

  const std::string& own() const { return directory_.self().region; }
  // Whether it is the own region, or has answered one of the last probes.
  bool Reaches(const std::string& region) const;
  // The nodes of each region.
  std::map<std::string, std::vector<runtime::NodeId>> Members() const;
  // Changes the delay on every node that runs, even across a cut. It needs the network switch.
  runtime::Task<void> SetRoundTrip(std::string a, std::string b, runtime::Duration round_trip);
  // This node's rows of isochron.round_trips.
  std::vector<sql::Row> Rows() const;

 private:
  using Probe = isochron::server::RegionProbe;
  using Method = runtime::Method<Probe, Probe>;

  runtime::Task<void> FollowDirectory();
  runtime::Task<void> ProbeInTurn();
  runtime::Task<void> Measure(std::string region, runtime::NodeId node);
  runtime::Task<absl::Status> Exchange(runtime::Network* network, Method method,
                                       runtime::NodeId node);
  runtime::Task<absl::StatusOr<Probe>> Answer(Probe probe);
  Probe Changes() const;
  void Adopt(const Probe& probe);
  void UpdateSwitch();

  runtime::World& world_;
  cluster::ShardDirectory& directory_;
  NetworkSwitch* const switch_;
  runtime::RoundTrips added_;
  std::map<std::pair<std::string, std::string>, runtime::Timestamp> changed_at_;
  // The times of each region's last probes. One without an answer counts as Duration::max().
  std::map<std::string, std::deque<runtime::Duration>> probes_;
  std::vector<runtime::Network::Registration> answering_;
  runtime::TaskScope scope_{runtime::Executor::Current()};
};

}  // namespace server

#endif  // SERVER_REGIONS_H_
