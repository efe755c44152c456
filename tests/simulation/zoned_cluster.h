// ZonedCluster: three complete simulated nodes in three zones, with a fixed delay and no faults.
//
// Node 1 is "here", node 2 is "away", and node 3 leads the first shard. Clients reach their node at
// once. All backups go to one store in memory.
#ifndef TESTS_SIMULATION_ZONED_CLUSTER_H_
#define TESTS_SIMULATION_ZONED_CLUSTER_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "runtime/simulated/universe.h"
#include "simulation/nodes/servers/server_node.h"
#include "simulation/protocol/frame/cluster_frame.h"

namespace simulation {

class ZonedCluster {
 public:
  enum class Protocol : uint8_t {
    kSimple,
    kExtended,  // Parse, Bind and Execute.
    kLogin,     // Like kSimple, after the lookups of a login with a password.
  };
  struct Answer {
    absl::Status status;
    std::string value;  // The first column of the last row.
    runtime::Duration took{};
  };

  explicit ZonedCluster(runtime::Duration round_trip, const shardmaster::Rules& rules = {},
                        bool caches_rows = true);
  // Has one node for each of `regions` instead, with `round_trip` only between regions.
  ZonedCluster(runtime::Duration round_trip, const std::vector<std::string>& regions);

  // Creates a table whose shards `node` leads. `definition` is its name and columns.
  void CreateTable(const std::string& definition, int node);
  // Waits until the tables and the first shard have their leaders.
  void AwaitLeaders();
  // The number of shards in which these tables lie together, as node 1 knows it. New tables start
  // in one shard, so a test that means several asserts that.
  int CountShards(const std::vector<std::string>& tables);
  // Crashes all nodes, and waits until they are open again.
  void RestartAll();

  // Runs the statements one by one in a new session, up to the first error.
  Answer Run(int node, std::vector<std::string> statements, Protocol protocol = Protocol::kSimple);
  // Returns the value or the SQLSTATE.
  std::string Ask(int node, const std::string& text);
  // From now on, another session of the node's session loop runs `text` again and again.
  void KeepBusy(int node, const std::string& text);

  // Rounded to half a trip. Disks and commit wait take a few milliseconds more.
  double TripsOf(const Answer& answer) const;
  // Whether any replica of the first shard served a read or a lock request during `work`.
  bool VisitsFirstShard(const std::function<void()>& work);

  simulated::Universe& universe() { return universe_; }
  simulated::NodeWorld& world(int node);

 private:
  struct Placed {
    std::string table;
    int node;
  };

  void Open(int nodes, const shardmaster::Rules& rules = {}, bool caches_rows = true);
  server::Node& NodeOf(int node);
  std::shared_ptr<paxos::Group> ReplicaOf(int node, const storage::Key& key);
  bool Leads(int node, const storage::Key& key);

  const runtime::Duration round_trip_;
  ServerFounding founding_;
  simulated::Universe universe_;
  ClusterFrame frame_{&universe_};
  std::vector<Placed> placed_;
};

}  // namespace simulation

#endif  // TESTS_SIMULATION_ZONED_CLUSTER_H_
