add_floor(
  sql/flashback
  SOURCES functions.cc recover_tables.cc recovery_plan.cc row_rewind.cc table_history.cc
  FLOORS runtime storage txn sql/types sql/catalog sql/history sql/rows sql/define sql/migration
         sql/frame sql/system sql/audit sql/backup
  PACKAGES absl::status absl::statusor absl::strings)
