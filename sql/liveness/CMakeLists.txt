add_floor(
  sql/liveness
  SOURCES liveness_rows.cc node_lease.cc node_liveness.cc
  FLOORS runtime truetime storage txn sql/types sql/catalog
  PACKAGES absl::status absl::statusor absl::strings)
