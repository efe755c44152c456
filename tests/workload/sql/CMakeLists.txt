add_isochron_test(
  workload_sql_test
  SOURCES script/expression_test.cc sql_bank_test.cc
  LINK workload_sql
  LABELS workload)
