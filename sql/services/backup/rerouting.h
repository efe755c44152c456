// Rerouting: finds the partitions for the restored rows of one partition, if their key holds OIDs.
// A new OID has another hash, and may have another place among the bounds of ranges.
//
// Concurrency: the loop of the context's catalog.
#ifndef SQL_SERVICES_BACKUP_REROUTING_H_
#define SQL_SERVICES_BACKUP_REROUTING_H_

#include <vector>

#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/migration/row_job.h"

namespace sql::backup {

// The rows that leave the partition. The lists are parallel.
struct ReroutedRows {
  std::vector<txn::Key> old_keys = {};
  std::vector<StoredRow> rows = {};  // Each has its key in its new partition.
};

// `rows` are those of `leaf`. One that no partition takes stays. Fails with FAILED_PRECONDITION if
// the bounds of ranges are no longer in order.
runtime::Task<absl::StatusOr<ReroutedRows>> RerouteRows(const RowJobContext* context,
                                                        const Table* leaf,
                                                        const std::vector<txn::ScannedRow>* rows);

}  // namespace sql::backup

#endif  // SQL_SERVICES_BACKUP_REROUTING_H_
