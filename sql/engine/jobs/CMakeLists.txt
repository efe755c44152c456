add_floor(
  sql/engine/jobs
  SOURCES attached_job.cc job_rows.cc job_run.cc job_runner.cc jobs.cc job_metrics.cc
  PROTOS jobs.proto
  FLOORS runtime truetime storage txn sql/engine/types sql/engine/catalog sql/engine/liveness
  PACKAGES absl::status absl::statusor absl::strings)
