add_isochron_test(
  workload_test
  SOURCES linearizability_test.cc script/expression_test.cc sql_bank_test.cc
          transaction_journal_test.cc answer_log_test.cc
  LINK workload)

add_subdirectory(checker)
