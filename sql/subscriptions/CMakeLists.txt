add_floor(
  sql/subscriptions
  SOURCES connection_string.cc offered_tables.cc publisher.cc publisher_login.cc statements.cc
          stream_reader.cc subscription_rows.cc
  PROTOS subscription.proto
  FLOORS runtime storage txn sql/types sql/syntax sql/catalog sql/jobs sql/roles sql/frame
  PACKAGES absl::status absl::statusor absl::strings OpenSSL::Crypto)
