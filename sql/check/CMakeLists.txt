add_floor(
  sql/check
  SOURCES constraint_check.cc index_check.cc problems.cc replica_check.cc table_check.cc
          check_functions.cc check_job.cc registration.cc
  PROTOS check.proto
  FLOORS runtime storage txn sql/types sql/catalog sql/rows sql/print sql/expression sql/plan
         sql/exec sql/migration sql/history sql/jobs sql/frame sql/system sql/session
  PACKAGES absl::status absl::statusor absl::strings)
