add_subdirectory(explorer)
add_subdirectory(playground)

add_floor(
  simulation
  SOURCES protocol/rules.cc
          nodes/application/application_run.cc nodes/application/episode.cc nodes/application/invariants.cc
          nodes/application/breach_film.cc nodes/application/script_client.cc nodes/application/user_session.cc
          protocol/frame/region_harms.cc
          protocol/frame/cluster_frame.cc protocol/frame/drawn_options.cc protocol/frame/group_truth.cc protocol/frame/harms.cc
          protocol/frame/host_node.cc protocol/frame/nemesis.cc protocol/frame/pending_work.cc protocol/frame/register_command.cc
          protocol/frame/replica_contents.cc protocol/frame/sent_messages.cc protocol/frame/simulated_source.cc
          protocol/frame/steering.cc protocol/frame/time_cluster.cc protocol/frame/time_node.cc protocol/frame/time_watchers.cc
          protocol/paxos/membership_operator.cc protocol/paxos/paxos_cluster.cc protocol/paxos/paxos_harms.cc
          protocol/paxos/paxos_node.cc protocol/paxos/paxos_watchers.cc protocol/paxos/register_client.cc
          protocol/paxos/register_machine.cc protocol/paxos/register_protocol.cc protocol/paxos/register_service.cc
          nodes/scenarios/broken_link_scenario.cc protocol/scenarios/campaign.cc protocol/scenarios/deadlock_scenarios.cc
          nodes/scenarios/isolation_scenarios.cc protocol/scenarios/last_copy_scenario.cc
          protocol/scenarios/leap_scenario.cc nodes/scenarios/passing_faults_scenario.cc
          nodes/scenarios/load_scenario.cc
          nodes/scenarios/cut_off_scenario.cc nodes/scenarios/local_reads_scenario.cc nodes/servers/node_client.cc
          protocol/scenarios/gossip_scenario.cc protocol/scenarios/neighbours_scenario.cc
          protocol/scenarios/paxos_liar_scenario.cc protocol/scenarios/paxos_reconfig_scenario.cc
          nodes/scenarios/history_scenario.cc nodes/scenarios/jobs_scenario.cc nodes/scenarios/forward_scenario.cc
          nodes/scenarios/bulk_scenario.cc
          protocol/scenarios/paxos_scenario.cc nodes/scenarios/replay_scenario.cc protocol/scenarios/runtime_scenario.cc
          nodes/scenarios/regions_scenario.cc
          protocol/scenarios/scenarios.cc nodes/scenarios/sql_scenarios.cc protocol/scenarios/storage_scenario.cc
          nodes/scenarios/stream_scenario.cc nodes/servers/stream_subscriber.cc
          protocol/scenarios/transaction_scenarios.cc protocol/scenarios/truetime_liar_scenario.cc
          protocol/scenarios/truetime_scenario.cc nodes/scenarios/upgrade_scenario.cc nodes/scenarios/backup_scenario.cc
          nodes/servers/schema_leftovers.cc nodes/servers/server_node.cc
          nodes/servers/loop_shuffler.cc nodes/servers/session_connection.cc
          protocol/steered/aimed_harms.cc protocol/steered/lease_watcher.cc nodes/steered/schema_moments.cc
          nodes/steered/server_moments.cc protocol/steered/transaction_moments.cc
          protocol/story/camera.cc protocol/story/captions.cc protocol/story/clock_plays.cc protocol/story/group_stage.cc
          protocol/story/layout.cc protocol/story/narrator.cc protocol/story/paxos_plays.cc protocol/story/plays.cc
          nodes/story/scripted_plays.cc nodes/story/sql_plays.cc nodes/story/stage.cc protocol/story/story_html.cc
          protocol/story/story_svg.cc protocol/story/story_text.cc protocol/story/testimony.cc
          protocol/transactions/deadlock_watcher.cc protocol/transactions/guard_truth.cc protocol/transactions/ledger_node.cc
          protocol/transactions/lock_sights.cc protocol/transactions/lock_watcher.cc nodes/servers/server_cluster.cc
          protocol/transactions/shard_operator.cc protocol/transactions/shard_watcher.cc
          protocol/transactions/transaction_client.cc protocol/transactions/transaction_cluster.cc
          protocol/transactions/transaction_node.cc
          protocol/scenarios/paxos_slow_scenario.cc
          nodes/scenarios/liveness_scenario.cc
          nodes/scenarios/ids_scenario.cc nodes/servers/standstill_watcher.cc
          nodes/overload/overload_scenario.cc nodes/overload/queue_history.cc nodes/overload/watched_session.cc
          nodes/serial/author.cc nodes/serial/client.cc nodes/serial/evidence.cc nodes/serial/history.cc nodes/serial/promises.cc
          nodes/serial/repertoire.cc nodes/serial/rerun.cc nodes/serial/serial_scenario.cc
          nodes/backup/harmed_place.cc nodes/backup/schedule_scenario.cc nodes/backup/scope_model.cc
          nodes/scenarios/subscription_scenario.cc nodes/servers/simulated_dialer.cc
          nodes/scenarios/standby_scenario.cc nodes/scenarios/across_scenario.cc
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
