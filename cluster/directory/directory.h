// Directory: one view of a cluster's nodes and shards, as a mergeable value.
//
// The newest record of each node and shard wins, so updates may arrive in any order, repeatedly and
// from any sender. A shard's record comes from its replicas: the range from their descriptor, the
// members from their configuration. Stale records only cause delays.
#ifndef CLUSTER_DIRECTORY_DIRECTORY_H_
#define CLUSTER_DIRECTORY_DIRECTORY_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "cluster/directory/shard_table.h"
#include "runtime/base/strong_id.h"
#include "runtime/base/time.h"
#include "runtime/levels/release.h"
#include "storage/ids.h"

namespace cluster {

struct NodeRecord {
  runtime::NodeId node;
  std::string address = {};  // Where other nodes reach it: "host:port".
  std::string sql_address = {};
  std::string http_address = {};
  std::string zone = {};
  // The node's last start time, by its own clock. The record with the later time wins a merge.
  runtime::Timestamp started = runtime::Timestamp::Min();
  runtime::Release release = {};
  std::string region = {};

  friend bool operator==(const NodeRecord&, const NodeRecord&) = default;
};

class Directory {
 public:
  // Each returns true if the directory changed.
  bool Merge(const NodeRecord& node);
  bool Merge(const ShardRecord& shard) { return table_.Merge(shard); }
  bool Merge(const Directory& other);
  // Removes a node permanently; its later records are ignored. Returns false if it was already
  // removed.
  bool Remove(runtime::NodeId node);

  // Returns the known nodes, excluding removed ones.
  const std::map<runtime::NodeId, NodeRecord>& nodes() const { return nodes_; }
  const std::set<runtime::NodeId>& removed() const { return removed_; }
  const ShardTable::ByGroup& shards() const { return table_.by_group(); }
  const ShardTable& table() const { return table_; }

  friend bool operator==(const Directory&, const Directory&) = default;

 private:
  std::map<runtime::NodeId, NodeRecord> nodes_;
  std::set<runtime::NodeId> removed_;
  ShardTable table_;
};

}  // namespace cluster

#endif  // CLUSTER_DIRECTORY_DIRECTORY_H_
