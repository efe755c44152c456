add_floor(
  sql/standby
  SOURCES lag_watch.cc promotion.cc source.cc standby_rows.cc start.cc registration.cc
          session_mode.cc standby_functions.cc apply/first_copy.cc apply/key_writer.cc
          apply/standby_job.cc
  PROTOS standby_record.proto
  FLOORS runtime storage txn sql/types sql/catalog sql/jobs sql/migration sql/frame
         sql/system sql/session sql/audit sql/subscriptions sql/changes
  PACKAGES absl::status absl::statusor absl::strings)
