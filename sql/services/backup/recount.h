// Compares a chain with the tables, when a full backup follows it (BK-CHAIN).
//
// An increment gets its files and its checksum from the same scan of the journal of keys, so it
// cannot see a write that this scan missed. The next full backup reads all rows at the time of the
// chain's last increment, without the journal. Their checksum must be that of the increment.
#ifndef SQL_SERVICES_BACKUP_RECOUNT_H_
#define SQL_SERVICES_BACKUP_RECOUNT_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/services/backup/archive.h"

namespace sql::backup {

// Returns nothing if the checksums agree, or if no increment ends where `full` starts. Otherwise
// any increment of that chain may be wrong. It then writes kDoubtedFile into each, and returns
// their names, newest first.
runtime::Task<absl::StatusOr<std::vector<std::string>>> RecountChain(Archive* archive,
                                                                     const pb::Manifest* full);

}  // namespace sql::backup

#endif  // SQL_SERVICES_BACKUP_RECOUNT_H_
