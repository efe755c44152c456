// ShardFunctions: what people ask of the shard master through SQL: isochron.split_at() and its kin.
//
// Arguments come as text. What cannot be is refused with one sentence that says what would work
// (shardmaster/kernel/by_hand.h).
//
// Place:       one per node, on its loop.
#ifndef SHARDMASTER_FUNCTIONS_H_
#define SHARDMASTER_FUNCTIONS_H_

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/task.h"
#include "shardmaster/master.h"
#include "sql/expression/evaluate.h"

namespace shardmaster {

class ShardFunctions {
 public:
  // It outlives this.
  explicit ShardFunctions(ShardMaster* master) : master_(*master) {}

  // What they are called, with their arguments; one line for each.
  static std::string Usage();

  // A line for each row of the result. None: there is no such function with so many arguments.
  runtime::Task<std::optional<absl::StatusOr<std::vector<std::string>>>> Call(
      std::string function, std::vector<std::string> arguments, const sql::SessionFacts* session);

 private:
  using Arguments = std::vector<std::string>;
  using Lines = absl::StatusOr<std::vector<std::string>>;
  using Function = runtime::Task<Lines> (ShardFunctions::*)(Arguments, const sql::SessionFacts*);
  struct Entry {
    const char* name;
    size_t arguments;
    const char* usage;
    Function function;
  };
  static const std::vector<Entry>& Entries();

  runtime::Task<Lines> SplitAt(Arguments arguments, const sql::SessionFacts* session);
  runtime::Task<Lines> MergeAt(Arguments arguments, const sql::SessionFacts* session);
  runtime::Task<Lines> MoveReplica(Arguments arguments, const sql::SessionFacts* session);
  runtime::Task<Lines> TransferLeader(Arguments arguments, const sql::SessionFacts* session);
  runtime::Task<Lines> Drain(Arguments arguments, const sql::SessionFacts* session);
  runtime::Task<Lines> Undrain(Arguments arguments, const sql::SessionFacts* session);
  runtime::Task<Lines> RemoveNode(Arguments arguments, const sql::SessionFacts* session);
  runtime::Task<Lines> ReplaceAfter(Arguments arguments, const sql::SessionFacts* session);
  runtime::Task<Lines> SetReplicas(Arguments arguments, const sql::SessionFacts* session);
  runtime::Task<Lines> PlanRebalance(Arguments arguments, const sql::SessionFacts* session);

  struct Planned {
    Order order;
    runtime::NodeId leader;
  };
  using Planner = std::function<absl::StatusOr<Order>(const Picture& picture)>;
  using Checker = std::function<absl::Status(const Picture& picture)>;

  // Both look at the cluster again while it is found UNAVAILABLE: a shard that was just split off, or whose leader was
  // lost, has one in a moment.
  runtime::Task<absl::StatusOr<Planned>> Plan(Planner planner);
  runtime::Task<absl::Status> Check(Checker checker);
  // Whether there is such a shard, led or not; after a look at the cluster.
  absl::Status CheckKnown(storage::GroupId group) const;
  // Has it done at the shard's leader.
  runtime::Task<absl::Status> Give(Planned planned);
  // Whether shards are to stay apart at this key.
  runtime::Task<absl::Status> SetCut(storage::Key key, bool wanted);

  ShardMaster& master_;
};

}  // namespace shardmaster

#endif  // SHARDMASTER_FUNCTIONS_H_
