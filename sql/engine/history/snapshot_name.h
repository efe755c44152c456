// The names of exported snapshots. A name encodes the timestamp, so it is valid on every node.
#ifndef SQL_ENGINE_HISTORY_SNAPSHOT_NAME_H_
#define SQL_ENGINE_HISTORY_SNAPSHOT_NAME_H_

#include <string>

#include "absl/status/statusor.h"
#include "runtime/base/time.h"

namespace sql {

// Returns a name in PostgreSQL's shape, such as "18F4C2A1-09B3E7D0-1".
std::string SnapshotName(runtime::Timestamp timestamp);
// Fails with 22023 for any other text.
absl::StatusOr<runtime::Timestamp> ParseSnapshotName(const std::string& name);

}  // namespace sql

#endif  // SQL_ENGINE_HISTORY_SNAPSHOT_NAME_H_
