add_floor(
  sql/services/backup
  SOURCES archive.cc backup_job.cc backup_service.cc catalog_history.cc chain.cc restored_results.cc
          dispatcher.cc file_format.cc new_ids.cc pieces.cc renumbering.cc restore_job.cc
          restore_plan.cc row_translator.cc selection.cc system_rows.cc worker.cc rebuild.cc
          stale_tables.cc rights/acls.cc rights/entrances.cc rights/merging.cc rights/narrowing.cc
          rights/policies.cc rights/roles.cc rights/timeline.cc expiry.cc inspection.cc
          known_place.cc left_out.cc reach.cc beginning.cc
          span_reads.cc rereading.cc recount.cc oid_dependents.cc rerouting.cc shared_sequences.cc
          backup_builtins.cc
  PROTOS backup.proto
  FLOORS runtime truetime storage paxos txn sql/engine/types sql/engine/syntax sql/engine/catalog
         sql/engine/history sql/engine/jobs sql/engine/rows sql/engine/expression sql/engine/plan
         sql/engine/define sql/engine/migration sql/services/check sql/engine/frame
         sql/engine/session sql/engine/coordination sql/engine/print sql/services/audit
  PACKAGES absl::btree absl::status absl::statusor absl::strings absl::time OpenSSL::Crypto xxhash
           zstd)
