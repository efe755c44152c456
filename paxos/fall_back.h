// Takes the state of replicas back from the generations that were set aside (PX-PASSING).
//
// The fault that made a node set its store aside may have passed, or may have spared some groups. A
// group's copy there is usable if all of it reads well now, and the log continues it. It is then
// copied into the generation in use, and the log is replayed over it. Nothing is lost by that.
//
// The functions block on the disk, except for ChooseCopies(). After an error or a crash they can be
// called again.
#ifndef PAXOS_FALL_BACK_H_
#define PAXOS_FALL_BACK_H_

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "paxos/records.h"
#include "paxos/store_rescue.h"
#include "storage/repair/salvage.h"
#include "storage/store/guards/damage.h"
#include "storage/store/store.h"

namespace paxos {

struct SetAsideCopy {
  std::string generation;
  std::shared_ptr<storage::Salvage> files;  // Holds the lock of the generation.
  AppliedState state;
  Timestamp horizon;
};
using SetAsideCopies = std::map<storage::GroupId, SetAsideCopy>;

// Reads all generations that are set aside, and returns the newest usable copy of each replica.
absl::StatusOr<SetAsideCopies> FindSetAsideCopies(leveldb::Env* files, const std::string& directory,
                                                  const ReplicaCensus& census);

// Keeps the copies that are better than what a store has, and whose keys no other group holds.
// `stored` and `damage` describe that store.
absl::StatusOr<SetAsideCopies> ChooseCopies(SetAsideCopies copies, const ReplicaCensus& census,
                                            const std::vector<storage::StoredGroup>& stored,
                                            const storage::Damage& damage);

// The generation from which each group was taken back.
using TakenBack = std::map<storage::GroupId, std::string>;

// Writes the copies that ChooseCopies() keeps into the store, which must be closed.
absl::StatusOr<TakenBack> TakeBack(leveldb::Env* files, const storage::StoreOptions& options,
                                   const ReplicaCensus& census, SetAsideCopies copies);
// All of these steps, for a node that is not running yet. DATA_LOSS: the store in use is damaged.
absl::StatusOr<TakenBack> FallBack(leveldb::Env* files, const storage::StoreOptions& options,
                                   const ReplicaCensus& census);

}  // namespace paxos

#endif  // PAXOS_FALL_BACK_H_
