add_floor(
  server
  SOURCES cluster_views.cc front.cc local_cluster.cc node.cc node_builtins.cc
          node_sizes.cc node_time.cc node_views.cc real_node.cc regions.cc crossings.cc
          forward_service.cc region_view.cc store_options.cc
          row_counts.cc shard_views.cc transaction_rows.cc admission.cc certificate_watch.cc
          repair.cc shard_repair.cc slow_statements.cc experiments/faults.cc
          experiments/network_switch.cc experiments/supervisor.cc console/guard.cc
          console/console.cc console/console_access.cc console/logins.cc console/sql_box.cc
          session_loops.cc probation.cc closed_front.cc
          console/history_json.cc monitor/figures.cc monitor/heat.cc monitor/history.cc
          monitor/monitor.cc monitor/monitor_builtins.cc monitor/session_calls.cc
          monitor/statement_views.cc sharding/local_tables.cc sharding/placement_builtins.cc
          readiness.cc
          debug/node_reports.cc debug/redaction.cc disk_space.cc disk_wait.cc
          cluster_time.cc feature_list.cc node_logins.cc
          sharding/recovered_tables.cc sharding/shard_functions.cc sharding/shards_of_tables.cc
          sharding/table_wishes.cc
  PROTOS debug/debug.proto experiments/faults.proto monitor/monitor.proto regions.proto
  FLOORS runtime runtime/real truetime storage paxos txn sql/engine/types sql/engine/catalog
         sql/engine/rows sql/engine/exec sql/engine/define sql/engine/migration sql/engine/system
         sql/engine/session sql/engine/wire cluster shardmaster server/http sql/services/backup
         sql/services/flashback sql/services/subscriptions sql/assembly
  PACKAGES absl::status absl::statusor absl::strings nlohmann_json::nlohmann_json)

set(page ${CMAKE_CURRENT_SOURCE_DIR}/console/page)
set(embed ${CMAKE_SOURCE_DIR}/cmake/Embed.cmake)
file(GLOB page_files CONFIGURE_DEPENDS ${page}/*)
add_custom_command(
  OUTPUT page_files.cc
  COMMAND ${CMAKE_COMMAND} -DFOLDER=${page} -DOUTPUT=page_files.cc
          -DHEADER=server/console/page_files.h -DNAMESPACE=server -P ${embed}
  DEPENDS ${page_files} ${embed}
  COMMENT "Embedding the console's page")
target_sources(server PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/page_files.cc)
