#include "paxos/support_keeper.h"

#include <algorithm>
#include <string>
#include <utility>
#include <variant>

#include "paxos/instruments.h"
#include "paxos/message_batcher.h"
#include "paxos/routing.h"
#include "runtime/base/format.h"
#include "runtime/metrics/log.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/experiments.h"
#include "runtime/world/world.h"

namespace paxos {
namespace {

constexpr char kProbeMethod[] = "/isochron.paxos.Member/Probe";

// A delay loses one part in this many per round, and so halves in 22 rounds.
constexpr int kDelayFadeParts = 32;
// A silent peer is waited for this many times longer than the recent delays.
constexpr int kPatiencePerDelay = 4;

runtime::Task<absl::StatusOr<std::string>> AnswerProbe(runtime::NodeId, std::string) {
  co_return "";
}

}  // namespace

SupportKeeper::SupportKeeper(GroupHome* home, const HostOptions& options, Listener* listener,
                             runtime::TaskScope* scope)
    : home_(*home),
      listener_(*listener),
      scope_(*scope),
      own_slack_(options.replica.lease, options.slack_max),
      peer_slack_(own_slack_) {}

runtime::Network::Registration SupportKeeper::Start(uint64_t incarnation) {
  incarnation_ = incarnation;
  if (home_.options().number != 0) return {};  // One host answers for the process.
  return home_.world().network().Serve(kProbeMethod, &runtime::Executor::Current(), AnswerProbe);
}

// --- Peers and rounds ---

SupportKeeper::Link& SupportKeeper::LinkTo(runtime::NodeId node) {
  // A lone node runs no rounds.
  const bool starts = links_.empty() && home_.options().support_length > Duration(0);
  Link& link = links_[node];
  if (starts && !scope_.closed()) scope_.Spawn(RunRounds());
  return link;
}

void SupportKeeper::AddPeer(runtime::NodeId node, Link* link) {
  if (!std::exchange(link->is_peer, true)) Ask(node, *link);
}

void SupportKeeper::SetPeers(const std::set<runtime::NodeId>& nodes) {
  for (auto& [node, link] : links_) link.is_peer = link.is_peer && nodes.contains(node);
  for (const runtime::NodeId node : nodes) AddPeer(node, &LinkTo(node));
}

runtime::Task<void> SupportKeeper::RunRounds() {
  const HostOptions& options = home_.options();
  const auto fade = [&options](Duration delay) {
    return std::min(delay - delay / kDelayFadeParts, options.replica.lease);
  };
  while (true) {
    const MonotonicTime due = runtime::Now() + options.support_every;
    if (!(co_await runtime::SleepUntil(due)).ok()) co_return;
    own_delay_ = fade(std::max(own_delay_, runtime::Now() - due));
    round_trip_ = {};
    Duration delay = own_delay_;
    for (auto& [node, link] : links_) {
      link.delay = fade(link.delay);
      Watch(node, &link);
      if (!link.is_peer) continue;
      round_trip_ = std::max(round_trip_, link.round_trip.value());
      delay = std::max(delay, link.delay - link.round_trip.value());
      Ask(node, link);
    }
    peer_slack_.NoteDelay(delay, runtime::Now());
    if (own_slack_.NoteDelay(delay, runtime::Now())) LogSlack("paxos.slack_shrunk");
  }
}

void SupportKeeper::NoteLostLease() {
  // Only the rounds can shrink the slack again.
  if (home_.options().support_length == Duration(0)) return;
  if (own_slack_.NoteLoss(runtime::Now())) LogSlack("paxos.slack_grown");
}

void SupportKeeper::LogSlack(const char* event) {
  home_.world().log().Write(runtime::Severity::kInfo, event,
                            {{"slack", runtime::FormatDuration(own_slack_.value())}});
  home_.world().experiments().Probe(event);
}

void SupportKeeper::Send(runtime::NodeId node, const wire::MessageBatch& batch) {
  const runtime::MessageKind kind = KindAtHost(kPaxosMessages, home_.options().number);
  // The next round makes up for a lost message.
  home_.world().network().Send(node, kind, batch.SerializeAsString()).IgnoreError();
}

// --- The messages of groups ---

void SupportKeeper::Sign(runtime::NodeId node, wire::MessageBatch* batch) {
  if (home_.options().support_length == Duration(0)) return;
  AddPeer(node, &LinkTo(node));
  batch->set_incarnation(incarnation_);
}

SupportId SupportKeeper::Receive(runtime::NodeId sender, const wire::MessageBatch& batch) {
  if (home_.options().support_length == Duration(0)) return {};
  Link& link = LinkTo(sender);
  if (batch.has_support_request()) OnRequest(sender, batch.support_request(), &link);
  if (batch.has_support_reply()) OnReply(sender, batch.support_reply(), &link);
  if (batch.incarnation() == 0) return {};
  // The peer is alive, even if its requests wait behind its data.
  Hear(sender, batch.incarnation(), &link);
  return link.given.id;
}

void SupportKeeper::Attach(runtime::NodeId sender, SupportId rests_on, Message* message) {
  if (auto* const accept = std::get_if<Accept>(&message->body)) {
    if (accept->vote) accept->vote->support = rests_on;
  } else if (auto* const accepted = std::get_if<Accepted>(&message->body)) {
    accepted->support = Find(sender, accepted->support.id);
  } else if (auto* const prepare = std::get_if<Prepare>(&message->body)) {
    prepare->vote.support = rests_on;
  } else if (auto* const promise = std::get_if<Promise>(&message->body)) {
    const SupportId id = promise->support.id;
    promise->support = Find(sender, id);
    if (id == SupportId() || promise->support.expiry != nullptr) return;
    // The next round may come too late for this candidate.
    home_.world().experiments().Probe("paxos.promise_on_unknown_support");
    Link& link = LinkTo(sender);
    if (std::exchange(link.sought, id) != id) Ask(sender, link);
  }
}

HeldSupport SupportKeeper::Find(runtime::NodeId giver, SupportId id) const {
  if (id == SupportId()) return {};
  const auto link = links_.find(giver);
  if (link == links_.end() || link->second.taken.id != id) return {.id = id};
  return {.id = id, .expiry = link->second.taken.expiry};
}

// --- Asking for support ---

void SupportKeeper::Ask(runtime::NodeId node, const Link& link) {
  const HostOptions& options = home_.options();
  if (options.support_length == Duration(0)) return;
  const Moment moment = home_.Now();
  if (!moment.time_safe) return;
  const Duration delay = std::min(std::max(link.delay, own_delay_), options.replica.lease);
  const Duration length =
      options.support_length + (moment.now.latest - moment.now.earliest) + delay + lease_slack();
  wire::MessageBatch batch;
  wire::SupportRequest& request = *batch.mutable_support_request();
  request.mutable_vote()->set_expiry((moment.now.earliest + length).nanoseconds());
  request.mutable_vote()->set_length_ns(length.count());
  request.set_incarnation(incarnation_);
  request.set_sent_at(moment.monotonic.nanoseconds());
  Send(node, batch);
}

void SupportKeeper::OnReply(runtime::NodeId giver, const wire::SupportReply& reply, Link* link) {
  const wire::SupportRequest& request = reply.request();
  if (request.incarnation() != incarnation_ || reply.id() == 0) return;
  const Moment moment = home_.Now();
  const MonotonicTime sent_at(request.sent_at());
  const Timestamp expiry(request.vote().expiry());
  Taken& taken = link->taken;
  if (SupportId(reply.id()) != taken.id) {
    if (taken.expiry != nullptr && sent_at < taken.since) return;  // A late reply.
    // The votes that rest on the old support keep its last expiry.
    taken = {SupportId(reply.id()), std::make_shared<Timestamp>(expiry), moment.monotonic};
    listener_.SupportReplaced(giver);
  }
  *taken.expiry = std::max(*taken.expiry, expiry);
  // Earlier requests may have waited for the peer to start, which says nothing about the link.
  if (sent_at < taken.since) return;
  link->round_trip.Add(moment.monotonic - sent_at, moment.monotonic);
  link->delay = std::max(link->delay, moment.monotonic - sent_at);
}

// --- Giving support ---

void SupportKeeper::Hear(runtime::NodeId node, uint64_t incarnation, Link* link) {
  Given& given = link->given;
  const MonotonicTime now = runtime::Now();
  if (given.incarnation != incarnation) {
    Withdraw(node, "it has restarted", &given);
  } else if (given.id == SupportId()) {
    // The peer was taken for dead, and was only slow. Wait longer next time.
    link->delay = std::max(link->delay, now - given.heard_at);
    peer_slack_.NoteLoss(now);
  }
  // A new support counts for nothing until the peer asks for its renewal.
  while (given.id == SupportId()) {
    given = {.id = SupportId(incarnation_ + ++supports_given_),
             .incarnation = incarnation,
             .length = home_.options().support_length,
             .asked_at = now};
  }
  given.heard_at = now;
  given.refuses = false;
}

void SupportKeeper::OnRequest(runtime::NodeId asker, const wire::SupportRequest& request,
                              Link* link) {
  const Duration length(request.vote().length_ns());
  if (length < Duration(0) || length > kLengthMax) return home_.instruments().messages_bad.Add();
  const Moment moment = home_.Now();
  if (!moment.time_safe) return;
  Hear(asker, request.incarnation(), link);
  Given& given = link->given;
  // PX-LEASE: the same bounds as for a vote.
  given.end.held_until = std::max(given.end.held_until, moment.now.latest + length);
  given.end.expiry = std::max(given.end.expiry, Timestamp(request.vote().expiry()));
  given.length = length;
  given.asked_at = moment.monotonic;
  wire::MessageBatch batch;
  batch.mutable_support_reply()->set_id(given.id.value());
  *batch.mutable_support_reply()->mutable_request() = request;
  Send(asker, batch);
}

void SupportKeeper::Watch(runtime::NodeId node, Link* link) {
  Given& given = link->given;
  if (given.id == SupportId()) return;
  const HostOptions& options = home_.options();
  const MonotonicTime now = runtime::Now();
  // The next round would come after the support's end.
  if (given.refuses && now + options.support_every >= given.asked_at + given.length) {
    return Withdraw(node, "it refuses connections", &given);
  }
  const Duration delay = std::max(own_delay_, link->delay - link->round_trip.value());
  const Duration patience = options.support_length / 2 + kPatiencePerDelay * delay;
  if (now - given.heard_at > given.length + patience) return Withdraw(node, "it is silent", &given);
  const bool overdue = now - given.heard_at > options.support_every * 3 / 2;
  if (overdue && !scope_.closed() && !std::exchange(link->probing, true)) scope_.Spawn(Probe(node));
}

// The machine of a dead process refuses the call. A process that is only slow leaves it unanswered.
runtime::Task<void> SupportKeeper::Probe(runtime::NodeId node) {
  Link& link = links_.at(node);
  const MonotonicTime begin = runtime::Now();
  const absl::StatusOr<std::string> reply = co_await home_.world().network().Call(
      node, kProbeMethod, "", home_.options().call_timeout, runtime::Lane::kShared);
  link.probing = false;
  link.given.refuses = absl::IsUnavailable(reply.status()) && link.given.heard_at < begin;
}

void SupportKeeper::Withdraw(runtime::NodeId node, const char* why, Given* given) {
  if (given->id == SupportId()) return;
  home_.world().log().Write(runtime::Severity::kInfo, "paxos.support_withdrawn",
                            {{"peer", node.value()}, {"why", why}});
  home_.world().experiments().Probe("paxos.support_withdrawn");
  listener_.SupportWithdrawn(given->id, given->end);
  // PX-SUPPORT: the peer must not take the next support for a renewal of this one.
  given->id = {};
  given->end = {};
}

}  // namespace paxos
