add_floor(
  txn
  SOURCES calls/call_parts.cc calls/group_caller.cc calls/read_rows.cc calls/shard_map.cc
          calls/program_page.cc calls/row_program.cc
          gateway/gateway.cc gateway/gateway_core.cc gateway/lock_ledger.cc
          gateway/snapshots/nearest.cc gateway/snapshots/newest_nearby.cc
          gateway/snapshots/page_spreader.cc shard/outcome_records.cc gateway/writes/page_maker.cc
          gateway/read_write/read_write.cc gateway/read_write/read_write_commit.cc
          gateway/snapshots/replica_caller.cc gateway/session_errors.cc
          gateway/snapshots/snapshot_reads.cc gateway/writes/sorted_rows.cc gateway/timeline.cc
          gateway/writes/write_buffer.cc kernel/key_times.cc kernel/load_meter.cc
          kernel/lock_conflict.cc kernel/lock_segments.cc kernel/lock_table.cc kernel/lock_words.cc
          kernel/lock_table_views.cc kernel/outcomes.cc kernel/prepared_table.cc kernel/stamp.cc
          kernel/row_cache.cc shard/shard_machine_cache.cc kernel/cache_tree.cc
          leader/participant_at_once.cc gateway/read_write/read_write_lookup.cc
          kernel/transaction_id.cc leader/coordinator.cc leader/coordinator_commit.cc
          leader/leader_locks.cc leader/merge_protocol.cc leader/outcome_log.cc
          leader/outcome_sender.cc leader/participant.cc leader/participant_keys.cc
          leader/participant_prepare.cc leader/replica_reads.cc leader/reshaping.cc leader/shard.cc
          leader/shard_server.cc shard/commands.cc shard/errors.cc shard/refusal.cc
          shard/shard_machine.cc shard/shard_read.cc shard/shard_records.cc shard/shard_state.cc
          shard/shard_state_merge.cc shard/shard_state_split.cc shard/wire.cc calls/leader_watch.cc
          calls/packed_rows.cc calls/value_shelf.cc gateway/writes/part_cutter.cc
          gateway/range_cover.cc leader/commit_calls.cc gateway/writes/part_sender.cc
          leader/read_requests.cc gateway/transaction.cc gateway/read_write/read_write_extend.cc
          leader/local_reads.cc gateway/read_write/read_write_locks.cc
          gateway/read_write/read_write_stage.cc gateway/writes/write_reader.cc
          gateway/writes/write_run.cc gateway/writes/write_spiller.cc leader/participant_reclaim.cc
          leader/stager.cc shard/part.cc shard/shard_state_stage.cc shard/staging_area.cc
          gateway/read_write/read_write_reads.cc shard/vacant_state.cc leader/deadlock_detector.cc
          leader/proposed_commits.cc gateway/shortcuts/contended_keys.cc leader/locked_read.cc
          gateway/attempts.cc gateway/read_write/enclosure.cc kernel/range_set.cc kernel/read_set.cc
          shard/journal_reader.cc shard/key_journal.cc gateway/snapshots/range_reader.cc
          shard/coarse_keys.cc gateway/shortcuts/calm_tables.cc
          gateway/read_write/read_write_defer.cc
  PROTOS txn.proto service.proto journal.proto
  FLOORS runtime truetime storage paxos
  PACKAGES absl::cord absl::flat_hash_map absl::inlined_vector absl::status absl::statusor
           absl::strings absl::str_format)
