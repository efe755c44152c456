#include "workload/checker/mixed_graph.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace checker {
namespace {

enum class FailedReaders : uint8_t { kCount, kLeftOut };

// With n transactions, node n + t is the second node of transaction t. The waypoints follow.
DependencyGraph MixedGraph(const History& history, const DependencyGraph& graph,
                           FailedReaders failed) {
  const auto count = static_cast<NodeId>(graph.transaction_count());
  DependencyGraph mixed(size_t{2} * count);
  const auto target = [&](const Edge& edge) {
    if (!graph.IsTransaction(edge.to)) return edge.to + count;
    // No order edge leads to a weaker level, so a waypoint before it continues an rw edge.
    const bool by_rw = edge.kind == EdgeKind::kReadWrite || edge.kind == EdgeKind::kOnward;
    const bool snapshot = history.transaction(edge.to).isolation == Isolation::kRepeatableRead;
    return by_rw && snapshot ? edge.to + count : edge.to;
  };
  const auto copy = [&](NodeId from, const Edge& edge) {
    mixed.Add(from, target(edge), edge.kind, edge.level, edge.key);
  };
  for (TxnId id = 0; id < count; ++id) {
    const Transaction& transaction = history.transaction(id);
    if (transaction.outcome == Outcome::kFail && failed == FailedReaders::kLeftOut) continue;
    for (const Edge& edge : graph.edges(id)) {
      const bool rw = edge.kind == EdgeKind::kReadWrite;
      if (!rw || transaction.isolation != Isolation::kReadCommitted) copy(id, edge);
      if (!rw && transaction.isolation == Isolation::kRepeatableRead) copy(id + count, edge);
    }
  }
  for (NodeId waypoint = count; waypoint < graph.node_count(); ++waypoint) {
    const NodeId moved = mixed.AddWaypoint();
    for (const Edge& edge : graph.edges(waypoint)) copy(moved, edge);
  }
  mixed.Finish();
  return mixed;
}

CycleFindings FindInMixedGraph(const History& history, const DependencyGraph& graph,
                               CycleQuery query, FailedReaders failed) {
  CycleFindings findings = FindCycles(history, MixedGraph(history, graph, failed), query);
  for (Cycle& cycle : findings.cycles) {
    for (CycleEdge& edge : cycle.edges) {
      edge.from = TransactionOf(history, edge.from);
      edge.to = TransactionOf(history, edge.to);
    }
    std::erase_if(cycle.edges, [](const CycleEdge& edge) { return edge.from == edge.to; });
  }
  return findings;
}

}  // namespace

bool HasFailedReader(const History& history, const Cycle& cycle) {
  return std::ranges::any_of(cycle.edges, [&history](const CycleEdge& edge) {
    return history.transaction(edge.from).outcome == Outcome::kFail;
  });
}

CycleFindings FindMixedCycles(const History& history, const DependencyGraph& graph,
                              CycleQuery query) {
  const bool has_levels = std::ranges::any_of(history.transactions(), [](const Transaction& one) {
    return one.isolation != Isolation::kSerializable;
  });
  CycleFindings all = has_levels ? FindInMixedGraph(history, graph, query, FailedReaders::kCount)
                                 : FindCycles(history, graph, query);
  const auto has_failed = [&history](const Cycle& cycle) {
    return HasFailedReader(history, cycle);
  };
  if (std::ranges::none_of(all.cycles, has_failed)) return all;
  CycleFindings findings = FindInMixedGraph(history, graph, query, FailedReaders::kLeftOut);
  findings.undecided = std::max(findings.undecided, all.undecided);
  for (Cycle& cycle : all.cycles) {
    if (has_failed(cycle)) findings.cycles.push_back(std::move(cycle));
  }
  return findings;
}

}  // namespace checker
