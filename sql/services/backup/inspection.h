// Finds out which backups of a place can be restored (BK-WHOLE).
//
// A backup is whole if its manifest is intact, the store lists all its files, and its parent is
// whole. Only a read shows damage within a file. The reader then leaves a note beside the file,
// and later inspections read that file again.
#ifndef SQL_SERVICES_BACKUP_INSPECTION_H_
#define SQL_SERVICES_BACKUP_INSPECTION_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/tasks/task.h"
#include "sql/services/backup/chain.h"

namespace sql::backup {

// Returns the first eight bytes of a hash as a number.
uint64_t NumberOfHash(absl::string_view hash);

struct FoundFile {
  const pb::File* file;
  uint64_t stamp;  // This is what a manifest records, if the file is intact.
};
// Finds the files of a manifest in the store's listings. With the result of ReadChain(), these are
// the files of the whole chain. It reads only those that have a note or a wrong size.
runtime::Task<absl::StatusOr<std::vector<FoundFile>>> LookUpFiles(Archive* archive,
                                                                  const pb::Manifest* manifest);
// Reads a file, and leaves a note beside it if it is damaged.
runtime::Task<absl::Status> ReadOrNoteDamage(Archive* archive, const pb::File* file);
// Returns the error for a backup that has kDoubtedFile.
absl::Status RefuseDoubted(const Archive& archive, const std::string& name);

// How many of the files a check reads, besides looking them up.
enum class Reading { kNone, kAll };
// Checks a backup and its ancestors.
runtime::Task<absl::Status> CheckChain(Archive* archive, std::string name, Reading reading);
// Leaves a note beside the manifest's file that `error` names, if it names one.
runtime::Task<void> NoteDamage(Archive* archive, const pb::Manifest* manifest, absl::Status error);

struct InspectedBackup {
  bool whole() const { return finished && problem.ok(); }

  BackupName name;
  bool finished = true;
  absl::Status problem = {};
  std::optional<pb::Summary> summary = {};  // Only a backup with a readable manifest has one.
};

// Inspects all backups of the place. The result is oldest first.
runtime::Task<absl::StatusOr<std::vector<InspectedBackup>>> InspectBackups(Archive* archive);

// Returns the backup that restores this time, or without one the newest. Among several that cover
// the time, it prefers one that is whole.
runtime::Task<absl::StatusOr<pb::Manifest>> FindBackup(Archive* archive,
                                                       std::optional<runtime::Timestamp> as_of);

// ListPlace() returns a row for each backup, with the texts of these columns, and "" for null.
enum ListedColumn : uint8_t {
  kListedName,
  kListedState,
  kListedScope,
  kListedSince,
  kListedAsOf,
  kListedBytes,
  kListedProblem
};
runtime::Task<absl::StatusOr<std::vector<std::vector<std::string>>>> ListPlace(Archive* archive);

}  // namespace sql::backup

#endif  // SQL_SERVICES_BACKUP_INSPECTION_H_
