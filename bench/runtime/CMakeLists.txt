add_isochron_benchmark(runtime_bench SOURCES raw_grpc.cc runtime_bench.cc LINK runtime_real)
