// ShardFunctions: the SQL functions for shard administration, such as isochron.split_at().
//
// server/node_builtins.cc has their signatures. Arguments arrive as text. An invalid request fails
// with one sentence that suggests an alternative (shardmaster/kernel/by_hand.h).
//
// Place:       one per node, on its loop.
#ifndef SERVER_SHARDING_SHARD_FUNCTIONS_H_
#define SERVER_SHARDING_SHARD_FUNCTIONS_H_

#include <functional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "shardmaster/master.h"
#include "sql/engine/catalog/catalog.h"

namespace server {

class ShardFunctions {
 public:
  // `master` must outlive this object.
  explicit ShardFunctions(shardmaster::ShardMaster* master) : master_(*master) {}

  using Arguments = std::vector<std::string>;
  using Lines = absl::StatusOr<std::vector<std::string>>;
  // Returns one line, except that PlanRebalance() returns one for each step.
  using Method = runtime::Task<Lines> (ShardFunctions::*)(Arguments, const sql::Catalog*);

  runtime::Task<Lines> SplitAt(Arguments arguments, const sql::Catalog* catalog);
  runtime::Task<Lines> MergeAt(Arguments arguments, const sql::Catalog* catalog);
  runtime::Task<Lines> MoveReplica(Arguments arguments, const sql::Catalog* catalog);
  runtime::Task<Lines> ChangeLoop(Arguments arguments, const sql::Catalog* catalog);
  runtime::Task<Lines> TransferLeader(Arguments arguments, const sql::Catalog* catalog);
  runtime::Task<Lines> Drain(Arguments arguments, const sql::Catalog* catalog);
  runtime::Task<Lines> Undrain(Arguments arguments, const sql::Catalog* catalog);
  runtime::Task<Lines> RemoveNode(Arguments arguments, const sql::Catalog* catalog);
  runtime::Task<Lines> ReplaceAfter(Arguments arguments, const sql::Catalog* catalog);
  runtime::Task<Lines> SetReplicas(Arguments arguments, const sql::Catalog* catalog);
  runtime::Task<Lines> PlanRebalance(Arguments arguments, const sql::Catalog* catalog);
  // Fails with 22023 unless the cluster has the nodes for the placement.
  runtime::Task<absl::Status> CheckNodesFor(sql::NamedPlacement placement);

 private:
  using Order = shardmaster::Order;
  using Picture = shardmaster::Picture;
  using Planner = std::function<absl::StatusOr<Order>(const Picture& picture)>;
  struct Planned {
    Order order;
    runtime::NodeId leader;
    Planner planner;
  };
  using Checker = std::function<absl::Status(const Picture& picture)>;

  // Both retry with a fresh picture while the callback returns UNAVAILABLE. A shard that was just
  // split off or lost its leader will elect one shortly.
  runtime::Task<absl::StatusOr<Planned>> Plan(Planner planner);
  runtime::Task<absl::Status> Check(Checker checker);
  // Checks that the shard exists, with or without a leader. Call it after taking a picture.
  absl::Status CheckKnown(storage::GroupId group) const;
  // Waits briefly for a picture that gives another order or leader, and takes those. Returns false
  // if there is none.
  runtime::Task<absl::StatusOr<bool>> PlanAgain(Planned* planned);
  // Sends the order to the shard's leader. A shard that has changed since the plan refuses it
  // (SH-FENCE), and so does one that is changing. This then plans the order again, and resends it.
  // Returns the order that was done.
  runtime::Task<absl::StatusOr<Order>> Give(Planned planned);
  // Adds or removes a pinned boundary, which prevents automatic merges at `key`.
  runtime::Task<absl::Status> SetCut(storage::Key key, bool wanted);

  shardmaster::ShardMaster& master_;
};

}  // namespace server

#endif  // SERVER_SHARDING_SHARD_FUNCTIONS_H_
