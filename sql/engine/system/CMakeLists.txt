add_floor(
  sql/engine/system
  SOURCES
    activity_views.cc
    advisory_locks.cc
    backends.cc
    bulk_job.cc
    column_statistics.cc
    extension_views.cc
    history_holds.cc
    job_control.cc
    large_objects.cc
    schema_job.cc
    sequences.cc
    session_facts.cc
    session_views.cc
    sizes.cc
    statistics_functions.cc
    trigger_functions.cc
    usage_views.cc
    vector_views.cc
  FLOORS runtime txn sql/engine/types sql/engine/syntax sql/engine/catalog sql/engine/rows
         sql/engine/expression sql/engine/plan sql/engine/exec sql/engine/roles sql/engine/views
         sql/engine/coordination sql/engine/frame sql/engine/commands sql/engine/migration
  PACKAGES absl::span absl::status absl::statusor absl::strings OpenSSL::Crypto)
