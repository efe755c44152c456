add_floor(
  sql/services/subscriptions
  SOURCES connection_string.cc offered_tables.cc publisher.cc publisher_login.cc statements.cc
          stream_reader.cc subscription_rows.cc subscription_views.cc registration.cc
          apply/apply_loops.cc apply/batch_receiver.cc apply/footprint.cc
          apply/first_copy.cc apply/follower.cc apply/following.cc apply/held_changes.cc
          apply/row_changes.cc apply/subscription_job.cc apply/table_applier.cc
  PROTOS subscription.proto
  FLOORS runtime storage txn sql/engine/types sql/engine/syntax sql/engine/catalog sql/engine/jobs
         sql/engine/roles sql/engine/frame sql/engine/exec sql/engine/system sql/engine/session
  PACKAGES absl::status absl::statusor absl::strings OpenSSL::Crypto)
