add_isochron_benchmark(
  simulated_cluster
  SOURCES simulated_cluster.cc
  LINK simulation_nodes nlohmann_json::nlohmann_json)
