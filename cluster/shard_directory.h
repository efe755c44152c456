// ShardDirectory: a node's copy of the directory, with the shard map and the peers' addresses.
//
// Place:       one per node, on its loop. The gateway and the shards use it for routing. The world
//              outlives it.
// Gossip:      every second, each node fetches one peer's updates and sends its own address. A
//              change reaches all nodes within seconds, without a central server. Refresh() fetches
//              updates immediately.
// Staleness:   local replicas report their state through Learn(). A stale copy only causes delays,
//              because each shard refuses keys outside its range.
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
  // The interval between gossip requests. Peers are polled round-robin.
  runtime::Duration ask_every = std::chrono::seconds(1);
  runtime::Duration call_timeout = std::chrono::seconds(1);
  // Peer addresses to poll until each has answered once. They let nodes find each other even if all
  // addresses have changed.
  std::vector<std::string> seeds = {};
};

class ShardDirectory final : public txn::ShardMap {
 public:
  // Starts serving gossip requests. `self` is the record that this node advertises.
  ShardDirectory(runtime::World* world, std::string cluster, NodeRecord self, Directory known,
                 ShardDirectoryOptions options);

  // Polls all peers once, then starts the round-robin polling.
  void Start();
  runtime::Task<void> Close();

  const std::string& cluster() const { return cluster_; }
  const NodeRecord& self() const { return self_; }
  const Directory& known() const { return known_; }
  // Grows with each change of known().
  uint64_t revision() const { return revision_; }
  // Waits until revision() exceeds `revision`.
  runtime::Task<absl::Status> WaitForNews(uint64_t revision);

  void Learn(const ShardRecord& shard);
  void Learn(const Directory& news);
  // Marks the node as permanently removed. Gossip spreads the removal.
  void Remove(runtime::NodeId node);
  // Whether others have removed this node.
  bool removed() const { return known_.removed().contains(self_.node); }
  // UNAVAILABLE if most voters of some shard did not answer when this node last asked them.
  absl::Status CheckMajorities() const;

  // Implements the txn::ShardMap interface.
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
  // Returns the shard's location, with its range extended to the start of the next known shard.
  // Requests for keys that were just split off thus go to the old shard, which reports the split.
  txn::ShardLocation UpToNext(ByStart::const_iterator at) const;
  // Whether the keys directly after this shard belong to no known shard.
  bool HasGapBehind(storage::GroupId group) const;
  std::vector<runtime::NodeId> Others() const;
  runtime::Task<void> AskInTurn();
  runtime::Task<void> AskSeed(runtime::NodeId called);
  // Fetches the peer's directory and merges it into the local copy.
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
      by_start_;  // Built lazily, because thousands of shards may change at once.
  std::map<runtime::NodeId, Seen> seen_;  // The last revision fetched from each peer.
  std::set<runtime::NodeId> unreachable_;
  runtime::Event changed_;
  runtime::Network::Registration answering_;
  runtime::TaskScope scope_;
};

}  // namespace cluster

#endif  // CLUSTER_SHARD_DIRECTORY_H_
