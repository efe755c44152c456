// ShardDirectory: a node's copy of the directory: its map of shards, and where the other nodes are.
//
// Place:       one per node, on its loop, below gateway and shards, which route by it. The world outlives it.
// News:        each node asks one other a second what is new there, and says where it is itself. So all
//              have heard of a change after a few seconds, with nobody in the middle; who is in a hurry
//              calls Refresh().
// Truth:       what a node's own replicas say is told by Learn(). The copy may be behind, and costs time
//              then: each shard knows its own range and refuses what is outside of it.
// Concurrency: one loop.
#ifndef CLUSTER_SHARD_DIRECTORY_H_
#define CLUSTER_SHARD_DIRECTORY_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "cluster/directory.h"
#include "runtime/event.h"
#include "runtime/network.h"
#include "runtime/task.h"
#include "runtime/task_scope.h"
#include "txn/calls/shard_map.h"

namespace runtime {
class World;
}
namespace isochron::server {
class CompareReply;
class CompareRequest;
}  // namespace isochron::server

namespace cluster {

struct ShardDirectoryOptions {
  // Between two questions to other nodes, which are asked in turn.
  runtime::Duration ask_every = std::chrono::seconds(1);
  runtime::Duration call_timeout = std::chrono::seconds(1);
  // Addresses of nodes, whichever they are: each is asked until it has answered once. So nodes that all
  // have new addresses still find each other.
  std::vector<std::string> seeds = {};
};

class ShardDirectory final : public txn::ShardMap {
 public:
  // `self` is what others are told of this node. Begins to answer.
  ShardDirectory(runtime::World* world, std::string cluster, NodeRecord self, Directory known,
                 ShardDirectoryOptions options);

  // Asks all others, and from then on one after the other.
  void Start();
  runtime::Task<void> Close();

  const std::string& cluster() const { return cluster_; }
  const NodeRecord& self() const { return self_; }
  const Directory& known() const { return known_; }
  // Grows with each change of known().
  uint64_t revision() const { return revision_; }
  // Ends when revision() is above `revision`.
  runtime::Task<absl::Status> WaitForNews(uint64_t revision);

  void Learn(const ShardRecord& shard);
  void Learn(const Directory& news);
  // Tells all that the node does not come back.
  void Remove(runtime::NodeId node);
  // Whether others have removed this node.
  bool removed() const { return known_.removed().contains(self_.node); }
  // UNAVAILABLE if most voters of some shard did not answer when this node last asked them.
  absl::Status CheckMajorities() const;

  // txn::ShardMap.
  std::optional<txn::ShardLocation> Find(const storage::Key& key) const override;
  std::optional<txn::ShardLocation> FindBelow(const storage::Key& end) const override;
  std::optional<txn::ShardLocation> FindGroup(storage::GroupId group) const override;
  runtime::Task<absl::Status> Refresh(storage::GroupId group, uint64_t generation) override;

 private:
  struct Seen {
    runtime::Timestamp started = runtime::Timestamp::Min();
    uint64_t revision = 0;
  };

  using ByStart = std::map<storage::Key, storage::GroupId>;

  void Changed();
  const ByStart& by_start() const;
  // As the map has it: up to where the next shard begins that is known here. What has just been split off and is
  // not known yet is asked for where it was, and that shard says that it has gone.
  txn::ShardLocation UpToNext(ByStart::const_iterator at) const;
  // Whether no shard is known for the keys behind this one.
  bool HasGapBehind(storage::GroupId group) const;
  std::vector<runtime::NodeId> Others() const;
  runtime::Task<void> AskInTurn();
  runtime::Task<void> AskSeed(runtime::NodeId called);
  // OK: what it knew is known here.
  runtime::Task<absl::Status> Ask(runtime::NodeId node);
  runtime::Task<void> AskAlone(runtime::NodeId node);
  runtime::Task<absl::StatusOr<isochron::server::CompareReply>> Answer(
      isochron::server::CompareRequest request);

  runtime::World& world_;
  const std::string cluster_;
  const NodeRecord self_;
  const ShardDirectoryOptions options_;
  Directory known_;
  uint64_t revision_ = 1;
  mutable std::optional<ByStart>
      by_start_;                          // Made when it is needed: thousands may change at once.
  std::map<runtime::NodeId, Seen> seen_;  // What was taken from each.
  std::set<runtime::NodeId> unreachable_;
  runtime::Event changed_;
  runtime::Network::Registration answering_;
  runtime::TaskScope scope_;
};

}  // namespace cluster

#endif  // CLUSTER_SHARD_DIRECTORY_H_
