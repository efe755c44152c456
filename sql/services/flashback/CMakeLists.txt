add_floor(
  sql/services/flashback
  SOURCES functions.cc recover_tables.cc recovery_plan.cc row_rewind.cc table_history.cc
  FLOORS runtime storage txn sql/engine/types sql/engine/catalog sql/engine/history sql/engine/rows
         sql/engine/define sql/engine/migration sql/engine/frame sql/engine/system
         sql/services/audit sql/services/backup
  PACKAGES absl::status absl::statusor absl::strings)
