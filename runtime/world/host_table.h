// HostTable: says which of a node's hosts has the replica of a group. A host is a log and a store,
// with the loop that uses them.
//
// Place:       one per node, in its network. The node's own entries are exact (PX-ONE-HOST). Those
//              of other nodes are hints, which a wrong host corrects.
// Bound:       one entry for each replica that this node has had, or was redirected to.
// Concurrency: any thread, without locks. Entries are never removed.
#ifndef RUNTIME_WORLD_HOST_TABLE_H_
#define RUNTIME_WORLD_HOST_TABLE_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "runtime/base/strong_id.h"

namespace runtime {

inline constexpr int kHostsMax = 64;

class HostTable {
 public:
  struct Entry {
    const NodeId node;
    const uint64_t group;
    std::atomic<int> host;
    // The host has only the tombstone of a removed replica.
    std::atomic<bool> ended = false;
    Entry* next = nullptr;
  };

  HostTable() = default;
  ~HostTable();
  HostTable(const HostTable&) = delete;
  HostTable& operator=(const HostTable&) = delete;

  // Returns null if there is no entry.
  Entry* Find(NodeId node, uint64_t group) const;
  // Returns the entry. If there was none, it names `host`. Of two racing calls, one wins.
  Entry& FindOrAdd(NodeId node, uint64_t group, int host);
  // Returns 0 if there is no entry.
  int HostOf(NodeId node, uint64_t group) const {
    const Entry* const entry = Find(node, group);
    return entry == nullptr ? 0 : entry->host.load();
  }

 private:
  static constexpr size_t kBuckets = 8192;

  std::vector<std::atomic<Entry*>> buckets_ = std::vector<std::atomic<Entry*>>(kBuckets);
};

}  // namespace runtime

#endif  // RUNTIME_WORLD_HOST_TABLE_H_
