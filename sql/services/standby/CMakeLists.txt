add_floor(
  sql/services/standby
  SOURCES lag_watch.cc promotion.cc source.cc standby_rows.cc start.cc registration.cc
          session_mode.cc standby_functions.cc apply/first_copy.cc apply/key_writer.cc
          apply/standby_job.cc
  PROTOS standby_record.proto
  FLOORS runtime storage txn sql/engine/types sql/engine/catalog sql/engine/jobs
         sql/engine/migration sql/engine/frame sql/engine/system sql/engine/session
         sql/services/audit sql/services/subscriptions sql/services/changes
  PACKAGES absl::status absl::statusor absl::strings)
