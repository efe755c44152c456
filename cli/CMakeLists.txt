find_path(LIBPQ_INCLUDE libpq-fe.h PATH_SUFFIXES postgresql REQUIRED)
find_library(LIBPQ pq REQUIRED)
find_library(LIBEDIT edit REQUIRED)

add_floor(
  cli EXCEPTIONS
  SOURCES  # The commands come first, so that the slow CLI11 code is in few unity files.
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
    import_command.cc
    generate_command.cc
    run_import.cc
    completion.cc
    shell_output.cc
    user_programs.cc
    import/column_survey.cc
    import/delimited.cc
    import/import_plan.cc
    import/json_rows.cc
    import/notations.cc
    import/record_reader.cc
    import/text_file.cc
    supervisor.cc
    demo_control.cc
  FLOORS runtime runtime/real runtime/simulated truetime sql/types server workload/checker workload
         simulation
  PACKAGES absl::strings absl::str_format absl::time CLI11::CLI11 nlohmann_json::nlohmann_json
           ${LIBPQ} ${LIBEDIT})
target_include_directories(cli PRIVATE ${LIBPQ_INCLUDE})

# bench/ depends on the cli library, so the `isochron bench` command is linked here instead.
add_executable(isochron main.cc bench_command.cc)
target_link_libraries(isochron PRIVATE cli paxos_bench transactions_bench isochron_warnings)
use_exceptions(isochron)

# Use jemalloc, because memory is often freed by another thread. glibc's malloc then fragments
# across its arenas (twice the memory after a million proposals) and uses a quarter more CPU time.
# Sanitizers have their own allocator.
if(NOT ISOCHRON_SANITIZE)
  find_library(JEMALLOC jemalloc REQUIRED)
  # --no-as-needed keeps jemalloc linked although no code refers to it by name.
  target_link_options(isochron PRIVATE -Wl,--push-state,--no-as-needed ${JEMALLOC} -Wl,--pop-state)
endif()
