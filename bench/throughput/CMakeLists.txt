add_isochron_benchmark(
  simulated_cluster
  SOURCES simulated_cluster.cc
  LINK simulation_nodes nlohmann_json::nlohmann_json)
if(NOT ISOCHRON_SANITIZE)
  target_link_options(
    simulated_cluster PRIVATE -Wl,--push-state,--no-as-needed ${JEMALLOC} -Wl,--pop-state)
endif()
