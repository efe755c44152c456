// Reads the files of earlier backups again, so that a new backup finds their damage (BK-WHOLE).
//
// A manifest has a stamp for each file that its job wrote or found intact. A file that the store
// lists with another stamp has been touched, and is read at once. Rot changes no stamp, so
// increments also read all files of their chain in turn.
#ifndef SQL_SERVICES_BACKUP_REREADING_H_
#define SQL_SERVICES_BACKUP_REREADING_H_

#include <cstdint>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/services/backup/archive.h"

namespace sql::backup {

// Checks the ancestors of an unfinished increment, and records in it what was read. The turn goes
// beyond the increment's share only while it has read at most `sample_bytes`.
runtime::Task<absl::Status> RereadChain(Archive* archive, uint64_t sample_bytes,
                                        pb::Manifest* increment);

struct RereadFiles {
  std::vector<uint64_t> intact = {};  // The new stamps of the files that are intact.
  bool found_damage = false;          // A note lies beside each damaged file.
};
// Reads the touched files of all finished backups that have stamps.
runtime::Task<absl::StatusOr<RereadFiles>> RereadPlace(Archive* archive);

}  // namespace sql::backup

#endif  // SQL_SERVICES_BACKUP_REREADING_H_
