// DependencyGraph: which transaction must come before which, and why.
//
// The nodes are a history's transactions, plus auxiliary nodes called waypoints. If each of m
// transactions precedes each of n others, m edges lead to a waypoint and n leave it, instead of m *
// n direct edges. The real-time order of n transactions thus takes 3n edges, not n squared. Only
// the edge into a waypoint carries the kind of dependency. A path that returns to a transaction
// through waypoints alone is not a cycle, and traversals must skip it.
//
// Add all edges, then call Finish() to pack them for traversal.
#ifndef WORKLOAD_CHECKER_GRAPH_H_
#define WORKLOAD_CHECKER_GRAPH_H_

#include <cstdint>
#include <vector>

#include "absl/types/span.h"
#include "workload/checker/history.h"

namespace checker {

// Ids below the number of transactions are transactions. The rest are waypoints.
using NodeId = uint32_t;

// Adya's direct dependencies from a first transaction to a second, plus the guaranteed order.
enum class EdgeKind : uint8_t {
  kWriteWrite,  // ww: the second overwrote what the first wrote.
  kWriteRead,   // wr: the second read what the first wrote.
  kReadWrite,   // rw: the second overwrote what the first read.
  kOrder,       // The first ended before the second began.
  kOnward,      // An edge that leaves a waypoint.
};

// The ordering guarantee that an edge assumes. The edge holds only if the database gives it.
enum class Level : uint8_t {
  kPlain,     // Assumes nothing beyond the values read and written.
  kProcess,   // Also assumes the order of each process's transactions.
  kRealTime,  // Also assumes the real-time order of all transactions.
};

struct Edge {
  NodeId to;
  KeyId key;  // 0 for kOrder edges.
  EdgeKind kind;
  Level level;
};

class DependencyGraph {
 public:
  explicit DependencyGraph(size_t transaction_count)
      : transaction_count_(transaction_count), node_count_(transaction_count) {}

  NodeId AddWaypoint() { return static_cast<NodeId>(node_count_++); }
  // An edge from a transaction to itself is left out.
  void Add(NodeId from, NodeId to, EdgeKind kind, Level level, KeyId key) {
    if (from != to) added_.push_back({from, {to, key, kind, level}});
  }
  void AddOnward(NodeId waypoint, NodeId to) {
    Add(waypoint, to, EdgeKind::kOnward, Level::kPlain, 0);
  }
  void Finish();

  bool IsTransaction(NodeId node) const { return node < transaction_count_; }
  size_t transaction_count() const { return transaction_count_; }
  size_t node_count() const { return node_count_; }
  size_t edge_count() const { return edges_.size(); }
  absl::Span<const Edge> edges(NodeId node) const {
    return absl::MakeConstSpan(edges_).subspan(first_edge_[node],
                                               first_edge_[node + 1] - first_edge_[node]);
  }

 private:
  struct Added {
    NodeId from;
    Edge edge;
  };

  const size_t transaction_count_;
  size_t node_count_;
  std::vector<Added> added_;  // Empty after Finish().
  // After Finish(): the edges of node n are edges_[first_edge_[n]] up to first_edge_[n + 1].
  std::vector<Edge> edges_;
  std::vector<uint64_t> first_edge_;
};

// Selects the edges that a traversal follows.
struct EdgeFilter {
  Level level_max = Level::kRealTime;
  bool reads_overwritten = true;  // Whether to include rw edges.

  bool Allows(const Edge& edge) const {
    return edge.level <= level_max && (reads_overwritten || edge.kind != EdgeKind::kReadWrite);
  }
};

// Returns the strongly connected components with at least two transactions (Tarjan's algorithm).
// Each is sorted and includes its waypoints. They are ordered by their first transaction.
std::vector<std::vector<NodeId>> CyclicComponents(const DependencyGraph& graph, EdgeFilter filter);

// Adds edges for the order of each process's transactions (session order).
void AddProcessOrder(const History& history, DependencyGraph* graph);
// Adds edges for real-time order (external consistency). A chain of waypoints keeps them O(n).
void AddRealTimeOrder(const History& history, DependencyGraph* graph);

// Returns true if `first` ended before `second` began and `level` guarantees their order.
bool Precedes(const Transaction& first, const Transaction& second, Level level);

}  // namespace checker

#endif  // WORKLOAD_CHECKER_GRAPH_H_
