// Cluster: three nodes in this process, with helpers to create groups and find their leaders.
#ifndef BENCH_PAXOS_CLUSTER_H_
#define BENCH_PAXOS_CLUSTER_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "bench/paxos/folder.h"
#include "bench/paxos/node.h"
#include "paxos/group.h"
#include "storage/ids.h"

namespace bench {

// The group used by measurements that need only one.
inline constexpr storage::GroupId kGroup(1);

class Cluster {
 public:
  static constexpr int kNodes = 3;

  // Starts the nodes, with their files in a new directory under `parent`.
  static absl::StatusOr<std::unique_ptr<Cluster>> Start(const std::string& parent,
                                                        TenantFactory make_tenant = nullptr);
  ~Cluster();

  // Creates the groups `first` to `last`, with a voter on each node. Waits until each has a serving
  // leader.
  absl::Status CreateGroups(uint64_t first, uint64_t last);
  // Returns the node of the serving leader, or UNAVAILABLE if there is none within ten seconds.
  absl::StatusOr<Node*> FindLeader(storage::GroupId group);
  // A node whose replica does not lead.
  absl::StatusOr<Node*> FindFollower(storage::GroupId group);

  Node& node(int index) { return *nodes_[static_cast<size_t>(index)]; }
  Node& node(runtime::NodeId id) { return node(static_cast<int>(id.value()) - 1); }
  const Folder& folder() const { return folder_; }

 private:
  explicit Cluster(Folder folder) : folder_(std::move(folder)) {}

  Folder folder_;
  std::vector<std::unique_ptr<Node>> nodes_;
};

// Call these on the loop of `node`, which must have a replica of `group`.
std::shared_ptr<paxos::Group> FindGroup(Node* node, storage::GroupId group);
runtime::Task<bool> Leads(Node* node, storage::GroupId group);
runtime::Task<paxos::GroupStatus> StatusOf(Node* node, storage::GroupId group);

}  // namespace bench

#endif  // BENCH_PAXOS_CLUSTER_H_
