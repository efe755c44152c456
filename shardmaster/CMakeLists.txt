add_floor(
  shardmaster
  SOURCES
    agent.cc
    functions.cc
    gauge.cc
    kernel/by_hand.cc
    kernel/decide.cc
    kernel/failure_detector.cc
    kernel/known_loads.cc
    kernel/leads.cc
    kernel/ledger.cc
    kernel/members.cc
    kernel/order.cc
    kernel/placements.cc
    kernel/sizes.cc
    master.cc
    master_records.cc
    master_rows.cc
    new_shards.cc
    reshape.cc
    wants.cc
    keys_in_use.cc
  FLOORS runtime storage paxos txn sql/catalog sql/define sql/migration sql/session cluster
  PACKAGES absl::status absl::statusor absl::strings absl::span)
