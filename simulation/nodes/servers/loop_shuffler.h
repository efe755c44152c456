// LoopShuffler: moves single replicas between the shard loops of simulated nodes at random, and
// checks PX-ONE-HOST after each event: a node runs at most one replica of a group, and a replica
// that has moved keeps its promise, its vote and the entries that it had accepted.
//
// Place:       on the universe's loop. The universe must run no event after its destruction.
#ifndef SIMULATION_NODES_SERVERS_LOOP_SHUFFLER_H_
#define SIMULATION_NODES_SERVERS_LOOP_SHUFFLER_H_

#include <map>
#include <utility>

#include "paxos/group.h"
#include "runtime/simulated/universe.h"
#include "runtime/tasks/task.h"

namespace simulation {

class LoopShuffler {
 public:
  // Moves replicas among the first `loops` for `length`.
  LoopShuffler(simulated::Universe* universe, int loops, runtime::Duration length);

 private:
  // A replica as it was last seen.
  struct Seen {
    int loop = 0;
    paxos::ReplicaId self;
    paxos::Ballot promised;
    runtime::Timestamp vote_expiry;
    paxos::Slot last;
  };

  runtime::Task<void> Shuffle(int loops, runtime::Duration length);
  void Watch();
  void Check(runtime::NodeId node, int loop, const paxos::Group& group);

  simulated::Universe& universe_;
  std::map<runtime::NodeId, std::map<storage::GroupId, Seen>> seen_;  // Since each node opened.
};

}  // namespace simulation

#endif  // SIMULATION_NODES_SERVERS_LOOP_SHUFFLER_H_
