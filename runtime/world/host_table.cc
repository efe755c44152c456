#include "runtime/world/host_table.h"

#include <memory>
#include <utility>

namespace runtime {

HostTable::~HostTable() {
  for (const std::atomic<Entry*>& bucket : buckets_) {
    for (const Entry* entry = bucket; entry != nullptr;) delete std::exchange(entry, entry->next);
  }
}

HostTable::Entry* HostTable::Find(NodeId node, uint64_t group) const {
  Entry* entry = buckets_[group % kBuckets];
  while (entry != nullptr && (entry->group != group || entry->node != node)) entry = entry->next;
  return entry;
}

HostTable::Entry& HostTable::FindOrAdd(NodeId node, uint64_t group, int host) {
  std::atomic<Entry*>& bucket = buckets_[group % kBuckets];
  while (true) {
    Entry* first = bucket;
    if (Entry* const found = Find(node, group)) return *found;
    auto added = std::make_unique<Entry>(node, group, host, false, first);
    if (bucket.compare_exchange_strong(first, added.get())) return *added.release();
  }
}

}  // namespace runtime
