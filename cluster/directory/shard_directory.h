// ShardDirectory: a node's copy of the directory, with the shard map and the peers' addresses.
//
// Place:       one per node, on its loop. The gateway and the shards use it for routing. The world
//              outlives it.
// Gossip:      every second, each node fetches the changes of one neighbour and sends its own
//              address (SH-GOSSIP). A change reaches all nodes within seconds, without a central
//              server. Refresh() asks the shard's own nodes immediately.
// Silence:     a node asks the nodes that its neighbours report as silent, and judges them only by
//              its own calls.
// Staleness:   local replicas report their state through Learn(). A stale copy only causes delays,
//              because each shard refuses keys outside its range.
// Concurrency: one loop.
#ifndef CLUSTER_DIRECTORY_SHARD_DIRECTORY_H_
#define CLUSTER_DIRECTORY_SHARD_DIRECTORY_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cluster/directory/directory.h"
#include "cluster/directory/directory_journal.h"
#include "runtime/tasks/event.h"
#include "runtime/tasks/task.h"
#include "runtime/tasks/task_scope.h"
#include "runtime/world/network.h"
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
  // The interval between gossip requests. Neighbours are polled round-robin.
  runtime::Duration ask_every = std::chrono::seconds(1);
  runtime::Duration call_timeout = std::chrono::seconds(1);
  // The changes that a node remembers for its neighbours, and the shards of one reply.
  size_t changes_max = 8192;
  // Peer addresses to poll until each has answered once. They let nodes find each other even if all
  // addresses have changed.
  std::vector<std::string> seeds = {};
};

class ShardDirectory final : public txn::ShardMap {
 public:
  // Starts serving gossip requests. `self` is the record that this node advertises.
  ShardDirectory(runtime::World* world, std::string cluster, NodeRecord self, Directory known,
                 ShardDirectoryOptions options);

  // Announces this node to all peers, then starts the round-robin polling.
  void Start();
  runtime::Task<void> Close();

  const std::string& cluster() const { return cluster_; }
  const NodeRecord& self() const { return self_; }
  const Directory& known() const { return journal_.known(); }
  // Grows with each change of known().
  uint64_t revision() const { return journal_.revision(); }
  const DirectoryJournal& journal() const { return journal_; }
  // Waits until revision() exceeds `revision`.
  runtime::Task<absl::Status> WaitForNews(uint64_t revision);

  void Learn(const ShardRecord& shard);
  void Learn(const Directory& news);
  // Marks the node as permanently removed. Gossip spreads the removal.
  void Remove(runtime::NodeId node);
  // Whether others have removed this node.
  bool removed() const { return known().removed().contains(self_.node); }
  // UNAVAILABLE if most voters of some shard did not answer when this node last asked them.
  // If `counts` is set, only the shards for which it returns true are considered.
  absl::Status CheckMajorities(const std::function<bool(const ShardRecord&)>& counts = {}) const;

  // Implements the txn::ShardMap interface.
  std::optional<txn::ShardLocation> Find(const storage::Key& key) const override;
  std::optional<txn::ShardLocation> FindBelow(const storage::Key& end) const override;
  std::optional<txn::ShardLocation> FindGroup(storage::GroupId group) const override;
  std::optional<storage::KeyRange> FindWithin(storage::GroupId group,
                                              const storage::KeyRange& keys) const override {
    return known().table().FindWithin(group, keys);
  }
  runtime::Task<absl::Status> Refresh(storage::GroupId group, uint64_t generation) override;

 private:
  struct Seen {
    runtime::Timestamp started = runtime::Timestamp::Min();
    uint64_t revision = 0;
  };

  struct Search;
  using Request = isochron::server::CompareRequest;
  using Reply = isochron::server::CompareReply;

  void Changed();
  bool Answers(runtime::NodeId node) const;
  std::vector<storage::GroupId> FindStuckShards() const;
  std::vector<runtime::NodeId> Others() const;

  bool IsOver(const Search& search) const;
  // Asks `node` for the shard of `search`, `tries` times at most, beginning after `delay`.
  runtime::Task<void> LookUp(Search* search, runtime::NodeId node, runtime::Duration delay,
                             int tries);

  runtime::Task<void> AskInTurn();
  void CheckSuspects(const std::set<runtime::NodeId>& neighbours);
  runtime::Task<void> AskSeed(runtime::NodeId called);
  // Notes whether the node answers `call`.
  runtime::Task<void> Watch(runtime::NodeId node, runtime::Task<absl::Status> call);
  runtime::Task<absl::Status> Greet(runtime::NodeId node);
  // Fetches all that the peer knows and this node does not.
  runtime::Task<absl::Status> Pull(runtime::NodeId node);
  // Completes and sends the request, and merges the records of the reply.
  runtime::Task<absl::StatusOr<Reply>> Ask(runtime::NodeId node, Request request);
  runtime::Task<absl::StatusOr<Reply>> Answer(Request request);
  // Returns the records for the reply, and says there whether they are all.
  Directory Select(const Request& request, Reply* reply) const;

  runtime::World& world_;
  const std::string cluster_;
  const NodeRecord self_;
  const ShardDirectoryOptions options_;
  DirectoryJournal journal_;
  uint64_t addresses_revision_ = 0;       // The network has the addresses as of this revision.
  std::map<runtime::NodeId, Seen> seen_;  // The last revision fetched from each peer.
  std::set<runtime::NodeId> unheard_;     // The first call to them has not ended.
  std::set<runtime::NodeId> silent_;      // The last call to them has failed.
  std::set<runtime::NodeId> suspects_;    // A neighbour says that they are silent.
  runtime::NodeId last_checked_;
  // The result of FindStuckShards(), until the directory or the silent nodes change.
  mutable std::optional<std::vector<storage::GroupId>> stuck_;
  runtime::Event changed_;
  runtime::Network::Registration answering_;
  runtime::TaskScope scope_;
};

}  // namespace cluster

#endif  // CLUSTER_DIRECTORY_SHARD_DIRECTORY_H_
