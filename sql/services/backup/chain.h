// The backups of a place, and their chains. A chain is a full backup and its increments, each of
// which starts where its parent ends.
#ifndef SQL_SERVICES_BACKUP_CHAIN_H_
#define SQL_SERVICES_BACKUP_CHAIN_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/services/backup/archive.h"

namespace sql::backup {

// What the name of a backup says: "20260131-020000.123456789-full". Names sort by time.
struct BackupName {
  std::string text;
  runtime::Timestamp as_of;
  bool full = false;
};
std::string NameOfBackup(runtime::Timestamp as_of, bool full);

// Whether an error of the Archive is a lasting fault of one file: it is missing, damaged or cannot
// be read. A store that does not answer is no such fault.
bool IsFaultOfFile(const absl::Status& error);
// Whether the error is a fault of a file, or the file has another passphrase or a later format.
bool IsLastingFault(const absl::Status& error);

// Returns the folders that are named like backups, oldest first. Some may be unfinished.
runtime::Task<absl::StatusOr<std::vector<BackupName>>> ListBackups(Archive* archive);
// Returns nullopt for an unfinished backup. One that has lost its manifest is an error.
runtime::Task<absl::StatusOr<std::optional<pb::Manifest>>> ReadIfFinished(Archive* archive,
                                                                          std::string name);
// Returns a backup's manifest, in which each span also has the files that it needs of the
// backup's ancestors. The result also has the ancestors' stamps.
runtime::Task<absl::StatusOr<pb::Manifest>> ReadChain(Archive* archive, std::string name);
// Fails unless `child` starts where `parent` ends, and finds there the spans that it continues.
absl::Status CheckLink(const Archive& archive, const pb::Manifest& parent,
                       const pb::Manifest& child);
// Returns null if the backup lacks the span.
const pb::Span* FindSpan(const pb::Manifest& manifest, uint64_t id);

}  // namespace sql::backup

#endif  // SQL_SERVICES_BACKUP_CHAIN_H_
