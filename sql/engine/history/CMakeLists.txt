add_floor(
  sql/engine/history
  SOURCES history_keeper.cc holds.cc snapshot_name.cc
  PROTOS holds.proto
  FLOORS runtime truetime storage txn sql/engine/types sql/engine/catalog sql/engine/liveness
  PACKAGES absl::status absl::statusor absl::str_format absl::strings)
