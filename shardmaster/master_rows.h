// MasterRows: what the shard master keeps, in rows of the first shard: what people want of it, and what it did lately.
//
// Place:       one per node, on the loop of its gateway: any node may read and write them.
#ifndef SHARDMASTER_MASTER_ROWS_H_
#define SHARDMASTER_MASTER_ROWS_H_

#include <functional>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cluster/master.pb.h"
#include "runtime/task.h"
#include "txn/gateway/gateway.h"

namespace shardmaster {

class MasterRows {
 public:
  using Wishes = isochron::server::ShardWishes;
  using Operation = isochron::server::Operation;

  explicit MasterRows(txn::Gateway* gateway) : gateway_(*gateway) {}

  runtime::Task<absl::StatusOr<Wishes>> ReadWishes();
  // `change` may run more than once, each time on the newest. An error of it changes nothing, and is given.
  runtime::Task<absl::Status> ChangeWishes(std::function<absl::Status(Wishes*)> change);

  // The last ones, the oldest first.
  runtime::Task<absl::StatusOr<std::vector<Operation>>> ReadOperations();
  // Adds one, with the next number. Old ones are forgotten.
  runtime::Task<absl::Status> Record(Operation operation);

 private:
  txn::Gateway& gateway_;
};

}  // namespace shardmaster

#endif  // SHARDMASTER_MASTER_ROWS_H_
