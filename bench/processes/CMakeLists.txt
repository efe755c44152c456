# Child processes, for benchmarks and for tests.
add_library(bench_processes STATIC child_process.cc chrony_pair.cc)
target_link_libraries(bench_processes PUBLIC isochron_compile absl::status absl::statusor
                                             absl::strings PRIVATE isochron_warnings)
