add_floor(
  sql/jobs
  SOURCES attached_job.cc job_rows.cc job_run.cc job_runner.cc jobs.cc job_metrics.cc
  PROTOS jobs.proto
  FLOORS runtime truetime storage txn sql/types sql/catalog sql/liveness
  PACKAGES absl::status absl::statusor absl::strings)
