// SupportKeeper: the supports between this node and its peers (PX-SUPPORT; kernel/support.h).
//
// Place:       one per host. Its messages travel in the batches of Paxos.
// Cost:        one request and one reply per peer and `support_every`, whatever the number of
//              groups. It writes nothing: a support only shortens votes that are on disk.
// Length:      a node asks for `support_length`, plus the width of its clock's interval and the
//              longest recent delay. So its leases stay usable at any distance, load and epsilon.
// Slack:       a node that has lost a lease asks for longer supports and votes for a while. One
//              that has taken a living peer for dead gives its candidates more time (PX-SLACK).
// Withdrawal:  a node withdraws its support when the peer has restarted or refuses connections. A
//              peer that is only silent keeps it for longer, the more so the longer the recent
//              delays were. When a support is withdrawn affects only how soon an election starts.
// Old nodes:   a node of 0.1.0 neither asks for support nor gives it. The votes that it gives and
//              gets last for the whole lease.
// Concurrency: one loop.
#ifndef PAXOS_SUPPORT_KEEPER_H_
#define PAXOS_SUPPORT_KEEPER_H_

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <set>

#include "paxos/codec.h"
#include "paxos/group_home.h"
#include "paxos/kernel/message.h"
#include "paxos/kernel/support.h"
#include "paxos/paxos.pb.h"
#include "paxos/slack.h"
#include "runtime/base/round_trip.h"
#include "runtime/tasks/task.h"
#include "runtime/tasks/task_scope.h"
#include "runtime/world/network.h"

namespace paxos {

class SupportKeeper {
 public:
  class Listener {
   public:
    // This node has withdrawn the support `id`, which had been renewed until `end`.
    virtual void SupportWithdrawn(SupportId id, VoteEnd end) = 0;
    // `node` has begun a new support. The votes that it gave so far end, or never counted.
    virtual void SupportReplaced(runtime::NodeId node) = 0;

   protected:
    ~Listener() = default;
  };

  // The arguments must outlive the keeper. Its tasks run in `scope`.
  SupportKeeper(GroupHome* home, const HostOptions& options, Listener* listener,
                runtime::TaskScope* scope);

  // `incarnation` is random, and tells this process from the node's earlier ones.
  [[nodiscard]] runtime::Network::Registration Start(uint64_t incarnation);
  // Asks exactly `nodes` for support from now on.
  void SetPeers(const std::set<runtime::NodeId>& nodes);

  // Lets the votes that `batch` requests from `node` rest on a support, and makes `node` a peer.
  void Sign(runtime::NodeId node, wire::MessageBatch* batch);
  // Handles the parts of a batch that concern support. Returns the support on which the votes that
  // the batch requests may rest.
  SupportId Receive(runtime::NodeId sender, const wire::MessageBatch& batch);
  // Completes a message from `sender`. `rests_on` is what Receive() returned for its batch.
  void Attach(runtime::NodeId sender, SupportId rests_on, Message* message);
  HeldSupport Find(runtime::NodeId giver, SupportId id) const;

  // Reports the time of a disk write. Commits take as long, and their guards must fit in a lease.
  void NoteWrite(Duration taken) { own_delay_ = std::max(own_delay_, taken); }

  // Reports that a leader on this node has lost its lease.
  void NoteLostLease();

  // The round trip to the farthest peer.
  Duration round_trip() const { return round_trip_; }
  // The values for a Moment. A candidate's votes have no slack, so it gets only half.
  Duration lease_slack() const { return own_slack_.value(); }
  Duration election_slack() const { return std::max(own_slack_.value(), peer_slack_.value()) / 2; }

 private:
  // The support that this node gives to a peer.
  struct Given {
    SupportId id;
    uint64_t incarnation = 0;  // The peer's. It is kept after a withdrawal.
    VoteEnd end = {};
    Duration length{};
    MonotonicTime asked_at;
    MonotonicTime heard_at = {};  // The peer's last batch.
    bool refuses = false;         // The peer has refused a connection since `heard_at`.
  };
  // The support that this node holds from a peer.
  struct Taken {
    SupportId id;
    std::shared_ptr<Timestamp> expiry;
    MonotonicTime since;
  };
  struct Link {
    bool is_peer = false;
    bool probing = false;
    Given given;
    Taken taken;
    SupportId sought;  // The last unknown support that a promise has named.
    runtime::RoundTrip round_trip{std::chrono::seconds(2)};
    Duration delay{};  // The slowest recent reply. It fades.
  };

  Link& LinkTo(runtime::NodeId node);
  void AddPeer(runtime::NodeId node, Link* link);
  runtime::Task<void> RunRounds();
  void LogSlack(const char* event);
  void Send(runtime::NodeId node, const wire::MessageBatch& batch);

  void Ask(runtime::NodeId node, const Link& link);
  void OnReply(runtime::NodeId giver, const wire::SupportReply& reply, Link* link);

  // Notes a sign of life, and begins a support for that incarnation of the peer if it has none.
  void Hear(runtime::NodeId node, uint64_t incarnation, Link* link);
  void OnRequest(runtime::NodeId asker, const wire::SupportRequest& request, Link* link);
  // Probes a silent peer, and withdraws its support when that is due.
  void Watch(runtime::NodeId node, Link* link);
  runtime::Task<void> Probe(runtime::NodeId node);
  void Withdraw(runtime::NodeId node, const char* why, Given* given);

  GroupHome& home_;
  Listener& listener_;
  runtime::TaskScope& scope_;
  uint64_t incarnation_ = 0;
  uint64_t supports_given_ = 0;
  std::map<runtime::NodeId, Link> links_;  // Never erased: probes point into it.
  Duration own_delay_{};                   // The slowest recent round or disk write. It fades.
  Duration round_trip_{};
  Slack own_slack_;   // It grows with the leases that this node loses.
  Slack peer_slack_;  // It grows with the supports that this node takes from living peers.
};

}  // namespace paxos

#endif  // PAXOS_SUPPORT_KEEPER_H_
