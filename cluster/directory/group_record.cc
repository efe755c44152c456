#include "cluster/directory/group_record.h"

#include "paxos/group.h"
#include "txn/shard/shard_machine.h"

namespace cluster {

std::optional<ShardRecord> RecordOf(paxos::Group* group) {
  const auto* const machine = dynamic_cast<const txn::ShardMachine*>(&group->state_machine());
  if (machine == nullptr || machine->descriptor().generation == 0) return std::nullopt;
  return ShardRecord{.group = group->id(),
                     .descriptor = machine->descriptor(),
                     .configuration = group->replica().configuration(),
                     .configured_at = group->replica().hard_state().configuration_slot};
}

}  // namespace cluster
