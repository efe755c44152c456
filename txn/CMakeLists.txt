add_floor(
  txn
  SOURCES calls/call_parts.cc calls/group_caller.cc calls/leader_watch.cc calls/packed_rows.cc
          calls/program_page.cc calls/read_rows.cc calls/row_program.cc calls/shard_map.cc
          calls/value_shelf.cc gateway/attempts.cc gateway/gateway.cc gateway/gateway_core.cc
          gateway/lock_ledger.cc gateway/range_cover.cc gateway/read_write/attempt_state.cc
          gateway/read_write/committer.cc gateway/read_write/enclosure.cc
          gateway/read_write/lock_keeper.cc gateway/read_write/locker.cc
          gateway/read_write/locking_reads.cc gateway/read_write/read_write.cc
          gateway/read_write/staging.cc gateway/read_write/timekeeper.cc
          gateway/read_write/wait_policy.cc gateway/send_window.cc gateway/session_errors.cc
          gateway/shortcuts.cc
          gateway/shortcuts/calm_tables.cc gateway/shortcuts/contended_keys.cc
          gateway/shortcuts/deferred_locks.cc gateway/shortcuts/fast_transaction.cc
          gateway/shortcuts/follow_commits.cc gateway/shortcuts/foreseen_locks.cc
          gateway/shortcuts/gate.cc gateway/shortcuts/kept_rows.cc
          gateway/shortcuts/parallel_scans.cc gateway/shortcuts/promised_reads.cc
          gateway/shortcuts/read_ahead.cc gateway/shortcuts/read_checker.cc
          gateway/snapshots/nearest.cc gateway/snapshots/newest_nearby.cc
          gateway/snapshots/page_spreader.cc gateway/snapshots/promised_rows.cc
          gateway/snapshots/range_reader.cc
          gateway/snapshots/replica_caller.cc gateway/snapshots/snapshot_reads.cc
          gateway/timeline.cc gateway/transaction.cc gateway/writes/page_maker.cc
          gateway/writes/part_cutter.cc gateway/writes/part_sender.cc
          gateway/writes/pending_writes.cc gateway/writes/sorted_rows.cc
          gateway/writes/write_buffer.cc gateway/writes/write_reader.cc gateway/writes/write_run.cc
          gateway/writes/write_spiller.cc gateway/yielding_transaction.cc kernel/cache_tree.cc
          kernel/key_times.cc kernel/load_meter.cc kernel/lock_conflict.cc kernel/lock_segments.cc
          kernel/lock_table.cc kernel/lock_table_views.cc kernel/lock_words.cc kernel/outcomes.cc
          kernel/prepared_table.cc kernel/range_set.cc kernel/read_set.cc kernel/row_cache.cc
          kernel/stamp.cc kernel/transaction_id.cc leader/commit_calls.cc leader/coordinator.cc
          leader/coordinator_commit.cc leader/deadlock_detector.cc leader/leader_locks.cc
          leader/local_reads.cc leader/locked_read.cc leader/memory_checks.cc
          leader/merge_protocol.cc leader/outcome_log.cc
          leader/outcome_sender.cc leader/participant.cc leader/participant_at_once.cc
          leader/participant_keys.cc leader/participant_prepare.cc leader/participant_reclaim.cc
          leader/proposed_commits.cc leader/range_deletion.cc leader/read_requests.cc
          leader/replica_reads.cc
          leader/reshaping.cc leader/shard.cc leader/shard_server.cc leader/stager.cc
          shard/coarse_keys.cc shard/commands.cc shard/errors.cc shard/journal_reader.cc
          shard/key_journal.cc shard/outcome_records.cc shard/part.cc shard/refusal.cc
          shard/shard_machine.cc shard/shard_machine_cache.cc shard/shard_read.cc
          shard/shard_records.cc shard/shard_state.cc shard/shard_state_merge.cc
          shard/shard_state_split.cc shard/shard_state_stage.cc shard/staging_area.cc
          shard/vacant_state.cc shard/wire.cc
  PROTOS txn.proto service.proto journal.proto
  FLOORS runtime truetime storage paxos
  PACKAGES absl::cord absl::flat_hash_map absl::inlined_vector absl::status absl::statusor
           absl::strings absl::str_format)
