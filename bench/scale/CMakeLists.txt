add_isochron_benchmark(large_cluster LIBRARY SOURCES large_cluster.cc
                       LINK server simulation_protocol)
add_isochron_benchmark(scale_bench SOURCES scale_bench.cc
                       LINK large_cluster server simulation_protocol)
