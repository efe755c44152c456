// What the lock invariants can see of the simulated nodes: shard leaders and open transactions.
// The pointers are valid until the next event.
#ifndef SIMULATION_PROTOCOL_TRANSACTIONS_LOCK_SIGHTS_H_
#define SIMULATION_PROTOCOL_TRANSACTIONS_LOCK_SIGHTS_H_

#include <string>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "paxos/group.h"
#include "paxos/host.h"
#include "runtime/simulated/universe.h"
#include "simulation/protocol/frame/host_program.h"
#include "txn/gateway/gateway_core.h"
#include "txn/leader/participant.h"
#include "txn/leader/shard_server.h"

namespace simulation {

struct HostSight {
  paxos::Host* host;
  txn::ShardServer* shards;
};
struct NodeHosts {
  absl::InlinedVector<HostSight, 4> hosts = {};  // Empty unless its shards are open.
  absl::InlinedVector<const txn::GatewayCore*, 4> gateways = {};
};
NodeHosts LookAtNode(const simulated::NodeWorld& node);

// A program of a higher floor that has shards and gateways. It shows them to LookAtNode() itself.
class SightedProgram : public HostProgram {
 public:
  virtual NodeHosts Sight() const = 0;
};

// A replica that has a lock table.
struct LeaderSight {
  paxos::Group* group;
  const txn::Participant* participant;

  const txn::LockTable& table() const { return *participant->lock_table(); }
  const txn::ShardMachine& machine() const {
    return static_cast<const txn::ShardMachine&>(group->state_machine());
  }
  // The keys that it locks: those of its shard, without any that a split has closed.
  storage::KeySet keys() const;
  // Whether its lease holds at the true time `now`, and it has not offered its keys for a merge.
  bool MayServe(runtime::Timestamp now) const;
  std::string Name() const;
};
std::vector<LeaderSight> AllLeaders(const simulated::Universe& universe);
// Returns the leaders of one group. All but one have lost their leases.
absl::InlinedVector<LeaderSight, 2> LeadersOf(const simulated::Universe& universe,
                                              storage::GroupId group);

// Returns null if no gateway has this transaction open.
const txn::ReadWrite* FindAtGateway(simulated::Universe* universe, const txn::TransactionId& id);

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_TRANSACTIONS_LOCK_SIGHTS_H_
