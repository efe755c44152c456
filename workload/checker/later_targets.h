// LaterTargets: connects a waypoint to a range of a fixed sequence of nodes, using few edges.
//
// A range that reaches the end of the sequence uses a shared chain of waypoints. Other ranges use
// one edge per node if they are short, or else a segment tree of waypoints.
#ifndef WORKLOAD_CHECKER_LATER_TARGETS_H_
#define WORKLOAD_CHECKER_LATER_TARGETS_H_

#include <vector>

#include "workload/checker/graph.h"

namespace checker {

class LaterTargets {
 public:
  // `row` is the sequence of target nodes. kNoTxn marks a position without one.
  LaterTargets(std::vector<NodeId> row, DependencyGraph* graph)
      : row_(std::move(row)), graph_(graph) {}

  // Connects `waypoint` to the targets at positions [begin, end).
  void Connect(NodeId waypoint, size_t begin, size_t end);

 private:
  void MakeChain();
  void MakeTree();
  void ConnectOne(NodeId waypoint, NodeId target) {
    if (target != kNoTxn) graph_->AddOnward(waypoint, target);
  }

  const std::vector<NodeId> row_;
  DependencyGraph* const graph_;
  std::vector<NodeId> chain_;  // Waypoint i leads to the target i and to waypoint i + 1.
  std::vector<NodeId> tree_;   // Node i leads to 2i and 2i + 1. The leaves start at row_.size().
};

}  // namespace checker

#endif  // WORKLOAD_CHECKER_LATER_TARGETS_H_
