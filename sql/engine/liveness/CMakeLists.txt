add_floor(
  sql/engine/liveness
  SOURCES liveness_rows.cc node_lease.cc node_liveness.cc
  FLOORS runtime truetime storage txn sql/engine/types sql/engine/catalog
  PACKAGES absl::status absl::statusor absl::strings)
