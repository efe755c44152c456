add_floor(
  sql/engine/coordination
  SOURCES advisory_locks.cc advisory_queue.cc advisory_waiters.cc held_locks.cc
          sequence_counter.cc sequences.cc notification_log.cc notification_store.cc id_ledger.cc
  PROTOS sequences.proto advisory.proto
  FLOORS runtime truetime storage txn sql/engine/types sql/engine/catalog sql/engine/liveness
  PACKAGES absl::status absl::statusor absl::strings)
