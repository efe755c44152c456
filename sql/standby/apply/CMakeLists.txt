add_floor(
  sql/standby/apply
  SOURCES first_copy.cc key_writer.cc standby_job.cc
  FLOORS runtime storage txn sql/types sql/catalog sql/jobs sql/migration sql/frame
         sql/subscriptions sql/changes sql/standby sql/session sql/subscriptions/apply
  PACKAGES absl::status absl::statusor absl::strings)
