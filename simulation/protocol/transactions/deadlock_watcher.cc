#include "simulation/protocol/transactions/deadlock_watcher.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/format.h"
#include "simulation/protocol/transactions/transaction_node.h"
#include "txn/leader/shard.h"

namespace simulation {

DeadlockWatcher::DeadlockWatcher(simulated::Universe* universe, bool wound_wait)
    : universe_(*universe), wound_wait_(wound_wait) {
  universe_.AddWatcher([this] { Watch(); });
}

void DeadlockWatcher::DemandProgress(runtime::Duration limit) {
  cycle_max_ = limit;
  cycle_since_ = universe_.now();
}

// An event changes only the node that runs it.
void DeadlockWatcher::Watch() {
  if (!cycle_.empty() && universe_.now() - cycle_since_ > cycle_max_) {
    return universe_.Fail(absl::StrCat("TX-DEADLOCK: transaction ", ToText(cycle_.front().waiter),
                                       " has been in a cycle of ", cycle_.size(), " for more than ",
                                       runtime::FormatDuration(cycle_max_)));
  }
  const runtime::NodeId id = universe_.scheduler().active_node();
  const simulated::NodeWorld* const world = universe_.FindNode(id);
  TransactionNode* const program = world == nullptr ? nullptr : FindTransactionNode(*world);
  if (program == nullptr) return;
  std::vector<std::pair<storage::GroupId, const txn::LeaderLocks*>> tables;
  uint64_t changes = world->incarnation();
  for (const auto& [group, shard] : program->shards().all()) {
    const txn::LeaderLocks& locks = shard->participant().locks();
    if (!locks.ballot()) continue;
    tables.emplace_back(group, &locks);
    newest_[group] = std::max(newest_[group], *locks.ballot());
    const txn::LockCounts& counts = locks.table().counts();
    for (const uint64_t part : {counts.granted, counts.waited, counts.cancelled, counts.passed,
                                uint64_t{locks.table().locks()}}) {
      changes = changes * 1'000'003 + part;
    }
  }
  Node& node = nodes_[id];
  if (std::exchange(node.changes, changes) == changes) return;
  std::vector<Edge> edges;
  for (const auto& [group, locks] : tables) AddEdges(group, *locks, &edges);
  if (edges == node.edges) return;
  node.edges = std::move(edges);
  Examine();
}

void DeadlockWatcher::AddEdges(storage::GroupId group, const txn::LeaderLocks& locks,
                               std::vector<Edge>* edges) {
  constexpr size_t kAll = std::numeric_limits<size_t>::max();
  const txn::LockTable& table = locks.table();
  if (!wound_wait_ && table.counts().wounded > 0) {
    universe_.Fail("TX-LOCKS: a transaction was wounded, although requests should wait");
  }
  for (const auto& [victim, why] : locks.victims()) {
    if (may_be_victims_.contains(victim)) continue;
    universe_.Fail(
        absl::StrCat("TX-DEADLOCK: a victim was never the youngest of a cycle: ", why.message()));
  }
  for (const txn::WaitView& wait : table.ListWaits(kAll, kAll)) {
    for (const txn::TransactionId& blocker : wait.waits_for) {
      const txn::WaitEdge firm{wait.request, wait.transaction, wait.age, false};
      edges->push_back({wait.transaction, blocker, wait.age, wait.request,
                        table.WhyWaitsFor(firm, blocker, wait.since).has_value(), group,
                        *locks.ballot()});
    }
  }
}

void DeadlockWatcher::Examine() {
  Graph graph;
  for (const auto& [id, node] : nodes_) {
    if (!universe_.node(id).running()) continue;
    for (const Edge& edge : node.edges) {
      // A deposed leader that is cut off still lists a request that its successor has granted.
      if (wound_wait_ && edge.ballot < newest_[edge.group]) continue;
      graph.emplace(edge.waiter, edge);
    }
  }
  const auto lasts = [&graph](const Edge& edge) {
    const auto [begin, end] = graph.equal_range(edge.waiter);
    return std::any_of(begin, end, [&edge](const auto& one) { return one.second == edge; });
  };
  if (!std::ranges::all_of(cycle_, lasts)) cycle_.clear();
  for (const auto& [waiter, edge] : graph) {
    std::set<txn::TransactionId> seen;
    std::vector<Edge> path = {edge};
    if (edge.firm && FindCycle(graph, edge, true, &seen, &path)) may_be_victims_.insert(waiter);
    if (!cycle_.empty()) continue;
    seen.clear();
    path = {edge};
    if (!FindCycle(graph, edge, false, &seen, &path)) continue;
    cycle_ = std::move(path);
    cycle_since_ = universe_.now();
    if (wound_wait_) universe_.Fail("TX-LOCKS: transactions wait in a cycle under wound-wait");
  }
}

bool DeadlockWatcher::FindCycle(const Graph& graph, const Edge& first, bool as_youngest,
                                std::set<txn::TransactionId>* seen, std::vector<Edge>* path) {
  const txn::TransactionId at = path->back().blocker;
  if (at == first.waiter) return true;
  if (!seen->insert(at).second) return false;
  for (auto [next, end] = graph.equal_range(at); next != end; ++next) {
    const Edge& edge = next->second;
    const bool older = edge.age != first.age ? edge.age < first.age : edge.waiter > first.waiter;
    if (as_youngest && !(edge.firm && older)) continue;
    path->push_back(edge);
    if (FindCycle(graph, first, as_youngest, seen, path)) return true;
    path->pop_back();
  }
  return false;
}

}  // namespace simulation
