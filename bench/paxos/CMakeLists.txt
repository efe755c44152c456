# The library behind `isochron bench paxos`.
add_proto_library(paxos_bench_proto etcd.proto)
add_isochron_benchmark(
  paxos_bench LIBRARY
  SOURCES
    baselines.cc
    cluster.cc
    data.cc
    etcd.cc
    etcd_transfers.cc
    fail_over.cc
    folder.cc
    hand_over.cc
    http2_calls.cc
    idle.cc
    load.cc
    node.cc
    node_process.cc
    paxos_bench.cc
    process.cc
    put_machine.cc
    speed.cc
  LINK cli bench_processes paxos paxos_bench_proto runtime_real storage truetime leveldb::leveldb)
