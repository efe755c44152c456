// Chooses the backups that a schedule no longer needs, and deletes backups (BK-KEEP).
#ifndef SQL_SERVICES_BACKUP_EXPIRY_H_
#define SQL_SERVICES_BACKUP_EXPIRY_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/services/backup/archive.h"

namespace sql::backup {

struct Expired {
  // The names are newest first, so that an interrupted deletion leaves whole chains.
  std::vector<std::string> names = {};
  absl::Status obstacle = {};  // If further backups must stay, this names the damaged file.
};

// Returns the backups that no time from `kept` on needs, except for the last copies that `newest`
// lists. Before it gives up a finished backup, it reads all files of those that take its place.
runtime::Task<absl::StatusOr<Expired>> FindExpired(Archive* archive, runtime::Timestamp kept,
                                                   const pb::Manifest* newest);

// Marks a backup as unfinished, and deletes its other files.
runtime::Task<absl::Status> EmptyBackup(Archive* archive, std::string name);

}  // namespace sql::backup

#endif  // SQL_SERVICES_BACKUP_EXPIRY_H_
