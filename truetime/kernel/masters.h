// Masters: the nodes from which a cluster takes its time, and how they are chosen (TT-CHANGE).
#ifndef TRUETIME_KERNEL_MASTERS_H_
#define TRUETIME_KERNEL_MASTERS_H_

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "runtime/base/strong_id.h"

namespace truetime {

// The empty set stands for UTC, which each node takes from its own chronyd.
using MasterSet = std::set<runtime::NodeId>;

inline size_t MajorityOf(const MasterSet& set) { return set.size() / 2 + 1; }

// The two sets differ during a change. An interval then covers the times of both.
struct Masters {
  uint64_t version = 0;
  MasterSet from = {};
  MasterSet to = {};
  // The nodes that had been removed when the cluster left chronyd. They may still run and take
  // their time from it, so no node that knows these masters talks to them.
  std::set<runtime::NodeId> fenced = {};

  bool changing() const { return from != to; }
  bool only_utc() const { return from.empty() && to.empty(); }
  bool Has(runtime::NodeId node) const { return from.contains(node) || to.contains(node); }
  MasterSet all() const;

  Masters Begin(const MasterSet& next) const { return {version + 1, to, next, fenced}; }
  Masters Repeat() const { return {version + 1, from, to, fenced}; }
  Masters Finish() const { return {version + 1, to, to, fenced}; }

  friend bool operator==(const Masters&, const Masters&) = default;
};

// Returns "nodes 1, 2, 3", "node 1" or "chronyd".
std::string DescribeMasters(const MasterSet& set);

struct MasterCandidate {
  runtime::NodeId node;
  std::string region = {};
  std::string zone = {};
  bool is_master = false;
  bool is_lost = false;  // It has been silent for long, so it only fills a place.
};

// Returns five, three or one of the candidates, spread over regions and zones. Among equals it
// keeps the present masters. There must be a candidate.
MasterSet ChooseMasters(std::vector<MasterCandidate> candidates);

}  // namespace truetime

#endif  // TRUETIME_KERNEL_MASTERS_H_
