add_floor(
  sql/services/check
  SOURCES constraint_check.cc index_check.cc problems.cc replica_check.cc table_check.cc
          check_functions.cc check_job.cc findings.cc registration.cc
  PROTOS check.proto findings.proto
  FLOORS runtime storage paxos txn sql/engine/types sql/engine/catalog sql/engine/rows
         sql/engine/print sql/engine/expression sql/engine/plan sql/engine/exec sql/engine/migration
         sql/engine/history sql/engine/jobs sql/engine/frame sql/engine/system sql/engine/session
  PACKAGES absl::status absl::statusor absl::strings)
