#include "cluster/directory/neighbours.h"

#include <algorithm>
#include <tuple>
#include <vector>

namespace cluster {

using runtime::NodeId;

namespace {

// Returns the other nodes, in the order in which they follow `self` in the ring.
std::vector<NodeId> RingAfter(const Directory& directory, NodeId self) {
  std::vector<const NodeRecord*> records;
  for (const auto& [node, record] : directory.nodes()) records.push_back(&record);
  std::ranges::sort(records, {}, [](const NodeRecord* record) {
    return std::tie(record->region, record->zone, record->node);
  });
  std::ranges::rotate(records, std::ranges::find(records, self, &NodeRecord::node));
  std::vector<NodeId> ring;
  for (const NodeRecord* const record : records) {
    if (record->node != self) ring.push_back(record->node);
  }
  return ring;
}

}  // namespace

std::set<NodeId> NeighboursOf(const Directory& directory, NodeId self,
                              const std::set<NodeId>& silent) {
  const std::vector<NodeId> ring = RingAfter(directory, self);
  if (ring.size() <= kNeighboursMax) return {ring.begin(), ring.end()};
  std::set<NodeId> neighbours;
  for (size_t i = 1; i <= kNeighboursMax; ++i) {
    const size_t halved = (ring.size() + 1) >> (kNeighboursMax + 1 - i);
    const size_t first = i == 1 ? 0 : std::max(i, halved) - 1;
    NodeId chosen = ring[first];
    for (size_t step = 0; step < ring.size(); ++step) {
      const NodeId node = ring[(first + step) % ring.size()];
      if (silent.contains(node) || neighbours.contains(node)) continue;
      chosen = node;
      break;
    }
    neighbours.insert(chosen);
  }
  return neighbours;
}

}  // namespace cluster
