// LevelKeeper: a node's part in raising the cluster's level (UP-LEVEL). It sets World::level().
//
// Promise:     a finalize (finalize.h) asks each node to promise the new level. The node writes the
//              promise to its identity file before it replies. From then on, a release that cannot
//              read the level refuses the directory.
// Settling:    the node then reads the level's row. If the finalize has committed, it adopts the
//              level. Otherwise it changes the row, so that the finalize can no longer commit, and
//              withdraws the promise. It settles when the finalize says so, or else after a pause.
// Lone node:   finalizes by itself when a feature first needs the new level, and not before, so the
//              way back stays open as long as it can.
// Reminder:    logs a warning every hour while all of several nodes could use a higher level.
// Place:       one per node, on its loop. The constructor's arguments outlive it.
#ifndef CLUSTER_LEVELS_LEVEL_KEEPER_H_
#define CLUSTER_LEVELS_LEVEL_KEEPER_H_

#include <cstdint>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cluster/data_directory.h"
#include "cluster/directory/shard_directory.h"
#include "runtime/tasks/event.h"
#include "runtime/tasks/task.h"
#include "runtime/tasks/task_scope.h"
#include "runtime/world/network.h"
#include "txn/gateway/gateway.h"

namespace isochron::server {
class LevelReply;
class LevelRequest;
}  // namespace isochron::server

namespace cluster {

class LevelKeeper {
 public:
  // Sets the world's level to that of the data directory.
  LevelKeeper(runtime::World* world, DataDirectory* data, ShardDirectory* directory,
              txn::Gateway* gateway);
  ~LevelKeeper();

  // Starts serving finalizes. The gateway must be usable.
  void Start();
  runtime::Task<void> Close();

 private:
  runtime::Task<absl::StatusOr<isochron::server::LevelReply>> Answer(
      isochron::server::LevelRequest request);
  runtime::Task<absl::Status> Promise(runtime::Level level);
  runtime::Task<absl::Status> Settle();
  runtime::Task<void> SettleForgottenPromises();

  // Has `levels_` written, and waits for that.
  runtime::Task<absl::Status> Save();
  // Does all the writes, so that they stay in order when a caller of Save() is cancelled.
  runtime::Task<void> WriteInTurn();
  void Adopt(runtime::Level level);
  runtime::Task<absl::Status> RaiseIfAlone();
  runtime::Task<void> Remind();

  runtime::World& world_;
  DataDirectory& data_;
  ShardDirectory& directory_;
  txn::Gateway& gateway_;
  Levels levels_;          // The file may lag behind.
  uint64_t promises_ = 0;  // The number of promises made since the start.
  runtime::Event promised_;
  runtime::Event unwritten_;
  runtime::Event written_;  // The last write was of the present `levels_`.
  absl::Status write_result_;
  runtime::Network::Registration answering_;
  runtime::TaskScope scope_;
};

}  // namespace cluster

#endif  // CLUSTER_LEVELS_LEVEL_KEEPER_H_
