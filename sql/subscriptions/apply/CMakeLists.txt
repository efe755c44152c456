add_floor(
  sql/subscriptions/apply
  SOURCES first_copy.cc follower.cc following.cc row_changes.cc subscription_job.cc
          table_applier.cc
  FLOORS runtime txn sql/types sql/catalog sql/jobs sql/exec sql/frame sql/subscriptions sql/session
  PACKAGES absl::status absl::statusor absl::strings)
