// Survivor: the data directory of a stopped node, read for recovery (recovery.h).
//
// Open() replays each replica's log from its last checkpoint, in memory. The replay includes
// entries that the replica only accepted: the lost leader may have acknowledged them. It first
// takes back what reads well in generations that were set aside, as the node would. No other row,
// and no log entry or vote in the directory changes.
//
// Concurrency: one loop, which it blocks on the disk. The world outlives it.
#ifndef CLUSTER_RECOVERY_SURVIVOR_H_
#define CLUSTER_RECOVERY_SURVIVOR_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cluster/data_directory.h"
#include "runtime/tasks/task.h"
#include "storage/log/log_store.h"
#include "storage/store/store.h"
#include "txn/shard/shard_state.h"

namespace cluster {

class Survivor;

// The outcomes of two-phase commits that a log entry records.
std::vector<txn::Resolve> OutcomesIn(const txn::ShardCommand& command);

// One replica after the replay.
struct SurvivingReplica {
  // A key range whose history the replica has up to `through`.
  struct Extent {
    txn::ShardDescriptor shard;
    runtime::Timestamp through;
  };

  Survivor* node = nullptr;
  storage::GroupId group;
  paxos::Configuration members;
  // The usable part of the log, and the timestamp of its last entry.
  storage::Slot first;
  storage::Slot last;
  runtime::Timestamp through = runtime::Timestamp::Min();
  // Its own range, and the ranges that it split off during the replay.
  std::vector<Extent> extents;
  // Transactions without an outcome here, including their writes in ranges that were split off.
  std::map<txn::TransactionId, txn::PreparedTable::Entry> prepared;
  std::unique_ptr<txn::ShardState> state;
  // The entries up to `last` that came from other logs, and the witnesses that have no newer ones.
  std::vector<paxos::AcceptedEntry> borrowed = {};
  size_t witnesses = 0;
};

class Survivor {
 public:
  // Returns true to continue reading.
  using EntryVisitor = std::function<absl::StatusOr<bool>(const paxos::AcceptedEntry&)>;

  // Opens the log and the store of one shard loop. Call Close() afterwards, even after an error.
  runtime::Task<absl::Status> Open(runtime::World* world, std::shared_ptr<const DataDirectory> data,
                                   int loop);
  runtime::Task<void> Close();
  // Continues the replay with the logs of the witnesses that `other` has, and of its replicas with
  // damaged rows.
  runtime::Task<absl::Status> ContinueFrom(Survivor* other);

  const DataDirectory& data() const { return *data_; }
  // Witnesses, and replicas that were waiting for a snapshot, are left out.
  const std::vector<SurvivingReplica>& replicas() const { return replicas_; }
  // The groups that Open() took back, each with its generation.
  const std::map<storage::GroupId, std::string>& taken_back() const { return taken_back_; }
  // The generations of the store that are set aside.
  const std::vector<std::string>& set_aside() const { return set_aside_; }
  // The keys whose rows the store cannot supply.
  const storage::KeySet& damaged() const { return damaged_; }
  // The highest shard number that the node knows.
  storage::GroupId last_group() const { return last_group_; }

  runtime::Task<absl::Status> ReadLog(storage::GroupId group, storage::Slot first,
                                      storage::Slot last, EntryVisitor visit);
  // Adds the writes of a committed transaction to what Scan() sees.
  void AddWrites(const std::vector<txn::Write>& writes, runtime::Timestamp committed);
  // The same for a transaction that `replica` has prepared, including its staged parts.
  absl::Status AddPrepared(const SurvivingReplica& replica,
                           const txn::PreparedTransaction& prepared, runtime::Timestamp committed);
  // One page of the rows in `range` as of `at`. OUT_OF_RANGE: those versions are no longer kept.
  absl::StatusOr<storage::ScanResult> Scan(storage::GroupId group, storage::KeyRange range,
                                           runtime::Timestamp at);

 private:
  runtime::Task<absl::Status> AddReplica(storage::RecoveredGroup log,
                                         const storage::StoredGroup* stored);
  runtime::Task<absl::Status> Borrow(Survivor* lender, storage::Slot last,
                                     SurvivingReplica* replica);
  // Reads all files, and sets `damaged_`.
  absl::Status FindDamage();
  // The last slot of the log of a replica with damaged rows.
  std::optional<storage::Slot> LastOfDamaged(storage::GroupId group) const;
  // Returns false if the entry does not continue the replica's history.
  absl::StatusOr<bool> Replay(const paxos::AcceptedEntry& accepted, SurvivingReplica* replica);
  void NoteChange(const txn::ShardChange& change, SurvivingReplica* replica);

  std::shared_ptr<const DataDirectory> data_;
  std::unique_ptr<storage::LogStore> log_;
  std::unique_ptr<storage::Store> store_;
  std::vector<SurvivingReplica> replicas_;
  std::map<storage::GroupId, storage::Slot> witnessed_;  // The last slot of each witness's log.
  std::map<storage::GroupId, std::string> taken_back_;
  std::vector<std::string> set_aside_;
  storage::KeySet damaged_ = storage::KeySet::None();
  storage::GroupId last_group_;
  // Versions that the store may lack. A version without a value is a deletion.
  std::map<std::pair<storage::Key, runtime::Timestamp>, std::optional<std::string>> replayed_;
  std::vector<txn::RangeDeleted> deleted_;  // Likewise.
};

}  // namespace cluster

#endif  // CLUSTER_RECOVERY_SURVIVOR_H_
