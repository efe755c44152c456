// Neighbours: the few nodes with which a node gossips and compares its clock (SH-GOSSIP,
// TT-NEIGHBOURS).
//
// All nodes stand in a ring, sorted by region, zone and number. A node's neighbours are the next
// one, the opposite one, and others at halving distances. So news crosses the ring in a few steps,
// and a region or zone with at most half of the nodes never holds a node and all its neighbours.
#ifndef CLUSTER_DIRECTORY_NEIGHBOURS_H_
#define CLUSTER_DIRECTORY_NEIGHBOURS_H_

#include <cstddef>
#include <set>

#include "cluster/directory/directory.h"

namespace cluster {

inline constexpr size_t kNeighboursMax = 8;

// Whether the cluster is so small that all nodes are neighbours.
inline bool AllAreNeighbours(const Directory& directory) {
  return directory.nodes().size() <= kNeighboursMax + 1;
}

// Returns the neighbours of `self`. One that is `silent` is replaced by the next node in the ring
// that is neither silent nor a neighbour, if there is one.
std::set<runtime::NodeId> NeighboursOf(const Directory& directory, runtime::NodeId self,
                                       const std::set<runtime::NodeId>& silent = {});

}  // namespace cluster

#endif  // CLUSTER_DIRECTORY_NEIGHBOURS_H_
