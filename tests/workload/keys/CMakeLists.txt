add_isochron_test(
  workload_keys_test
  SOURCES answer_log_test.cc linearizability_test.cc transaction_journal_test.cc
  LINK workload_keys
  LABELS workload)
