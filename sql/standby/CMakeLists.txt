add_floor(
  sql/standby
  SOURCES lag_watch.cc promotion.cc source.cc standby_rows.cc start.cc
  PROTOS standby_record.proto
  FLOORS runtime storage txn sql/types sql/catalog sql/jobs sql/migration sql/frame
         sql/subscriptions sql/changes
  PACKAGES absl::status absl::statusor absl::strings)
