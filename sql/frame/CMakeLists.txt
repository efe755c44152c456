add_floor(
  sql/frame
  SOURCES
    bound_statement.cc
    calls/relation_sizes.cc
    calls/waiting_calls.cc
    loop_access.cc
    query_run.cc
    results/held_results.cc
    results/traced_results.cc
    settings/exact_time.cc
    settings/search_path.cc
    settings/setting_table.cc
    settings/settings.cc
    settings/stored_defaults.cc
    shared/cluster_sessions.cc
    shared/counted_tables.cc
    shared/error_names.cc
    shared/learned_locks.cc
    shared/long_texts.cc
    shared/loop_shared.cc
    shared/node_shared.cc
    shared/statement_cache.cc
    shared/temporary_schemas.cc
    transaction/block_log.cc
    transaction/channels.cc
    transaction/large_object.cc
    transaction/large_object_calls.cc
    transaction/lock_learner.cc
    transaction/replayer.cc
    transaction/sql_transaction.cc
    transaction/step_inputs.cc
    transaction/transaction_block.cc
  FLOORS runtime truetime storage txn sql/types sql/syntax sql/catalog sql/rows sql/expression
         sql/plan sql/exec sql/define sql/migration sql/roles sql/views sql/coordination
  PACKAGES absl::span absl::status absl::statusor absl::strings OpenSSL::Crypto)
