// Faults: isochron.set_epsilon(), set_offset() and cut_off(), which degrade a node or a region on
// purpose, and isochron.set_round_trip().
//
// Any node passes the request on, but only a node that runs with --experiments obeys it. Requests
// bypass cuts and need no majority. Faults are not stored, so a restart removes them.
//
// Place:       one per node, on loop 0. The constructor's arguments outlive it.
#ifndef SERVER_EXPERIMENTS_FAULTS_H_
#define SERVER_EXPERIMENTS_FAULTS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cluster/directory/shard_directory.h"
#include "server/experiments/network_switch.h"
#include "server/regions.h"
#include "truetime/truetime.h"

namespace isochron::server {
class NodeFaults;
class SetEpsilonReply;
}  // namespace isochron::server

namespace server {

class Faults {
 public:
  Faults(NetworkSwitch* network, truetime::TrueTime* truetime, cluster::ShardDirectory* directory,
         Regions* regions, bool allowed);
  // Stops serving, and cancels requests in progress.
  void Close() { answering_.clear(); }
  bool allowed() const { return allowed_; }

  enum class Kind : uint8_t { kEpsilon, kOffset, kCut };
  // The console names a fault as SQL names its function.
  static std::optional<Kind> Named(const std::string& function);
  // The arguments are a node's number or a region, and an SQL interval. Returns the interval.
  runtime::Task<absl::StatusOr<std::string>> Call(Kind kind, std::string node,
                                                  std::string interval);
  runtime::Task<absl::StatusOr<std::string>> SetRoundTrip(std::string region, std::string other,
                                                          std::string interval);

  struct Injected {
    runtime::NodeId node;
    runtime::Duration offset;
    runtime::Duration cut_for;
  };
  // Returns the faults of each node that answers.
  runtime::Task<std::vector<Injected>> List();

 private:
  absl::StatusOr<std::vector<runtime::NodeId>> NodesOf(const std::string& region) const;
  runtime::Task<absl::Status> SendToRegion(Kind kind, std::string region, runtime::Duration length);
  runtime::Task<absl::Status> Send(Kind kind, runtime::NodeId node, runtime::Duration length,
                                   bool with_region);
  absl::Status CheckAllowed() const;
  runtime::Task<absl::StatusOr<isochron::server::SetEpsilonReply>> SetEpsilon(
      runtime::Duration epsilon);
  runtime::Task<absl::StatusOr<isochron::server::NodeFaults>> Inject(
      isochron::server::NodeFaults faults);

  NetworkSwitch& network_;
  truetime::TrueTime& truetime_;
  cluster::ShardDirectory& directory_;
  Regions& regions_;
  const bool allowed_;
  std::vector<runtime::Network::Registration> answering_;
};

}  // namespace server

#endif  // SERVER_EXPERIMENTS_FAULTS_H_
