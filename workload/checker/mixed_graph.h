// Finds the cycles that count when transactions have different isolation levels, or have failed.
//
// This is Adya's mixed serialization graph ("Weak Consistency", 1999), extended to snapshot
// isolation. Every transaction takes effect at its commit, so all ww and wr edges count. The level
// of a reader decides about its rw edges:
//
//   serializable     They count: it reads at its commit.
//   repeatable read  It reads at its start. An rw edge into it precedes only its commit, so a cycle
//                    may not enter and leave it by rw edges.
//   read committed   They do not count.
//
// A transaction at REPEATABLE READ therefore has a second node, which rw edges enter and none
// leaves. A failed transaction with results counts as a reader at its level.
#ifndef WORKLOAD_CHECKER_MIXED_GRAPH_H_
#define WORKLOAD_CHECKER_MIXED_GRAPH_H_

#include "workload/checker/cycles.h"
#include "workload/checker/graph.h"
#include "workload/checker/history.h"

namespace checker {

// Like FindCycles(), for a finished graph with all dependencies. A cycle through a failed
// transaction does not hide one among the others.
CycleFindings FindMixedCycles(const History& history, const DependencyGraph& graph,
                              CycleQuery query);

bool HasFailedReader(const History& history, const Cycle& cycle);

// Returns the transaction of a first or second node.
inline TxnId TransactionOf(const History& history, NodeId node) {
  return static_cast<TxnId>(node % history.transactions().size());
}

}  // namespace checker

#endif  // WORKLOAD_CHECKER_MIXED_GRAPH_H_
