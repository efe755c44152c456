// Plans the reads of a backup. Those of an increment cost what has changed (BK-CHAIN).
#ifndef SQL_SERVICES_BACKUP_SPAN_READS_H_
#define SQL_SERVICES_BACKUP_SPAN_READS_H_

#include <vector>

#include "absl/status/status.h"
#include "runtime/tasks/task.h"
#include "sql/services/backup/backup.pb.h"
#include "sql/services/backup/file_format.h"
#include "txn/calls/shard_map.h"
#include "txn/gateway/gateway.h"

namespace sql::backup {

// Returns `read` for each part of its span that lies in one shard.
std::vector<pb::Read> ReadsByShard(const txn::ShardMap& map, pb::Read read);

// Fills the manifest's `unread` for its spans. A span that continues one of `parent` starts with
// the parent's checksum. Shards without new versions get no read of versions.
runtime::Task<absl::Status> PlanReads(txn::Gateway* gateway, const pb::Manifest* parent,
                                      pb::Manifest* manifest);

}  // namespace sql::backup

#endif  // SQL_SERVICES_BACKUP_SPAN_READS_H_
