// The job that takes one backup (BK-CHAIN, BK-MANIFEST). Its arguments are a BackupRequest.
//
// It fixes its timestamp and its parent in the job's checkpoint, and holds history for them. Then
// it reads the spans, and saves its progress in the file UNFINISHED, from which any node can go on.
#ifndef SQL_BACKUP_BACKUP_JOB_H_
#define SQL_BACKUP_BACKUP_JOB_H_

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/task.h"
#include "sql/backup/dispatcher.h"
#include "sql/jobs/job_run.h"

namespace sql::backup {

runtime::Task<absl::StatusOr<std::string>> RunBackup(const JobBase* base, JobRun* run);
runtime::Task<absl::Status> CleanUpBackup(const JobBase* base, JobRun* run);

// Returns the newest backup of the place, if it has one. Fails if that is of another cluster or
// scope, because a time must name one state.
runtime::Task<absl::StatusOr<std::optional<pb::Manifest>>> ReadPredecessor(Archive* archive,
                                                                           std::string cluster,
                                                                           pb::Scope scope);

}  // namespace sql::backup

#endif  // SQL_BACKUP_BACKUP_JOB_H_
