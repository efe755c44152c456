add_floor(
  cli/application EXCEPTIONS
  SOURCES application_files.cc application_flags.cc application_report.cc boolean_invariants.cc
          logged_transactions.cc node_simulator.cc recorded_scripts.cc simulate_application.cc
  FLOORS sql/engine/syntax workload/sql simulation/nodes cli/simulator cli)
