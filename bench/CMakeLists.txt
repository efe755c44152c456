# The command line and result table that all benchmarks share.
add_library(bench_report STATIC bench_main.cc report.cc)
target_link_libraries(
  bench_report
  PUBLIC isochron_compile
  PRIVATE isochron_warnings nlohmann_json::nlohmann_json CLI11::CLI11)
use_exceptions(bench_report)

add_subdirectory(paxos)
add_subdirectory(processes)
add_subdirectory(runtime)
add_subdirectory(loops)
add_subdirectory(scale)
add_subdirectory(shardmaster)
add_subdirectory(simulated)
add_subdirectory(storage)
add_subdirectory(throughput)
add_subdirectory(truetime)
add_subdirectory(txn)
