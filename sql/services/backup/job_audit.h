// Records a finished backup or restore in the audit trail.
#ifndef SQL_SERVICES_BACKUP_JOB_AUDIT_H_
#define SQL_SERVICES_BACKUP_JOB_AUDIT_H_

#include <string>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "sql/engine/jobs/job_run.h"
#include "sql/engine/session/database.h"
#include "sql/services/audit/audit_trail.h"
#include "sql/services/backup/dispatcher.h"

namespace sql::backup {

// Call it in the transaction that completes the job.
inline absl::Status AuditJob(const JobBase& base, const JobRun& run, const std::string& result,
                             txn::Transaction* transaction) {
  auto* const trail = base.database->services().Find<AuditTrail>();
  if (trail == nullptr) return absl::OkStatus();
  const JobSpec& spec = run.spec();
  return trail->PutJobRecord({.event = spec.kind,
                              .command = "FINISH",
                              .detail = absl::StrCat(spec.description, ": ", result),
                              .user = spec.user,
                              .role = spec.user},
                             run.id(), transaction);
}

}  // namespace sql::backup

#endif  // SQL_SERVICES_BACKUP_JOB_AUDIT_H_
