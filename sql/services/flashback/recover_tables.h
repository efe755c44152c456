// Brings tables back as they were at a timestamp, in the frame's transaction. It needs a cluster
// of level 2, and checks no rights.
#ifndef SQL_SERVICES_FLASHBACK_RECOVER_TABLES_H_
#define SQL_SERVICES_FLASHBACK_RECOVER_TABLES_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/services/flashback/table_history.h"

namespace sql::flashback {

struct RecoveryRequest {
  std::vector<TableName> tables;  // By the names that they had then.
  runtime::Timestamp at;
  std::string into_schema = {};  // If set, the tables are copied to this schema.
};

// Returns the number of rows that the tables then have.
runtime::Task<absl::StatusOr<int64_t>> RecoverTables(Frame* frame, RecoveryRequest request);

}  // namespace sql::flashback

#endif  // SQL_SERVICES_FLASHBACK_RECOVER_TABLES_H_
