add_floor(
  runtime/simulated
  SOURCES
    clock_model.cc
    links.cc
    message_stream.cc
    node_world.cc
    processor.cc
    recorder.cc
    scheduler.cc
    simulated_blocking.cc
    simulated_datagrams.cc
    simulated_disk.cc
    simulated_env.cc
    simulated_executor.cc
    simulated_experiments.cc
    simulated_file.cc
    simulated_log.cc
    simulated_network.cc
    time_daemon.cc
    trace.cc
    universe.cc
    wire.cc
  FLOORS runtime
  PACKAGES leveldb::leveldb absl::str_format)
