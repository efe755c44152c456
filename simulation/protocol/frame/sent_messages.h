// SentMessages: records the promises, votes and acceptances that replicas send, and checks that
// each survives the sender's restart (PX-DURABLE).
#ifndef SIMULATION_PROTOCOL_FRAME_SENT_MESSAGES_H_
#define SIMULATION_PROTOCOL_FRAME_SENT_MESSAGES_H_

#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "paxos/kernel/message.h"
#include "paxos/kernel/replica.h"
#include "runtime/base/strong_id.h"
#include "storage/ids.h"

namespace isochron::paxos {
class Renewals;
class Renewed;
}  // namespace isochron::paxos
namespace paxos {
namespace wire = ::isochron::paxos;
}
namespace simulated {
class Universe;
}

namespace simulation {

class SentMessages {
 public:
  // Whether any replica knows the slot to be chosen. Accepting such a slot again needs no disk
  // write, because no ballot can propose a different value.
  using IsChosen = std::function<bool(storage::GroupId, storage::Slot)>;

  // `universe` must outlive this object.
  SentMessages(simulated::Universe* universe, IsChosen is_chosen)
      : universe_(*universe), is_chosen_(std::move(is_chosen)) {}
  SentMessages(const SentMessages&) = delete;
  SentMessages& operator=(const SentMessages&) = delete;

  // Records a batch of messages (paxos.proto) sent from `node` to `peer`.
  void Sent(runtime::NodeId node, runtime::NodeId peer, const std::string& batch);

  // Checks a recovered replica's state against the messages that it sent earlier.
  void CameBack(storage::GroupId group, const paxos::Replica& replica);
  // The replicas of `node` that have sent a message and are not lost.
  std::set<std::pair<storage::GroupId, paxos::ReplicaId>> ReplicasOf(runtime::NodeId node) const;
  // Records that the replica lost its state and must never send again. If `may_return`, its earlier
  // messages are forgotten instead.
  void Lost(storage::GroupId group, paxos::ReplicaId replica, bool may_return);
  bool IsLost(storage::GroupId group, paxos::ReplicaId replica) const;
  // Whether the replica has acknowledged `slot` before that was known to be chosen.
  bool HasAccepted(storage::GroupId group, paxos::ReplicaId replica, storage::Slot slot) const;

 private:
  struct Said {
    runtime::NodeId node;
    bool lost = false;
    paxos::Ballot promised;
    // The ballot of the replica's latest lease vote, and the expiry that the leader relies on.
    paxos::Ballot voted;
    runtime::Timestamp voted_until = runtime::Timestamp::Min();
    std::map<storage::Slot, paxos::Ballot> accepted;
  };

  // A batch of lease renewal requests (paxos/kernel/renewal.h).
  struct Asked {
    struct Voter {
      storage::GroupId group;
      paxos::ReplicaId replica;
      paxos::Ballot ballot;
    };
    uint64_t number = 0;
    runtime::Timestamp expiry;
    std::vector<Voter> voters;
  };

  void Note(runtime::NodeId node, storage::GroupId group, const paxos::Message& message);
  void Note(runtime::NodeId node, runtime::NodeId peer, const paxos::wire::Renewals& renewals);
  void Note(runtime::NodeId node, runtime::NodeId peer, const paxos::wire::Renewed& renewed);
  static void Voted(Said* said, paxos::Ballot ballot, runtime::Timestamp until);
  void Proposed(storage::GroupId group, const paxos::Accept& accept);
  void Fail(absl::string_view rule, storage::GroupId group, paxos::ReplicaId replica,
            absl::string_view what);

  simulated::Universe& universe_;
  const IsChosen is_chosen_;
  std::map<std::pair<storage::GroupId, paxos::ReplicaId>, Said> said_;
  // The latest renewal batch per (sender, receiver).
  std::map<std::pair<runtime::NodeId, runtime::NodeId>, Asked> asked_;
  // All proposals. Each ballot may propose only one value per slot (Paxos Made Simple, section
  // 2.2).
  std::map<storage::GroupId, std::map<std::pair<storage::Slot, paxos::Ballot>, paxos::Entry>>
      proposed_;
};

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_FRAME_SENT_MESSAGES_H_
