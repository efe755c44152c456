add_floor(
  sql/system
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
    replication.cc
    schema_job.cc
    sequences.cc
    session_builtins.cc
    session_facts.cc
    session_views.cc
    sizes.cc
    statistics_functions.cc
    trigger_functions.cc
    check_functions.cc
    audit_views.cc
    subscription_views.cc
    standby_functions.cc
    usage_views.cc
  FLOORS runtime txn sql/types sql/syntax sql/catalog sql/rows sql/expression sql/plan sql/exec
         sql/check sql/roles sql/views sql/coordination sql/frame sql/commands sql/changes
         sql/subscriptions sql/standby
         sql/migration
  PACKAGES absl::span absl::status absl::statusor absl::strings OpenSSL::Crypto)
