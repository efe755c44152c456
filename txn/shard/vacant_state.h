// Finds the keys of a shard's stored state that hold no staged part (TX-STAGE, PX-LAST-COPY).
//
// Parts that were installed or dropped stay in LevelDB's files until a compaction removes them, and
// can fill half of a store. The summaries tell which parts still exist, so damage to the others
// loses nothing. It blocks on the disk.
#ifndef TXN_SHARD_VACANT_STATE_H_
#define TXN_SHARD_VACANT_STATE_H_

#include <vector>

#include "absl/status/statusor.h"
#include "storage/ids.h"
#include "storage/key_range.h"
#include "storage/repair/salvage.h"

namespace txn {

// A paxos::VacantStateFinder. The result is right if the state outside it is intact.
absl::StatusOr<std::vector<storage::KeyRange>> FindVacantState(storage::Salvage* store,
                                                               storage::GroupId group);

}  // namespace txn

#endif  // TXN_SHARD_VACANT_STATE_H_
