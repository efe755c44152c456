// NodeWorld: one simulated machine, and the World of the program that runs on it.
//
// The machine (processor, clocks, time daemon, disk, network links) persists across restarts of the
// program. Each run of the program is an incarnation, with its own event loops, network endpoint,
// file handles and metrics:
//
//   AddNode -> [running <-> paused] -- Crash --> down -- Restart --> [running <-> paused] ...
//
// Crash:       destroys every task at its current co_await, then the program object, then the rest
//              of the incarnation. The disk then loses or tears unsynced data.
// Lifetime:    references to loop(), network(), files(), blocking(), datagrams(), log(), metrics()
//              and level() are valid for one incarnation. The rest lives as long as the universe.
// Control:     Crash() and the other faults may be requested at any time, even by the node's own
//              code. They take effect between two events. Accessing an incarnation's parts while
//              the node is down fails a CHECK.
#ifndef RUNTIME_SIMULATED_NODE_WORLD_H_
#define RUNTIME_SIMULATED_NODE_WORLD_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "runtime/metrics/processor_time.h"
#include "runtime/simulated/clock_model.h"
#include "runtime/simulated/recorder.h"
#include "runtime/simulated/simulated_datagrams.h"
#include "runtime/simulated/simulated_disk.h"
#include "runtime/simulated/simulated_executor.h"
#include "runtime/simulated/simulated_network.h"
#include "runtime/simulated/time_daemon.h"
#include "runtime/world/world.h"

namespace simulated {

class Processor;
class Universe;

// The program that a node runs. Each incarnation creates and destroys it on loop(0).
class NodeProgram {
 public:
  virtual ~NodeProgram() = default;
};

using ProgramFactory = std::function<std::unique_ptr<NodeProgram>(runtime::World&)>;

struct NodeOptions {
  int loops = 1;
  // Without a program, the node only runs work that is posted to its loops.
  ProgramFactory program = {};
  ClockOptions clock = {};
  TimeDaemonOptions time_daemon = {};
  DiskOptions disk = {};
  NetworkLimits network = {};
  // The maximum number of concurrent blocking jobs.
  int blocking_threads = 4;
};

class NodeWorld final : public runtime::World {
 public:
  NodeWorld(Universe* universe, NodeId node, NodeOptions options, uint64_t seed);
  ~NodeWorld() override;
  NodeWorld(const NodeWorld&) = delete;
  NodeWorld& operator=(const NodeWorld&) = delete;

  // Implements the runtime::World interface.
  NodeId node() const override { return node_; }
  int loop_count() const override { return options_.loops; }
  runtime::Executor& loop(int index) override;
  runtime::Clocks& clocks() override { return clock_; }
  runtime::Network& network() override;
  runtime::Datagrams& datagrams() override;
  leveldb::Env& files() override;
  runtime::Blocking& blocking() override;
  runtime::Log& log() override;
  runtime::Metrics& metrics() override;
  runtime::Experiments& experiments() override;
  runtime::ClusterLevel& level() override;
  runtime::Random& random() override;

  // The time that processor() has charged, with the times of the first `loops` loops.
  runtime::ProcessorTime ReadProcessorTime(int loops);
  // Without a budget, a high cost makes a node look busy without slowing it.
  void SetItemCost(Duration cost);

  // Fault injection.
  void Crash();
  // Starts a new incarnation. Crashes the node first if it is running.
  void Restart();
  // Freezes the program while time passes. Incoming traffic queues up to the usual limits.
  void Pause();
  void Resume();
  // Suspends the machine: like Pause(), but the oscillator and the loops' timers stop too.
  void Suspend();
  void Wake();

  bool running() const { return incarnation_ != nullptr; }
  bool paused() const { return paused_; }
  // Counts from 1; unchanged while the node is down.
  uint64_t incarnation() const { return incarnations_; }
  // The running program. Null while the node is down and until loop(0) has run the factory.
  NodeProgram* program() const;

  Processor& processor() { return *processor_; }
  ClockModel& clock() { return clock_; }
  SimulatedTimeDaemon& time_daemon() { return time_daemon_; }
  SimulatedDisk& disk() { return disk_; }
  // The machine's other processes, which the program queries by datagram.
  DatagramHost& datagram_host() { return datagram_host_; }

 private:
  friend class Universe;
  struct Incarnation;

  void Start();
  std::vector<std::unique_ptr<SimulatedExecutor>> MakeLoops(uint64_t incarnation);
  void CrashNow();
  void SetPausedNow(bool paused);
  Incarnation& alive() const;
  void Record(const char* what);

  Universe& universe_;
  const NodeId node_;
  const NodeOptions options_;
  const uint64_t seed_;
  // The value of the node's monotonic clock at virtual time zero.
  const Duration monotonic_start_;
  ClockModel clock_;
  SimulatedTimeDaemon time_daemon_;
  SimulatedDisk disk_;
  DatagramHost datagram_host_;
  const std::unique_ptr<Processor> processor_;
  uint64_t incarnations_ = 0;
  bool paused_ = false;
  std::unique_ptr<Incarnation> incarnation_;  // Null while the node is down.
};

}  // namespace simulated

#endif  // RUNTIME_SIMULATED_NODE_WORLD_H_
