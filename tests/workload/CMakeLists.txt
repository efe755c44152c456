add_isochron_test(
  workload_test
  SOURCES keys/linearizability_test.cc sql/script/expression_test.cc sql/sql_bank_test.cc
          keys/transaction_journal_test.cc keys/answer_log_test.cc
  LINK workload)

add_subdirectory(checker)
