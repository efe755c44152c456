add_floor(
  sql/session
  SOURCES copy_reader.cc copy_writer.cc counted_tables.cc database.cc exact_time.cc held_results.cc
          query_run.cc session_copy.cc session_cursor.cc session_explain.cc session_portal.cc
          session_query.cc session_roles.cc session_schema.cc session_statement.cc session_text.cc
          session_views.cc setting_table.cc settings.cc sql_transaction.cc statement_cache.cc
          transaction_block.cc copy_options.cc portal.cc search_path.cc session_fetch.cc
          session_tables.cc table_lock.cc
          relation_sizes.cc stored_defaults.cc waiting_calls.cc
          long_texts.cc loop_access.cc node_shared.cc
          session_do.cc session_isolation.cc
          session_temporary.cc temporary_schemas.cc
          channels.cc large_object.cc large_object_calls.cc cluster_sessions.cc session_scroll.cc
          error_names.cc
          block_log.cc learned_locks.cc lock_learner.cc portal_reader.cc replayer.cc step_inputs.cc
          traced_results.cc
  FLOORS runtime truetime storage txn sql/types sql/syntax sql/catalog sql/rows sql/expression
         sql/plan sql/exec sql/define sql/migration sql/roles sql/views sql/coordination
  PACKAGES absl::span absl::status absl::statusor absl::strings OpenSSL::Crypto)
