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
    commands/commit_wait_command.cc
    commands/demo_command.cc
    commands/finalize_command.cc
    commands/import_command.cc
    commands/migrate_command.cc
    commands/recover_command.cc
    commands/repair_command.cc
    commands/shards_command.cc
    commands/sql_command.cc
    commands/start_command.cc
    commands/tpcc_command.cc
    commands/truetime_command.cc
    connection_flags.cc
    login_flags.cc
    result_file.cc
    client/postgres_connection.cc
    client/sql_client.cc
    client/sql_target.cc
    clock/cluster_time_view.cc
    clock/commit_wait_measure.cc
    clock/commit_wait_plot.cc
    clock/time_flags.cc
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
    terminal/result_table.cc
    terminal/shard_chart.cc
    terminal/timeline_chart.cc
    terminal/timeline_summary.cc
    client/server_progress.cc
    client/server_identity.cc
    config_file.cc
    client/cluster_pictures.cc
    shell/command_arguments.cc
    shell/describe.cc
    shell/print_options.cc
    shell/shell_session.cc
    shell/sql_help.cc
    shell/variables.cc
    terminal/keyboard.cc
    terminal/result_json.cc
    terminal/workbook.cc
    plot/plot.cc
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
    commands/launcher.cc
    migrate/dump_dialect.cc
    migrate/source_check.cc
    migrate/write_guard.cc
    migrate/late_writes.cc
    migrate/differences.cc
    migrate/inventory.cc
    migrate/failing_change.cc
    migrate/follower_watch.cc
    migrate/late_definitions.cc
    migrate/source_defaults.cc
    migrate/source_rights.cc
    migrate/text_order.cc
    migrate/way_back.cc
  FLOORS runtime runtime/real truetime sql/engine/types sql/services/backup server workload/checker
         workload/sql cli/common
  PACKAGES absl::strings absl::str_format absl::time CLI11::CLI11 nlohmann_json::nlohmann_json
           ${LIBPQ} ${LIBEDIT} ${LIBTOML} ${LIBXLSXWRITER} ZLIB::ZLIB)
target_include_directories(cli PRIVATE ${LIBPQ_INCLUDE})
if(TARGET cli_headers)
  target_include_directories(cli_headers INTERFACE ${LIBPQ_INCLUDE})
endif()

add_subdirectory(application)
add_subdirectory(paper)
add_subdirectory(scale)
add_subdirectory(reference)

add_library(cli_main OBJECT main.cc)
target_link_libraries(cli_main PUBLIC cli PRIVATE isochron_warnings)
use_exceptions(cli_main)

# Three programs have the same commands. For a command whose code it lacks, a program starts a
# larger one (commands/launcher.h). So the demo's shell opens before the simulator is built.

# Ninja gives the name `isochron` to the first program with that file name, so this one is first.
set(with_simulator cli_main cli_application cli_paper cli_scale cli_reference)
add_isochron_executable(isochron simulation commands/bench_launcher.cc)
target_link_libraries(isochron PRIVATE ${with_simulator})
link_hot_floors_first(isochron)

add_isochron_executable(isochron_without_simulator cli commands/bench_launcher.cc
                        commands/simulator_launchers.cc)
target_link_libraries(isochron_without_simulator PRIVATE cli_main)
link_hot_floors_first(isochron_without_simulator)

# This one goes into the packages.
add_isochron_executable(isochron_with_benchmarks bench commands/bench_command.cc)
target_link_libraries(isochron_with_benchmarks PRIVATE ${with_simulator} paxos_bench
                                                       transactions_bench)
link_hot_floors_first(isochron_with_benchmarks)

# The target `isochron` builds the first two. A new cli/isochron removes the simulator's program,
# which is linked after it. So it never starts a simulator with older code than its own.
add_custom_command(TARGET isochron_without_simulator PRE_LINK
                   COMMAND ${CMAKE_COMMAND} -E rm -f ${CMAKE_BINARY_DIR}/simulation/isochron)
set_property(TARGET isochron APPEND PROPERTY LINK_DEPENDS ${CMAKE_CURRENT_BINARY_DIR}/isochron)
