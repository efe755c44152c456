find_path(LIBPQ_INCLUDE libpq-fe.h PATH_SUFFIXES postgresql REQUIRED)
find_library(LIBPQ pq REQUIRED)
find_library(LIBEDIT edit REQUIRED)
find_package(ZLIB REQUIRED)
find_library(LIBTOML tomlplusplus REQUIRED)
find_library(LIBXLSXWRITER xlsxwriter REQUIRED)

add_floor(
  cli EXCEPTIONS
  SOURCES  # The commands come first, so that the slow CLI11 code is in few unity files.
    commands/backup_commands.cc
    commands/bank_command.cc
    commands/changes_command.cc
    common/check_command.cc
    commands/commit_wait_command.cc
    commands/demo_command.cc
    commands/finalize_command.cc
    reference/generate_command.cc
    commands/import_command.cc
    commands/migrate_command.cc
    paper/paper_command.cc
    simulator/playground_command.cc
    commands/recover_command.cc
    commands/repair_command.cc
    commands/shards_command.cc
    simulator/sim_command.cc
    simulator/story_flags.cc
    commands/sql_command.cc
    commands/start_command.cc
    commands/tpcc_command.cc
    commands/truetime_command.cc
    simulator/shape_flags.cc
    connection_flags.cc
    common/command.cc
    common/parse.cc
    result_file.cc
    client/postgres_connection.cc
    client/sql_client.cc
    client/sql_target.cc
    clock/commit_wait_measure.cc
    clock/commit_wait_plot.cc
    clock/truetime_run.cc
    clock/truetime_view.cc
    clock/truetime_wait.cc
    demo/demo_control.cc
    demo/demo_folder.cc
    demo/node_processes.cc
    demo/supervisor.cc
    import/column_survey.cc
    import/delimited.cc
    import/import_column.cc
    import/import_plan.cc
    import/json_rows.cc
    import/notations.cc
    import/number_evidence.cc
    import/record_reader.cc
    import/run_import.cc
    import/stored_value.cc
    import/table_body.cc
    import/table_sample.cc
    import/text_file.cc
    import/totals.cc
    import/value_changes.cc
    shell/completion.cc
    shell/line_editor.cc
    shell/run_shell.cc
    shell/shell.cc
    shell/shell_cluster_commands.cc
    shell/shell_commands.cc
    shell/shell_output.cc
    shell/statement_splitter.cc
    shell/user_programs.cc
    terminal/chart.cc
    common/printable.cc
    terminal/result_table.cc
    terminal/shard_chart.cc
    common/terminal.cc
    terminal/timeline_chart.cc
    terminal/timeline_summary.cc
    client/server_progress.cc
    client/server_identity.cc
    reference/functions_page.cc
    reference/metrics_page.cc
    reference/settings_page.cc
    reference/views_page.cc
    config_file.cc
    client/cluster_pictures.cc
    shell/command_arguments.cc
    shell/describe.cc
    shell/print_options.cc
    shell/shell_session.cc
    shell/sql_help.cc
    shell/variables.cc
    terminal/keyboard.cc
    simulator/explore_flags.cc
    application/application_files.cc
    application/application_flags.cc
    application/application_report.cc
    application/boolean_invariants.cc
    application/logged_transactions.cc
    application/recorded_scripts.cc
    application/simulate_application.cc
    terminal/result_json.cc
    terminal/workbook.cc
    plot/plot.cc
    paper/client_load.cc
    paper/continent.cc
    paper/epsilon.cc
    paper/finding.cc
    paper/participants.cc
    paper/replicas.cc
    paper/report.cc
    paper/step.cc
    paper/testbed.cc
    paper/zone_loss.cc
    migrate/contents.cc
    migrate/database_move.cc
    migrate/moved_results.cc
    migrate/schema_copy.cc
    migrate/side.cc
    client/backup_list.cc
    commands/debug_command.cc
    debug/debug_views.cc
    debug/gather_debug.cc
    debug/tar_file.cc
    commands/standby_command.cc
    migrate/dump_dialect.cc
    migrate/source_check.cc
    migrate/write_guard.cc
    migrate/late_writes.cc
    migrate/differences.cc
    migrate/inventory.cc
  FLOORS runtime runtime/real runtime/simulated truetime sql/types sql/backup server
         workload/checker workload simulation simulation/explorer simulation/playground
  PACKAGES absl::strings absl::str_format absl::time CLI11::CLI11 nlohmann_json::nlohmann_json
           ${LIBPQ} ${LIBEDIT} ${LIBTOML} ${LIBXLSXWRITER} ZLIB::ZLIB)
target_include_directories(cli PRIVATE ${LIBPQ_INCLUDE})
if(TARGET cli_headers)
  target_include_directories(cli_headers INTERFACE ${LIBPQ_INCLUDE})
endif()

add_library(cli_main OBJECT main.cc)
target_link_libraries(cli_main PUBLIC cli PRIVATE isochron_warnings)
use_exceptions(cli_main)

# add_isochron_executable(<target> <source>): <source> defines the command `isochron bench`.
function(add_isochron_executable target source)
  add_executable(${target} ${source})
  target_link_libraries(${target} PRIVATE cli_main isochron_warnings)
  use_exceptions(${target})
  link_hot_floors_first(${target})
  set(exports ${CMAKE_CURRENT_FUNCTION_LIST_DIR}/exports.map)
  target_link_options(${target} PRIVATE -Wl,--version-script=${exports})
  set_property(TARGET ${target} APPEND PROPERTY LINK_DEPENDS ${exports})
  # Use jemalloc, because memory is often freed by another thread. glibc's malloc then fragments
  # across its arenas (twice the memory after a million proposals) and uses a quarter more CPU
  # time. Sanitizers have their own allocator.
  if(NOT ISOCHRON_SANITIZE)
    # --no-as-needed keeps jemalloc linked although no code refers to it by name.
    target_link_options(
      ${target} PRIVATE -Wl,--push-state,--no-as-needed ${JEMALLOC} -Wl,--pop-state)
  endif()
endfunction()

# cli/isochron leaves the benchmarks out, so that the first build is short. For `isochron bench` it
# starts bench/isochron, which has everything and goes into the packages.
add_isochron_executable(isochron commands/bench_launcher.cc)
add_isochron_executable(isochron_with_benchmarks commands/bench_command.cc)
target_link_libraries(isochron_with_benchmarks PRIVATE paxos_bench transactions_bench)
set_target_properties(
  isochron_with_benchmarks
  PROPERTIES OUTPUT_NAME isochron RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bench)
