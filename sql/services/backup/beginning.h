// Chooses what the next backup of a place is: full or an increment, from which time, and with which
// objects. It reads the place and the catalog, and changes nothing.
#ifndef SQL_SERVICES_BACKUP_BEGINNING_H_
#define SQL_SERVICES_BACKUP_BEGINNING_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/services/backup/dispatcher.h"
#include "sql/services/backup/known_place.h"

namespace sql::backup {

inline constexpr char kBrokenChain[] = "it is a full one, because the chain is broken: ";

struct BackupOrder {
  const pb::BackupRequest* request;
  const KnownPlace* known;
  bool scheduled;
  bool must_be_full = false;
  int64_t since_min = 0;  // The history before this time is known to be gone.
};

struct Beginning {
  pb::Manifest head = {};              // This is the new manifest, still without files.
  std::vector<pb::Summary> lost = {};  // The known backups that can no longer be restored.
  std::vector<std::string> warnings = {};
};

runtime::Task<absl::StatusOr<Beginning>> ChooseBeginning(const JobBase* base, Archive* archive,
                                                         BackupOrder order);

// Whether the backup may have the fields with which its scope follows objects.
bool FollowsObjects(const pb::Manifest& backup);

}  // namespace sql::backup

#endif  // SQL_SERVICES_BACKUP_BEGINNING_H_
