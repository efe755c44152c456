add_floor(
  sql/frame
  SOURCES
    bound_statement.cc
    builtin_calls.cc
    diagnosis.cc
    loop_access.cc
    forward_coding.cc
    forwarding.cc
    frame.cc
    identity.cc
    query_run.cc
    replayer.cc
    routine_call.cc
    run_statement.cc
    session_sequences.cc
    session_state.cc
    transact.cc
    trigger_calls.cc
    results/held_results.cc
    results/traced_results.cc
    settings/exact_time.cc
    settings/history_settings.cc
    settings/search_path.cc
    settings/setting_table.cc
    settings/settings.cc
    settings/stored_defaults.cc
    shared/cluster_sessions.cc
    shared/counted_tables.cc
    shared/error_names.cc
    shared/forwarder.cc
    shared/learned_locks.cc
    shared/long_texts.cc
    shared/loop_shared.cc
    shared/node_shared.cc
    shared/statement_cache.cc
    shared/statement_counts.cc
    shared/statistics_keeper.cc
    shared/stored_statistics.cc
    shared/table_sampler.cc
    shared/temporary_schemas.cc
    transaction/block_log.cc
    transaction/channels.cc
    transaction/kept_timeline.cc
    transaction/large_object.cc
    transaction/large_object_calls.cc
    transaction/lock_learner.cc
    transaction/pending_stamps.cc
    transaction/read_time.cc
    transaction/route.cc
    transaction/sql_transaction.cc
    transaction/step_inputs.cc
    transaction/transaction_block.cc
  PROTOS forward.proto
  FLOORS runtime truetime storage txn sql/types sql/syntax sql/catalog sql/rows sql/expression
         sql/plan sql/exec sql/define sql/migration sql/roles sql/views sql/coordination
         sql/history sql/jobs
  PACKAGES absl::span absl::status absl::statusor absl::strings OpenSSL::Crypto)
