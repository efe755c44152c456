add_floor(
  sql/check
  SOURCES constraint_check.cc index_check.cc problems.cc replica_check.cc table_check.cc
  PROTOS check.proto
  FLOORS runtime storage txn sql/types sql/catalog sql/rows sql/print sql/expression sql/plan
         sql/exec sql/migration
  PACKAGES absl::status absl::statusor absl::strings)
