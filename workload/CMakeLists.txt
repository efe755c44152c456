add_subdirectory(checker)

add_floor(
  workload
  SOURCES
    appends.cc
    bank.cc
    external_chains.cc
    linearizability.cc
    phantoms.cc
    recorded.cc
    register_history.cc
    registers.cc
    row_values.cc
    sql_appends.cc
    sql_audit.cc
    sql_rights.cc
    sql_bank.cc
    sql_constraints.cc
    sql_isolation.cc
    sql_meddler.cc
    sql_schema.cc
    sql_trouble.cc
    transaction_journal.cc
    transaction_workload.cc
    write_skew.cc
    holders.cc
    references.cc
    rewrites.cc
    sql_migrations.cc
    ranges.cc
    sql_editions.cc
    sql_coordination.cc
  FLOORS runtime storage txn sql/types workload/checker
  PACKAGES absl::flat_hash_set absl::status absl::statusor absl::strings)
