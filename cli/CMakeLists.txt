find_path(LIBPQ_INCLUDE libpq-fe.h PATH_SUFFIXES postgresql REQUIRED)
find_library(LIBPQ pq REQUIRED)
find_library(LIBEDIT edit REQUIRED)

add_floor(
  cli EXCEPTIONS
  SOURCES  # The commands first: CLI11 takes long to compile, so what uses it is together.
    bank_command.cc
    check_command.cc
    commit_wait_command.cc
    demo_command.cc
    shards_command.cc
    sim_command.cc
    sql_command.cc
    start_command.cc
    truetime_command.cc
    recover_command.cc
    chart.cc
    command.cc
    commit_wait_measure.cc
    commit_wait_plot.cc
    line_editor.cc
    node_processes.cc
    parse.cc
    postgres_connection.cc
    printable.cc
    result_table.cc
    run_shell.cc
    shard_chart.cc
    shell.cc
    shell_commands.cc
    sql_client.cc
    statement_splitter.cc
    terminal.cc
    timeline_chart.cc
    truetime_run.cc
    truetime_view.cc
    truetime_wait.cc
    repair_command.cc
  FLOORS runtime runtime/real runtime/simulated truetime sql/types server workload/checker workload simulation
  PACKAGES absl::strings absl::str_format absl::time CLI11::CLI11 nlohmann_json::nlohmann_json
           ${LIBPQ} ${LIBEDIT})
target_include_directories(cli PRIVATE ${LIBPQ_INCLUDE})

# What `isochron bench` measures stands in bench, which knows this floor and not the other way round.
add_executable(isochron main.cc bench_command.cc)
target_link_libraries(isochron PRIVATE cli paxos_bench transactions_bench isochron_warnings)
use_exceptions(isochron)

# Memory goes from one thread to another all the time here: glibc's malloc spreads over its arenas and never comes back
# (twice the memory after a million proposals), and takes a quarter more of the processor. Sanitizers bring their own.
if(NOT ISOCHRON_SANITIZE)
  find_library(JEMALLOC jemalloc REQUIRED)
  # --no-as-needed: nothing names it, it stands in for malloc.
  target_link_options(isochron PRIVATE -Wl,--push-state,--no-as-needed ${JEMALLOC} -Wl,--pop-state)
endif()
