file(GLOB logic CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/../logic/*.slt)
list(TRANSFORM logic REPLACE ".*/([a-z0-9_]+)\\.slt" "\\1")
list(JOIN logic " " logic)

add_isochron_test(
  sql_session_test
  SOURCES
    ../../txn/transaction_cluster.cc
    ../exec/work_meter.cc
    admission_test.cc
    builtins_test.cc
    catalog_session.cc
    change_cost_test.cc
    commands_test.cc
    copy_format_test.cc
    counted_tables_test.cc
    definitions_test.cc
    exclusion_test.cc
    follower_clients_test.cc
    hot_rows_test.cc
    isolation_test.cc
    kept_cursors_test.cc
    logic_story.cc
    logic_test.cc
    long_statements_test.cc
    portal_test.cc
    printed_views_test.cc
    replay_test.cc
    retry_test.cc
    rights_test.cc
    roles_and_comments_test.cc
    settings_test.cc
    sql_cluster.cc
    statement_cache_test.cc
    statistics_test.cc
    templates_test.cc
    plan_values_test.cc
    validity_test.cc
    vector_search_test.cc
    stored_defaults_test.cc
    system_catalog_test.cc
    failure_hint_test.cc
    schema_race_test.cc
    partitions_test.cc
    table_lock_test.cc
    linear_work_test.cc
    lock_waits_test.cc
    check_job_test.cc
    internal_error_test.cc
    coordination_test.cc
    rewrites_test.cc
    file_scans_test.cc
    replay_inputs_test.cc
    past_rights_test.cc
    audit_trail_test.cc
    liveness_test.cc
    replay_recovery_test.cc
    replay_locks_test.cc
    across_partitions_test.cc
    stream_events_test.cc
    stored_bytes_test.cc
    transaction_ids_test.cc
    standby_mark_test.cc
  LINK sql_session runtime_simulated workload)
target_compile_definitions(
  sql_session_test
  PRIVATE "ISOCHRON_LOGIC=\"${logic}\""
          "ISOCHRON_LOGIC_FOLDER=\"${CMAKE_CURRENT_SOURCE_DIR}/../logic\"")
