// The jobs that restore and verify a backup. Their arguments are a RestoreRequest.
//
// A restore loads the rows under new ids, which no catalog has yet. It compares the checksums of
// the merged files with the manifest, and reads all loaded rows back. Then one transaction adds the
// objects to the catalog (BK-FENCE). A verification only merges the files and compares.
#ifndef SQL_SERVICES_BACKUP_RESTORE_JOB_H_
#define SQL_SERVICES_BACKUP_RESTORE_JOB_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/jobs/job_run.h"
#include "sql/services/backup/dispatcher.h"

namespace sql::backup {

enum class RestoreMode : uint8_t { kRestore, kVerify };

runtime::Task<absl::StatusOr<std::string>> RunRestore(const JobBase* base, RestoreMode mode,
                                                      JobRun* run);
runtime::Task<absl::Status> CleanUpRestore(const JobBase* base, JobRun* run);

}  // namespace sql::backup

#endif  // SQL_SERVICES_BACKUP_RESTORE_JOB_H_
