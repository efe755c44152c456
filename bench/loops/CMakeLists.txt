add_isochron_benchmark(loop_load LIBRARY SOURCES loop_load.cc LINK server)
add_isochron_benchmark(loops_bench SOURCES loops_bench.cc LINK loop_load paxos_bench server)
