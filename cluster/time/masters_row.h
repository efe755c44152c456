// The time masters as a row of the first shard: the one place where a change of them is decided
// (TT-CHANGE). Nodes work from the copies in their files. The founder's masters have no row.
#ifndef CLUSTER_TIME_MASTERS_ROW_H_
#define CLUSTER_TIME_MASTERS_ROW_H_

#include "absl/status/statusor.h"
#include "cluster/directory/shard_directory.h"
#include "cluster/time/master_changer.h"
#include "runtime/tasks/task.h"
#include "txn/gateway/gateway.h"
#include "txn/gateway/transaction.h"

namespace cluster {

txn::Key MastersKey();

// Locks and reads the row. Without one, the version is 0.
runtime::Task<absl::StatusOr<truetime::Masters>> LockMastersRow(txn::Transaction* transaction,
                                                                txn::LockMode mode);

// Lets a MasterChanger work on this row and this directory. The pointers must outlive the result.
MasterChangerBase ChangerBaseOf(ShardDirectory* directory, txn::Gateway* gateway,
                                runtime::Duration lease_max);

}  // namespace cluster

#endif  // CLUSTER_TIME_MASTERS_ROW_H_
