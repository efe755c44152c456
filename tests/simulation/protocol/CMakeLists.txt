add_isochron_test(
  simulation_protocol_test
  SOURCES campaign_test.cc clock_exchange_test.cc group_truth_test.cc master_changer_test.cc
          replica_contents_test.cc sent_messages_test.cc simulated_source_test.cc steering_test.cc
  LINK simulation_protocol
  LABELS simulation
  TIMEOUT 1800)
