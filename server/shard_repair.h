// Plans how a group's only replica resumes from the surviving part of its state.
//
// Records may be missing or out of date, and the log may not reach back to the state. The plan
// makes the state consistent with the log entries that the replica will replay. It blocks on the
// disk.
#ifndef SERVER_SHARD_REPAIR_H_
#define SERVER_SHARD_REPAIR_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "paxos/records.h"
#include "storage/repair/salvage.h"
#include "txn/shard/commands.h"

namespace server {

// The facts about a replica that do not come from the store.
struct StrandedReplica {
  storage::GroupId group;
  paxos::HardState hard_state;
  paxos::Slot truncated_before;
  std::vector<paxos::AcceptedEntry> log = {};
  txn::ShardDescriptor known = {};  // From the node's directory. Generation 0: not known.
};

struct ShardRepair {
  storage::KeySet rows;
  // Changes to apply to the surviving data, by stored key. Nullopt deletes the key.
  std::map<std::string, std::optional<std::string>> changes;
  uint64_t lost_entries = 0;       // Entries missing between the state and the start of the log.
  uint64_t lost_transactions = 0;  // Transactions whose prepared writes in this shard are lost.
  uint64_t damaged_stagings = 0;   // Large transactions that may have lost staged parts.
};

absl::StatusOr<ShardRepair> PlanShardRepair(const StrandedReplica& replica, storage::Salvage* from);

}  // namespace server

#endif  // SERVER_SHARD_REPAIR_H_
