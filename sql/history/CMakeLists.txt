add_floor(
  sql/history
  SOURCES history_keeper.cc holds.cc snapshot_name.cc
  PROTOS holds.proto
  FLOORS runtime truetime storage txn sql/types sql/catalog sql/liveness
  PACKAGES absl::status absl::statusor absl::str_format absl::strings)
