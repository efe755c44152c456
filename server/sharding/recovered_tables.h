// Tells the recovery of a cluster (cluster/recovery/recovery.h) which keys belong to tables, and
// names them for its report.
#ifndef SERVER_SHARDING_RECOVERED_TABLES_H_
#define SERVER_SHARDING_RECOVERED_TABLES_H_

#include <vector>

#include "absl/status/statusor.h"
#include "cluster/recovery/recovery.h"

namespace server {

// A cluster::ContentsReader. It fails if a row of the catalog cannot be read.
absl::StatusOr<cluster::RecoveredContents> ReadRecoveredTables(
    const std::vector<storage::Row>& system_rows);

}  // namespace server

#endif  // SERVER_SHARDING_RECOVERED_TABLES_H_
