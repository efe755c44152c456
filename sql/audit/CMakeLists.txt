add_floor(
  sql/audit
  SOURCES audit_files.cc audit_record.cc audit_rows.cc audit_trail.cc audit_views.cc auditing.cc
  FLOORS runtime truetime storage txn sql/types sql/syntax sql/catalog sql/frame sql/system
         sql/session
  PACKAGES absl::status absl::statusor absl::strings absl::time nlohmann_json::nlohmann_json)
