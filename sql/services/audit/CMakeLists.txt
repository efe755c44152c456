add_floor(
  sql/services/audit
  SOURCES audit_files.cc audit_record.cc audit_rows.cc audit_trail.cc audit_views.cc auditing.cc
  FLOORS runtime truetime storage txn sql/engine/types sql/engine/syntax sql/engine/catalog
         sql/engine/frame sql/engine/system sql/engine/session
  PACKAGES absl::status absl::statusor absl::strings absl::time nlohmann_json::nlohmann_json)
