// The identifiers of groups and of log positions.
#ifndef STORAGE_IDS_H_
#define STORAGE_IDS_H_

#include <cstdint>

#include "runtime/base/strong_id.h"

namespace storage {

// A Paxos group: the replicas of one shard. 0 is none.
using GroupId = runtime::StrongId<struct GroupIdTag, uint64_t>;

// A position in a group's log, starting at 1. Slot 0 precedes all entries.
using Slot = runtime::StrongId<struct SlotTag, uint64_t>;

constexpr Slot Next(Slot slot) { return Slot(slot.value() + 1); }
constexpr Slot Previous(Slot slot) { return Slot(slot.value() - 1); }

}  // namespace storage

#endif  // STORAGE_IDS_H_
