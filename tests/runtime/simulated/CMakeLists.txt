add_isochron_test(
  runtime_simulated_test
  SOURCES clocks_test.cc determinism_test.cc disk_test.cc mixed_workload.cc network_test.cc
          outside_test.cc processor_test.cc universe_test.cc
  LINK runtime_simulated
  LONG "Chunks/.*/[1-9]$")

add_isochron_test(
  relay_test
  SOURCES relay_test.cc
  LINK runtime_simulated)
