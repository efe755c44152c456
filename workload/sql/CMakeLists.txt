add_floor(
  workload/sql
  SOURCES own_tables.cc sql_connection.cc sql_isolation.cc sql_trouble.cc
          transactions/sql_addresses.cc transactions/sql_appends.cc transactions/sql_bank.cc
          transactions/sql_constraints.cc transactions/sql_coordination.cc
          transactions/sql_lock_relay.cc transactions/sql_moves.cc
          administration/sql_audit.cc administration/sql_editions.cc administration/sql_meddler.cc
          administration/sql_migrations.cc administration/sql_rights.cc administration/sql_schema.cc
          script/expression.cc script/functions.cc script/script.cc script/value.cc
          tpcc/conditions.cc tpcc/draws.cc tpcc/mix.cc tpcc/population.cc tpcc/terminal.cc
  FLOORS runtime sql/engine/types workload/checker
  PACKAGES absl::status absl::statusor absl::strings absl::str_format)
