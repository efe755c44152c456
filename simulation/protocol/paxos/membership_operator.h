// MembershipOperator: changes the groups' membership from a separate machine. During chaos it makes
// random changes of every kind that the shard master orders, and some of its orders are outdated
// (SH-FENCE). Afterwards it restores every group to its target size, and replaces replicas that
// lost their logs.
#ifndef SIMULATION_PROTOCOL_PAXOS_MEMBERSHIP_OPERATOR_H_
#define SIMULATION_PROTOCOL_PAXOS_MEMBERSHIP_OPERATOR_H_

#include <map>
#include <string>
#include <vector>

#include "paxos/kernel/configuration.h"
#include "runtime/simulated/universe.h"
#include "runtime/tasks/task_scope.h"
#include "simulation/protocol/paxos/paxos_truth.h"
#include "simulation/protocol/paxos/register_client.h"

namespace simulation {

struct MembershipOperatorOptions {
  RegisterClientOptions client;
  size_t voters = 3;  // The target size of every group.
  runtime::Duration rest{std::chrono::milliseconds(700)};
};

class MembershipOperator final : public simulated::NodeProgram {
 public:
  // The arguments must outlive this object. It makes random changes while `*calm` is false.
  MembershipOperator(simulated::Universe* universe, simulated::NodeWorld* world, PaxosTruth* truth,
                     const bool* calm, MembershipOperatorOptions options);

  // Whether the group has reached its target membership, according to `truth`.
  static bool Settled(const simulated::Universe& universe, const PaxosTruth& truth,
                      storage::GroupId group, size_t voters);

 private:
  runtime::Task<void> Run();
  runtime::Task<void> LookAfter(storage::GroupId group);
  // Returns the next change to `members`, or a request to read them if none is needed.
  RegisterRequest Decide(storage::GroupId group, const std::vector<paxos::Member>& members);
  RegisterRequest Repair(storage::GroupId group, const std::vector<paxos::Member>& members);
  RegisterRequest Stir(storage::GroupId group, const std::vector<paxos::Member>& members);
  // Makes `request` depend on the members of slot `listed`, or on earlier ones.
  void Fence(storage::Slot listed, RegisterRequest* request);
  // Returns a random member that `fits`. There must be one.
  uint32_t SomeMember(std::vector<paxos::Member> members, bool paxos::Member::* fits);
  // A node without a replica of the group; 0 if all have one.
  runtime::NodeId FreeNode(const std::vector<paxos::Member>& members);

  simulated::Universe& universe_;
  simulated::NodeWorld& world_;
  PaxosTruth& truth_;
  const bool& calm_;
  const MembershipOperatorOptions options_;
  RegisterClient client_;
  // The slots of the last two configurations that it has seen in each group.
  struct Seen {
    storage::Slot earlier;
    storage::Slot newest;
  };
  std::map<storage::GroupId, Seen> seen_;
  runtime::TaskScope scope_;
};

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_PAXOS_MEMBERSHIP_OPERATOR_H_
