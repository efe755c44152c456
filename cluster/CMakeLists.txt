add_floor(
  cluster
  SOURCES
    arrival.cc
    data_directory.cc
    directory.cc directory_journal.cc neighbours.cc shard_table.cc
    enrolment.cc
    founder.cc
    founding.cc
    group_record.cc
    records.cc
    row_numbers.cc
    shard_directory.cc
    shard_loop.cc shard_loops.cc shard_map_copy.cc shard_numbers.cc
    survivor.cc
    recovery.cc
    recovery_plan.cc
    finalize.cc
    level_keeper.cc
    level_report.cc
    level_row.cc
  PROTOS master.proto records.proto service.proto
  FLOORS runtime truetime storage paxos txn sql/catalog sql/rows
  PACKAGES absl::status absl::statusor absl::strings nlohmann_json::nlohmann_json)
# records.proto uses messages of paxos.
target_link_libraries(cluster_proto PUBLIC paxos_proto)
