// Directory: which nodes and shards a cluster has, as somebody knows it: a value that is merged.
//
// Of each node and shard the newest that was heard counts, so it does not matter in which order, how often
// or by whom something is told. What is told of a shard comes from its replicas: its range from its
// descriptor, its members from its configuration. All of it may be out of date, and costs time then.
#ifndef CLUSTER_DIRECTORY_H_
#define CLUSTER_DIRECTORY_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "paxos/kernel/configuration.h"
#include "paxos/kernel/entry.h"
#include "runtime/strong_id.h"
#include "runtime/time.h"
#include "storage/ids.h"
#include "txn/shard/commands.h"

namespace cluster {

struct NodeRecord {
  runtime::NodeId node;
  std::string address = {};  // Where other nodes reach it: "host:port".
  std::string sql_address = {};
  std::string http_address = {};
  std::string zone = {};
  // When it started last, by its own clock: the later record is the newer one.
  runtime::Timestamp started = runtime::Timestamp::Min();

  friend bool operator==(const NodeRecord&, const NodeRecord&) = default;
};

struct ShardRecord {
  storage::GroupId group;
  txn::ShardDescriptor descriptor = {};
  paxos::Configuration configuration = {};
  // Where that stands in the group's log; 0: it is the founding one.
  paxos::Slot configured_at = {};

  friend bool operator==(const ShardRecord&, const ShardRecord&) = default;
};

class Directory {
 public:
  // Whether something was new.
  bool Merge(const NodeRecord& node);
  bool Merge(const ShardRecord& shard);
  bool Merge(const Directory& other);
  // For good: it does not come back, whatever it says itself. Whether it was not removed before.
  bool Remove(runtime::NodeId node);

  // Without those that were removed.
  const std::map<runtime::NodeId, NodeRecord>& nodes() const { return nodes_; }
  const std::set<runtime::NodeId>& removed() const { return removed_; }
  const std::map<storage::GroupId, ShardRecord>& shards() const { return shards_; }

  friend bool operator==(const Directory&, const Directory&) = default;

 private:
  std::map<runtime::NodeId, NodeRecord> nodes_;
  std::set<runtime::NodeId> removed_;
  std::map<storage::GroupId, ShardRecord> shards_;
};

}  // namespace cluster

#endif  // CLUSTER_DIRECTORY_H_
