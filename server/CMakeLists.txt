add_floor(
  server
  SOURCES cluster_views.cc front.cc local_cluster.cc node.cc node_views.cc real_node.cc
          row_counts.cc shard_views.cc transaction_rows.cc admission.cc certificate_watch.cc
          repair.cc shard_repair.cc
  FLOORS runtime runtime/real truetime storage paxos txn sql/types sql/catalog sql/rows sql/exec
         sql/schema sql/session sql/wire cluster shardmaster server/http
  PACKAGES absl::status absl::statusor absl::strings nlohmann_json::nlohmann_json)
