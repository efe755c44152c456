add_floor(
  simulation/protocol
  SOURCES rules.cc
          frame/cluster_frame.cc frame/drawn_options.cc frame/group_truth.cc frame/harms.cc
          frame/host_node.cc frame/nemesis.cc frame/pending_work.cc frame/region_harms.cc
          frame/register_command.cc frame/replica_contents.cc frame/sent_messages.cc
          frame/simulated_source.cc frame/steering.cc frame/time_cluster.cc frame/time_node.cc
          frame/time_watchers.cc frame/cluster_time_node.cc
          paxos/membership_operator.cc paxos/paxos_cluster.cc paxos/paxos_harms.cc
          paxos/paxos_node.cc paxos/paxos_watchers.cc paxos/register_client.cc
          paxos/register_machine.cc paxos/register_protocol.cc paxos/register_service.cc
          story/camera.cc story/captions.cc story/clock_plays.cc story/group_stage.cc
          story/layout.cc story/narrator.cc story/paxos_plays.cc story/plays.cc story/story_html.cc
          story/story_svg.cc story/story_text.cc story/testimony.cc
          transactions/deadlock_watcher.cc transactions/guard_truth.cc transactions/ledger_node.cc
          transactions/lock_sights.cc transactions/lock_watcher.cc transactions/shard_operator.cc
          transactions/shard_watcher.cc transactions/transaction_client.cc
          transactions/transaction_cluster.cc transactions/transaction_node.cc
          scenarios/campaign.cc scenarios/deadlock_scenarios.cc scenarios/gossip_scenario.cc
          scenarios/last_copy_scenario.cc scenarios/leap_scenario.cc scenarios/mend_scenario.cc
          scenarios/neighbours_scenario.cc scenarios/paxos_liar_scenario.cc
          scenarios/paxos_reconfig_scenario.cc scenarios/paxos_scenario.cc
          scenarios/paxos_slow_scenario.cc scenarios/runtime_scenario.cc scenarios/scenarios.cc
          scenarios/storage_scenario.cc scenarios/transaction_scenarios.cc
          scenarios/truetime_liar_scenario.cc scenarios/truetime_scenario.cc
          scenarios/cluster_time_scenario.cc
          steered/aimed_harms.cc steered/lease_watcher.cc steered/transaction_moments.cc
  FLOORS runtime runtime/simulated truetime storage paxos txn cluster workload/keys
  PACKAGES leveldb::leveldb nlohmann_json::nlohmann_json)

file(GLOB story_files CONFIGURE_DEPENDS story/*.txt story/page/*)
add_custom_command(
  OUTPUT embedded.cc
  COMMAND ${CMAKE_COMMAND} -DOUTPUT=embedded.cc -P ${CMAKE_CURRENT_SOURCE_DIR}/story/embed.cmake
  DEPENDS ${story_files} story/embed.cmake ${CMAKE_SOURCE_DIR}/docs/internals/protocol.md
          ${CMAKE_SOURCE_DIR}/docs/internals/protocol_sql.md
  COMMENT "Embedding the files of the stories")
target_sources(simulation_protocol PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/embedded.cc)
