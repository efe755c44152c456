add_floor(
  simulation/nodes
  SOURCES servers/loop_shuffler.cc servers/node_client.cc servers/schema_leftovers.cc
          servers/server_cluster.cc servers/server_node.cc servers/server_sight.cc
          servers/session_connection.cc servers/simulated_dialer.cc servers/standstill_watcher.cc
          servers/set_splitter.cc servers/stream_subscriber.cc
          story/scripted_plays.cc story/sql_plays.cc story/stage.cc
          scenarios/across_scenario.cc scenarios/backup_scenario.cc
          scenarios/broken_link_scenario.cc scenarios/bulk_scenario.cc scenarios/cut_off_scenario.cc
          scenarios/forward_scenario.cc scenarios/history_scenario.cc scenarios/ids_scenario.cc
          scenarios/isolation_scenarios.cc scenarios/jobs_scenario.cc scenarios/liveness_scenario.cc
          scenarios/load_scenario.cc scenarios/local_reads_scenario.cc
          scenarios/notify_scenario.cc
          scenarios/passing_faults_scenario.cc scenarios/regions_scenario.cc
          scenarios/replay_scenario.cc scenarios/scenarios.cc scenarios/sql_scenarios.cc
          scenarios/standby_scenario.cc scenarios/stream_scenario.cc
          scenarios/subscription_scenario.cc scenarios/thresholds_scenario.cc
          scenarios/sets_scenario.cc scenarios/tenants_scenario.cc scenarios/upgrade_scenario.cc
          steered/loop_moments.cc steered/schema_moments.cc steered/server_moments.cc
          serial/author.cc serial/client.cc serial/evidence.cc serial/history.cc serial/promises.cc
          serial/repertoire.cc serial/rerun.cc serial/serial_scenario.cc
          backup/harmed_place.cc backup/schedule_scenario.cc backup/scope_model.cc
          overload/overload_scenario.cc overload/queue_history.cc overload/watched_session.cc
          application/application_run.cc application/breach_film.cc application/episode.cc
          application/invariants.cc application/script_client.cc application/user_session.cc
          loaded/fitted_costs.cc loaded/loaded_cluster.cc loaded/order_entry.cc
  FLOORS runtime runtime/simulated truetime storage paxos txn sql/engine/types sql/engine/catalog
         sql/engine/exec sql/engine/liveness sql/engine/coordination sql/engine/session
         sql/services/subscriptions server workload/keys workload/sql simulation/protocol
  PACKAGES nlohmann_json::nlohmann_json)

add_custom_command(
  OUTPUT embedded.cc
  COMMAND ${CMAKE_COMMAND} -DOUTPUT=embedded.cc -P ${CMAKE_CURRENT_SOURCE_DIR}/story/embed.cmake
  DEPENDS story/scripts.txt story/embed.cmake loaded/costs.json
  COMMENT "Embedding the scripts of the plays, and the costs")
target_sources(simulation_nodes PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/embedded.cc)
