// The job that takes one backup (BK-CHAIN, BK-MANIFEST). Its arguments are a BackupRequest.
//
// It fixes its timestamp and its parent in the job's checkpoint, and holds history for them. Then
// it reads the spans, and saves its progress in the file UNFINISHED, from which any node can go on.
// It succeeds only if the backup is whole (BK-WHOLE), and takes a full one if the chain is not.
#ifndef SQL_SERVICES_BACKUP_BACKUP_JOB_H_
#define SQL_SERVICES_BACKUP_BACKUP_JOB_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/jobs/job_run.h"
#include "sql/services/backup/dispatcher.h"

namespace sql::backup {

// This text precedes each warning at the end of the job's result.
inline constexpr char kWarningInResult[] = "; warning: ";

runtime::Task<absl::StatusOr<std::string>> RunBackup(const JobBase* base, JobRun* run);
runtime::Task<absl::Status> CleanUpBackup(const JobBase* base, JobRun* run);

}  // namespace sql::backup

#endif  // SQL_SERVICES_BACKUP_BACKUP_JOB_H_
