// Fence: the removed nodes with which this node exchanges no calls or messages (TT-FENCE).
//
// Guarantees:  a node stays fenced for as long as this object lives.
// Owner:       RelayNetwork.
// Concurrency: Add() on loop 0, and Stops() on any loop, without a lock.
#ifndef RUNTIME_RELAY_FENCE_H_
#define RUNTIME_RELAY_FENCE_H_

#include <algorithm>
#include <atomic>
#include <list>
#include <set>

#include "runtime/base/strong_id.h"

namespace runtime {

class Fence {
 public:
  void Add(const std::set<NodeId>& nodes) {
    if (std::ranges::includes(versions_.back(), nodes)) return;
    std::set<NodeId>& next = versions_.emplace_back(versions_.back());
    next.insert(nodes.begin(), nodes.end());
    newest_.store(&next, std::memory_order_release);
  }

  bool Stops(NodeId node) const { return newest_.load(std::memory_order_acquire)->contains(node); }

 private:
  // Old sets are kept, because another loop may still read one. Only a new node adds a set.
  std::list<std::set<NodeId>> versions_ = {std::set<NodeId>()};
  std::atomic<const std::set<NodeId>*> newest_ = &versions_.back();
};

}  // namespace runtime

#endif  // RUNTIME_RELAY_FENCE_H_
