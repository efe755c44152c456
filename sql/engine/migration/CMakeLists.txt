add_floor(
  sql/engine/migration
  SOURCES build.cc build_keys.cc claims.cc commits.cc foreign_key_job.cc migration.cc
          online_builds.cc removal_worker.cc row_job.cc schema_service.cc table_job.cc
          centroids.cc
          transaction_catalog.cc transaction_catalog_reader.cc
          sorted_entries.cc expiry_schedules.cc
          library_watch.cc stored_keys.cc peer_job.cc new_row_notes.cc entry_sorter.cc
          entry_list.cc table_shares.cc
  FLOORS runtime truetime storage txn sql/engine/types sql/engine/syntax sql/engine/catalog
         sql/engine/rows sql/engine/expression sql/engine/plan sql/engine/exec sql/engine/define
         sql/engine/liveness sql/engine/jobs
  PACKAGES absl::cleanup absl::inlined_vector absl::status absl::statusor absl::strings)
