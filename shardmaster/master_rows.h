// MasterRows: the shard master's persistent state in the first shard: the operators' requests
// ("wishes"), the recent operations and the origins of shards.
//
// Place:       one per node, on the loop of its gateway: any node may read and write them.
#ifndef SHARDMASTER_MASTER_ROWS_H_
#define SHARDMASTER_MASTER_ROWS_H_

#include <functional>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cluster/master.pb.h"
#include "cluster/records.pb.h"
#include "paxos/permits.h"
#include "runtime/tasks/task.h"
#include "storage/ids.h"
#include "txn/gateway/gateway.h"

namespace shardmaster {

class MasterRows {
 public:
  using Wishes = isochron::server::ShardWishes;
  using Operation = isochron::server::Operation;
  using Origin = isochron::server::ShardOrigin;
  struct Made {
    storage::GroupId group;
    storage::Key start;  // Its first key at that time. A cluster's first shards have none.
    Origin origin;
  };

  // The cause of a shard that no split has made.
  static constexpr char kFounding[] = "founding";

  explicit MasterRows(txn::Gateway* gateway) : gateway_(*gateway) {}

  runtime::Task<absl::StatusOr<Wishes>> ReadWishes();
  // Applies `change` in a transaction, which may retry it on the latest value. If `change` fails,
  // nothing is written and its error is returned.
  runtime::Task<absl::Status> ChangeWishes(std::function<absl::Status(Wishes*)> change);

  // Returns the recent operations, oldest first.
  runtime::Task<absl::StatusOr<std::vector<Operation>>> ReadOperations();
  // Appends an operation under the next number, and drops old ones. Concurrent calls share a
  // transaction, and only one of them gets its error.
  runtime::Task<absl::Status> Record(Operation operation);

  // Returns why each of the shards was made. A split below level 4 has left no cause.
  runtime::Task<absl::StatusOr<std::vector<Made>>> ReadOrigins(
      std::vector<storage::GroupId> groups);

 private:
  txn::Gateway& gateway_;
  std::vector<Operation> unrecorded_;
  paxos::Permits recording_{1};
};

}  // namespace shardmaster

#endif  // SHARDMASTER_MASTER_ROWS_H_
