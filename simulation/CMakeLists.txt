add_subdirectory(explorer)
add_subdirectory(playground)

add_floor(
  simulation
  SOURCES rules.cc
          application/application_run.cc application/episode.cc application/invariants.cc
          application/breach_film.cc application/script_client.cc application/user_session.cc
          frame/region_harms.cc
          frame/cluster_frame.cc frame/drawn_options.cc frame/group_truth.cc frame/harms.cc
          frame/host_node.cc frame/nemesis.cc frame/pending_work.cc frame/register_command.cc
          frame/replica_contents.cc frame/sent_messages.cc frame/simulated_source.cc
          frame/steering.cc frame/time_cluster.cc frame/time_node.cc frame/time_watchers.cc
          paxos/membership_operator.cc paxos/paxos_cluster.cc paxos/paxos_harms.cc
          paxos/paxos_node.cc paxos/paxos_watchers.cc paxos/register_client.cc
          paxos/register_machine.cc paxos/register_protocol.cc paxos/register_service.cc
          scenarios/broken_link_scenario.cc scenarios/campaign.cc scenarios/deadlock_scenarios.cc
          scenarios/isolation_scenarios.cc scenarios/last_copy_scenario.cc
          scenarios/leap_scenario.cc scenarios/passing_faults_scenario.cc
          scenarios/load_scenario.cc
          scenarios/cut_off_scenario.cc scenarios/local_reads_scenario.cc servers/node_client.cc
          scenarios/gossip_scenario.cc scenarios/neighbours_scenario.cc
          scenarios/paxos_liar_scenario.cc scenarios/paxos_reconfig_scenario.cc
          scenarios/history_scenario.cc scenarios/jobs_scenario.cc scenarios/forward_scenario.cc
          scenarios/bulk_scenario.cc
          scenarios/paxos_scenario.cc scenarios/replay_scenario.cc scenarios/runtime_scenario.cc
          scenarios/regions_scenario.cc
          scenarios/scenarios.cc scenarios/sql_scenarios.cc scenarios/storage_scenario.cc
          scenarios/stream_scenario.cc servers/stream_subscriber.cc
         
          scenarios/transaction_scenarios.cc scenarios/truetime_liar_scenario.cc
          scenarios/truetime_scenario.cc scenarios/upgrade_scenario.cc scenarios/backup_scenario.cc
          servers/schema_leftovers.cc servers/server_node.cc
          servers/loop_shuffler.cc servers/session_connection.cc
          steered/aimed_harms.cc steered/lease_watcher.cc steered/schema_moments.cc
          steered/server_moments.cc steered/transaction_moments.cc
          story/camera.cc story/captions.cc story/clock_plays.cc story/group_stage.cc
          story/layout.cc story/narrator.cc story/paxos_plays.cc story/plays.cc
          story/scripted_plays.cc story/sql_plays.cc story/stage.cc story/story_html.cc
          story/story_svg.cc story/story_text.cc story/testimony.cc
          transactions/deadlock_watcher.cc transactions/guard_truth.cc transactions/ledger_node.cc
          transactions/lock_sights.cc transactions/lock_watcher.cc transactions/server_cluster.cc
          transactions/shard_operator.cc transactions/shard_watcher.cc
          transactions/transaction_client.cc transactions/transaction_cluster.cc
          transactions/transaction_node.cc
          scenarios/paxos_slow_scenario.cc
          scenarios/liveness_scenario.cc
          scenarios/ids_scenario.cc transactions/standstill_watcher.cc
          overload/overload_scenario.cc overload/queue_history.cc overload/watched_session.cc
          serial/author.cc serial/client.cc serial/evidence.cc serial/history.cc serial/promises.cc
          serial/repertoire.cc serial/rerun.cc serial/serial_scenario.cc
          backup/harmed_place.cc backup/schedule_scenario.cc backup/scope_model.cc
          scenarios/subscription_scenario.cc servers/simulated_dialer.cc
          scenarios/standby_scenario.cc scenarios/across_scenario.cc
  FLOORS runtime runtime/simulated truetime storage paxos txn sql/types sql/catalog sql/exec
         sql/liveness sql/coordination sql/session sql/subscriptions server workload
  PACKAGES leveldb::leveldb nlohmann_json::nlohmann_json)

file(GLOB story_files CONFIGURE_DEPENDS story/*.txt story/page/*)
add_custom_command(
  OUTPUT embedded.cc
  COMMAND ${CMAKE_COMMAND} -DOUTPUT=embedded.cc -P ${CMAKE_CURRENT_SOURCE_DIR}/story/embed.cmake
  DEPENDS ${story_files} story/embed.cmake ${CMAKE_SOURCE_DIR}/docs/internals/protocol.md
          ${CMAKE_SOURCE_DIR}/docs/internals/protocol_sql.md
  COMMENT "Embedding the files of the stories")
target_sources(simulation PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/embedded.cc)
