// The backups of a place, and their chains. A chain is a full backup and its increments, each of
// which starts where its parent ends.
#ifndef SQL_BACKUP_CHAIN_H_
#define SQL_BACKUP_CHAIN_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/task.h"
#include "sql/backup/archive.h"

namespace sql::backup {

// What the name of a backup says: "20260131-020000.123456789-full". Names sort by time.
struct BackupName {
  std::string text;
  runtime::Timestamp as_of;
  bool full = false;
};
std::string NameOfBackup(runtime::Timestamp as_of, bool full);

// Returns the folders that are named like backups, oldest first. Some may be unfinished.
runtime::Task<absl::StatusOr<std::vector<BackupName>>> ListBackups(Archive* archive);
// Returns nullopt for an unfinished backup. One that has lost its manifest is an error.
runtime::Task<absl::StatusOr<std::optional<pb::Manifest>>> ReadIfFinished(Archive* archive,
                                                                          std::string name);
// Returns nullopt if no backup is finished.
runtime::Task<absl::StatusOr<std::optional<pb::Manifest>>> ReadNewest(Archive* archive);
// Returns the backup that restores this time, or without one the newest.
runtime::Task<absl::StatusOr<pb::Manifest>> FindBackup(Archive* archive,
                                                       std::optional<runtime::Timestamp> as_of);
// Returns a backup's manifest, in which each span also has the files that it needs of the
// backup's ancestors.
runtime::Task<absl::StatusOr<pb::Manifest>> ReadChain(Archive* archive, std::string name);
// Returns null if the backup lacks the span.
const pb::Span* FindSpan(const pb::Manifest& manifest, uint64_t id);

// Marks a backup as unfinished, and deletes its other files.
runtime::Task<absl::Status> EmptyBackup(Archive* archive, std::string name);
// Deletes the backups that no time from `kept` on needs. Returns the name of the oldest one that
// stays, or "" if all do.
runtime::Task<absl::StatusOr<std::string>> ExpireBackups(Archive* archive, runtime::Timestamp kept);

}  // namespace sql::backup

#endif  // SQL_BACKUP_CHAIN_H_
