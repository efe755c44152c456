#include "cluster/directory/directory.h"

namespace cluster {

bool Directory::Merge(const NodeRecord& node) {
  if (removed_.contains(node.node)) return false;
  const auto [known, added] = nodes_.try_emplace(node.node, node);
  if (added) return true;
  // Older nodes pass records on without release or region, so the complete record wins a tie.
  const bool completes = node.started == known->second.started &&
                         (node.release.newest > known->second.release.newest ||
                          (known->second.region.empty() && !node.region.empty()));
  if (node.started <= known->second.started && !completes) return false;
  known->second = node;
  return true;
}

bool Directory::Merge(const Directory& other) {
  bool changed = false;
  for (const runtime::NodeId node : other.removed_) changed |= Remove(node);
  for (const auto& [node, record] : other.nodes_) changed |= Merge(record);
  for (const auto& [group, record] : other.shards()) changed |= Merge(record);
  return changed;
}

bool Directory::Remove(runtime::NodeId node) {
  nodes_.erase(node);
  return removed_.insert(node).second;
}

}  // namespace cluster
