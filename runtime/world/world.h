// World: a node's only interface to its environment.
//
// All access to time, randomness, threads, network, disk and logging goes through it. The same code
// thus runs on a real machine (runtime/real) and in the simulator (runtime/simulated), where one
// 64-bit seed determines every result. No code above runtime/real starts a thread, reads a clock,
// sleeps, opens a file or socket, or draws a random number by other means; tests/house_rules checks
// this.
//
// Each node has one World, which outlives all of the node's objects. Its parts may be used from any
// of its executors, except the stream from random(), which belongs to the calling executor.
#ifndef RUNTIME_WORLD_WORLD_H_
#define RUNTIME_WORLD_WORLD_H_

#include "runtime/base/strong_id.h"

namespace leveldb {
class Env;
}

namespace runtime {

class Blocking;
class Clocks;
class ClusterLevel;
class Datagrams;
class Executor;
class Experiments;
class Log;
class Metrics;
class Network;
class Random;

class World {
 public:
  virtual ~World() = default;

  virtual NodeId node() const = 0;

  // The number of event loops, at least one. A node starts on loop(0).
  virtual int loop_count() const = 0;
  virtual Executor& loop(int index) = 0;

  virtual Clocks& clocks() = 0;
  virtual Network& network() = 0;
  virtual Datagrams& datagrams() = 0;
  // The file system. A log segment ("*.segment") that was not closed may have zeros after its data.
  // To make LevelDB recover a prefix of its writes, wrap this in UnsyncedLogs.
  virtual leveldb::Env& files() = 0;
  virtual Blocking& blocking() = 0;
  virtual Log& log() = 0;
  virtual Metrics& metrics() = 0;
  virtual Experiments& experiments() = 0;
  // Which formats the node may write and send.
  virtual ClusterLevel& level() = 0;

  // The current executor's stream of random numbers.
  virtual Random& random() = 0;
};

}  // namespace runtime

#endif  // RUNTIME_WORLD_WORLD_H_
