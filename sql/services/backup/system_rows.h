// The system rows of backups and restores: the list of finished backups, and for each restore its
// fence and the objects that it is loading.
//
// A restore's rows are written only by transactions that find its fence. The fence goes when the
// restore ends, so a step that comes late changes nothing (BK-FENCE).
#ifndef SQL_SERVICES_BACKUP_SYSTEM_ROWS_H_
#define SQL_SERVICES_BACKUP_SYSTEM_ROWS_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/services/backup/file_format.h"
#include "txn/gateway/gateway.h"
#include "txn/gateway/read_only.h"
#include "txn/gateway/transaction.h"

namespace sql::backup {

pb::Summary Summarize(const pb::Manifest& manifest, const pb::Place& place);
// Two places may have backups of the same time, so a summary with an endpoint has a longer key.
storage::Key SummaryKey(const pb::Summary& summary);
// Oldest first.
runtime::Task<absl::StatusOr<std::vector<pb::Summary>>> ReadSummaries(txn::Gateway* gateway);
// Returns the time of the newest backup, or 0.
runtime::Task<absl::StatusOr<runtime::Timestamp>> ReadLastBackupTime(txn::Gateway* gateway);

// `loading` are the new objects that have spans of their own.
absl::Status OpenFence(txn::Transaction* transaction, uint64_t job,
                       const std::vector<const Object*>& loading);
runtime::Task<absl::Status> PassFence(txn::Transaction* transaction, uint64_t job);
// No step passes the fence any more, but the objects still count as loading.
absl::Status EndLoading(txn::Transaction* transaction, uint64_t job);
// With `discard`, the loaded rows are then deleted like those of dropped tables. It does nothing if
// the fence is closed already.
runtime::Task<absl::Status> CloseFence(txn::Transaction* transaction, uint64_t job, bool discard);

// Returns the objects that restores are loading. The shard master splits their shards as they
// grow, and does not take them for unused.
runtime::Task<absl::StatusOr<CatalogChanges>> ReadLoadingObjects(txn::Gateway* gateway);

}  // namespace sql::backup

#endif  // SQL_SERVICES_BACKUP_SYSTEM_ROWS_H_
