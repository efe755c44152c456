// The system rows of jobs and schedules (docs/formats.md). Only this folder uses them.
//
// A job's row moves to another kind when the job ends, so that runners scan only unfinished jobs.
#ifndef SQL_ENGINE_JOBS_JOB_ROWS_H_
#define SQL_ENGINE_JOBS_JOB_ROWS_H_

#include <chrono>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/jobs/jobs.h"

namespace sql {

inline constexpr runtime::Duration kJobLease = std::chrono::seconds(10);
// How often a run stores its progress and learns its job's state.
inline constexpr runtime::Duration kJobReportEvery = std::chrono::milliseconds(500);
// A report that stores progress extends the lease too, so a busy job needs no further renewal.
inline constexpr LeaseTerms kJobTerms{.length = kJobLease, .renewal = 2 * kJobReportEvery};

inline txn::Key JobKey(SystemRows kind, JobId id) {
  return SystemKey(kind, static_cast<uint64_t>(id));
}
inline txn::Key JobScheduleKey(const std::string& name) {
  return SystemPrefix(SystemRows::kJobSchedules) + name;
}

absl::StatusOr<JobRecord> DecodeJob(const std::string& bytes);
absl::StatusOr<JobSchedule> DecodeJobSchedule(const std::string& bytes);

// Returns nullopt unless the job exists and is unfinished.
runtime::Task<absl::StatusOr<std::optional<JobRecord>>> LockJob(JobId id, txn::LockMode mode,
                                                                txn::Transaction* transaction);
// Gives the job the next id and stores it. It also deletes the oldest ended jobs.
runtime::Task<absl::Status> InsertJob(JobRecord* job, txn::Transaction* transaction);
// An ended job loses its checkpoint, and its arguments, which may hold secrets.
absl::Status PutJob(const JobRecord& job, txn::Transaction* transaction);
absl::Status PutJobSchedule(const JobSchedule& schedule, txn::Transaction* transaction);

// The error of a job that a user has cancelled.
absl::Status JobCancelled(JobId id);

}  // namespace sql

#endif  // SQL_ENGINE_JOBS_JOB_ROWS_H_
