// Describes the unfinished transactions of a shard replica. A quiet cluster must have none.
#ifndef SIMULATION_PROTOCOL_FRAME_PENDING_WORK_H_
#define SIMULATION_PROTOCOL_FRAME_PENDING_WORK_H_

#include <string>

#include "storage/ids.h"

namespace txn {
class Shard;
class ShardMachine;
}  // namespace txn

namespace simulation {

// Lists locks, prepared transactions and undelivered outcomes; empty if there are none. Null
// pointers mean that the replica is missing, which is reported too.
std::string PendingWorkOf(storage::GroupId group, const txn::ShardMachine* machine,
                          txn::Shard* shard);
// Whether such lists name nothing but staged parts, which are kept longer than locks (TX-STAGE).
bool HasOnlyStagedParts(const std::string& work);

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_FRAME_PENDING_WORK_H_
