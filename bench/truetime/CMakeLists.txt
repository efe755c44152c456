add_isochron_benchmark(
  truetime_bench
  SOURCES truetime_bench.cc
  LINK bench_processes truetime runtime_real)
