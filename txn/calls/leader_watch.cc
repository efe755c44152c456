#include "txn/calls/leader_watch.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "txn/calls/calls.h"

namespace txn {

using runtime::Executor;
using runtime::NodeId;
using storage::GroupId;

namespace {

// The times are those for near nodes (NET-DISTANCE).
constexpr runtime::Duration kSlowAfter = std::chrono::milliseconds(250);
constexpr runtime::Duration kPollEvery = std::chrono::milliseconds(100);
constexpr runtime::Duration kPollTimeout = std::chrono::seconds(1);

}  // namespace

LeaderWatch::Watched::Watched(LeaderWatch* owner, GroupId called_group, NodeId called_node,
                              runtime::CancelScope* parent)
    : watch(*owner), group(called_group), node(called_node), scope(parent) {
  // A healthy call takes a trip to the leader and its replication.
  const runtime::Duration healthy = 2 * watch.world_.network().round_trip();
  Executor::Current().StartTimer(*this, runtime::Now() + kSlowAfter + healthy);
}

LeaderWatch::Watched::~Watched() {
  if (!polls) return;
  auto& calls = watch.slow_.at(group).calls;
  calls.erase(calls.iterator_to(*this));
  if (calls.empty()) watch.slow_.erase(group);
}

void LeaderWatch::Watched::Fire() {
  watch.OnSlow(this);
  Executor::Current().StartTimer(*this, runtime::Now() + kPollEvery);
}

void LeaderWatch::OnSlow(Watched* call) {
  SlowCalls& slow = slow_[call->group];
  if (!call->polls) {
    call->polls.emplace(Executor::Current());
    slow.calls.push_back(*call);
  }
  if (runtime::Now() < slow.next_poll) return;
  slow.next_poll = runtime::Now() + kPollEvery + world_.network().round_trip() / 2;
  const std::optional<ShardLocation> location = map_.FindGroup(call->group);
  if (!location) return;
  for (const NodeId member : location->nodes) {
    const bool is_news = std::any_of(slow.calls.begin(), slow.calls.end(),
                                     [member](const Watched& one) { return one.node != member; });
    if (is_news) call->polls->Spawn(Poll(call->group, member));
  }
}

runtime::Task<void> LeaderWatch::Poll(GroupId group, NodeId member) {
  proto::ConfirmLeaderRequest request;
  request.set_group(group.value());
  const runtime::Duration timeout = kPollTimeout + world_.network().round_trip();
  const absl::StatusOr<proto::ConfirmLeaderReply> leads =
      co_await CallNode(&world_.network(), kConfirmLeader, member, std::move(request), timeout);
  if (!leads.ok()) co_return;
  found_(group, member);
  for (Watched& call : slow_.at(group).calls) {
    if (call.node == member) continue;
    call.scope.Cancel(absl::UnavailableError(
        absl::StrCat("node ", call.node.value(), " did not answer, and node ", member.value(),
                     " now leads group ", group.value())));
  }
}

}  // namespace txn
