add_isochron_benchmark(txn_bench SOURCES txn_bench.cc LINK txn)

# The library behind `isochron bench commit-wait` and `isochron bench transactions`.
add_isochron_benchmark(
  transactions_bench LIBRARY
  SOURCES commit_wait.cc shard_tenant.cc transactions.cc workloads.cc
  LINK cli paxos_bench txn nlohmann_json::nlohmann_json)
