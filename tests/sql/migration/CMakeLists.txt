add_isochron_test(
  sql_migration_test
  SOURCES
    ../../txn/transaction_cluster.cc
    catalog_cluster.cc
    ../session/sql_cluster.cc
    schema_changes_test.cc
    schema_cluster.cc
    online_builds_test.cc
    schema_lease_test.cc
    temporary_schemas_test.cc
    interrupted_changes_test.cc
    key_libraries_test.cc
    entry_sorter_test.cc
  LINK sql_assembly runtime_simulated)
