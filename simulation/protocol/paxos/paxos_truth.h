// PaxosTruth: the oracle of the Paxos scenarios: global state that no single node has.
#ifndef SIMULATION_PROTOCOL_PAXOS_PAXOS_TRUTH_H_
#define SIMULATION_PROTOCOL_PAXOS_PAXOS_TRUTH_H_

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "paxos/kernel/configuration.h"
#include "simulation/protocol/frame/group_truth.h"
#include "simulation/protocol/frame/host_node.h"
#include "simulation/protocol/frame/sent_messages.h"
#include "storage/ids.h"
#include "workload/keys/linearizability/register_history.h"

namespace simulation {

class PaxosTruth {
 public:
  // `universe` must outlive this object.
  explicit PaxosTruth(simulated::Universe* universe)
      : sent(universe,
             [this](storage::GroupId id, storage::Slot slot) { return group(id).IsChosen(slot); }),
        universe_(*universe) {}
  PaxosTruth(const PaxosTruth&) = delete;
  PaxosTruth& operator=(const PaxosTruth&) = delete;

  void AddGroup(storage::GroupId group, paxos::Configuration founding) {
    groups[group] = std::make_unique<GroupTruth>(&universe_, group, founding);
    beginning.groups.emplace(group, std::move(founding));
  }
  GroupTruth& group(storage::GroupId group) { return *groups.at(group); }

  paxos::MemberRole RoleAt(runtime::NodeId node) const {
    const auto found = roles.find(node);
    return found == roles.end() ? paxos::MemberRole::kFull : found->second;
  }

  // Whether every group has a majority without `node`. A group may briefly have only two voters
  // during a replacement.
  bool CanSpare(runtime::NodeId node) const {
    return std::ranges::all_of(groups, [node](const auto& one) {
      const paxos::Configuration& members = one.second->configuration();
      const paxos::Member* const member = members.FindNode(node);
      return member == nullptr || !member->voter || members.voters() > members.majority();
    });
  }

  // Records that `node` lost its log. Its voters must never vote again. A learner or a
  // read-only replica may return under the same id, since it never voted.
  void LostLog(runtime::NodeId node) {
    for (const auto& [id, replica] : sent.ReplicasOf(node)) {
      const paxos::Member* const member = group(id).configuration().Find(replica);
      sent.Lost(id, replica, member != nullptr && !member->voter);
    }
    for (const auto& [id, founding] : beginning.groups) beginning.created.insert({id, node});
    ++logs_lost;
  }

  std::map<storage::GroupId, std::unique_ptr<GroupTruth>> groups;
  std::map<runtime::NodeId, paxos::MemberRole> roles;  // The nodes whose replicas are not full.
  Foundings beginning;
  SentMessages sent;
  workload::RegisterHistory history;
  // The machines whose disks may be corrupted. Data loss on them is not a violation.
  std::set<runtime::NodeId> bad_disks;
  uint64_t logs_lost = 0;
  uint64_t next_value = 1;
  // When set, clients start no new operations.
  bool quiet = false;

 private:
  simulated::Universe& universe_;
};

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_PAXOS_PAXOS_TRUTH_H_
