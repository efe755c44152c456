// GroupCaller: sends RPCs to a group's leader, and caches which node leads each group.
//
// Place:       carries the calls that a node's gateway and shards make to leaders. It stays on the
//              loop that created it. The network and the map must outlive it.
// Retries:     a request that certainly had no effect is retried until the deadline, with backoff
//              and jitter. The retry goes to the leader named in the refusal, or to the next member
//              if none is named or the node does not answer. These refusals go to the caller
//              instead: kOverloaded, kWrongRange, kAborted, kTooOld, kInvalid, kUnknown.
// Waiting:     each try sets the request's `wait_max` to slightly less than the remaining time, so
//              that the reason for a timeout arrives before the deadline.
// Failover:    a try at a silent node ends early when the group has a new leader (leader_watch.h).
// Once:        a request that must not arrive twice (kOnce) fails with Refusal::kUnknown as soon as
//              its delivery is uncertain.
// Concurrency: one loop.
#ifndef TXN_CALLS_GROUP_CALLER_H_
#define TXN_CALLS_GROUP_CALLER_H_

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "absl/status/statusor.h"
#include "runtime/base/backoff.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/executor.h"
#include "runtime/world/world.h"
#include "storage/ids.h"
#include "txn/calls/calls.h"
#include "txn/calls/leader_watch.h"
#include "txn/calls/second_try.h"
#include "txn/calls/shard_map.h"

namespace txn {

using runtime::MonotonicTime;

struct GroupCallerOptions {
  // Timeout of one try at a near node. The next try goes to another member.
  runtime::Duration attempt_max = std::chrono::seconds(2);
  // The pause between tries starts at the minimum and doubles, with jitter, up to the maximum.
  runtime::Duration backoff_min = std::chrono::milliseconds(2);
  runtime::Duration backoff_max = std::chrono::milliseconds(200);
};

// Whether a retry, at the same node or another, may succeed.
bool MayBeRepeated(Refusal::Kind kind);

class GroupCaller {
 public:
  enum class Repeat : uint8_t { kSafe, kOnce };

  GroupCaller(runtime::World* world, ShardMap* map, GroupCallerOptions options)
      : world_(*world),
        map_(*map),
        options_(options),
        watch_(world, map,
               [this](storage::GroupId group, runtime::NodeId leader) { Follow(group, leader); }) {}
  GroupCaller(const GroupCaller&) = delete;
  GroupCaller& operator=(const GroupCaller&) = delete;

  // Returns the leader's reply, or a refusal that is not retried. At the deadline, returns kNotNow
  // with the last error.
  template <typename Request, typename Reply>
  runtime::Task<absl::StatusOr<Reply>> Call(runtime::Method<Request, Reply> method,
                                            storage::GroupId group, Request request,
                                            MonotonicTime deadline, Repeat repeat = Repeat::kSafe);
  // Like Call(), for a request that may keep its leader busy for long. Its first try at the leader
  // lasts until the deadline, and the later tries run beside it (TX-PATIENT).
  template <typename Request, typename Reply>
  runtime::Task<absl::StatusOr<Reply>> CallPatiently(runtime::Method<Request, Reply> method,
                                                     storage::GroupId group, Request request,
                                                     MonotonicTime deadline);
  // Like Call(), but `send(node, wait_max, timeout)` returns the task of each try.
  template <typename Reply, typename Send>
  runtime::Task<absl::StatusOr<Reply>> CallWith(storage::GroupId group, Send send,
                                                MonotonicTime deadline, Repeat repeat) {
    return Try<Reply>(group, std::move(send), deadline, repeat, AttemptMax());
  }
  // Like CallPatiently(), but with a `send` as in CallWith(). The second try uses a copy of it.
  template <typename Reply, typename Send>
  runtime::Task<absl::StatusOr<Reply>> CallPatientlyWith(storage::GroupId group, Send send,
                                                         MonotonicTime deadline);

  // Returns the last known leader, or else any member; nullopt if the map lacks the group.
  std::optional<runtime::NodeId> LeaderOf(storage::GroupId group) const;
  std::optional<runtime::NodeId> KnownLeader(storage::GroupId group) const {
    return leaders_.contains(group) ? std::optional(leaders_.at(group)) : std::nullopt;
  }
  // Whether this node is the last known leader.
  bool LeadsHere(storage::GroupId group) const {
    return leaders_.contains(group) && leaders_.at(group) == world_.node();
  }
  // Records a hint about the group's leader. Node 0 means unknown and is ignored.
  void Learn(storage::GroupId group, runtime::NodeId leader) {
    if (leader != runtime::NodeId()) Follow(group, leader);
  }
  // For requests that are sent to a leader without Call().
  LeaderWatch& watch() { return watch_; }

 private:
  // The action to take after an attempt.
  struct Next {
    bool again = false;
    absl::Status end = {};  // The call's final status, if `again` is false.
  };
  // The retry state of one call.
  struct Tries {
    runtime::Backoff backoff;
    int failures = 0;
    bool hurried = false;  // The last try followed a redirection without a pause.
    absl::Status last = {};
  };

  // Returns the `send` of a request that always travels as a message.
  template <typename Request, typename Reply>
  auto SenderOf(runtime::Method<Request, Reply> method, storage::GroupId group, Request request);
  // Sends the request until it is answered. Each try lasts at most `attempt_max`.
  template <typename Reply, typename Send>
  runtime::Task<absl::StatusOr<Reply>> Try(storage::GroupId group, Send send,
                                           MonotonicTime deadline, Repeat repeat,
                                           runtime::Duration attempt_max);
  runtime::Task<Next> Judge(storage::GroupId group, runtime::NodeId asked, absl::Status error,
                            MonotonicTime deadline, Repeat repeat, Tries* tries);
  // NET-DISTANCE: a try may need a trip to the leader, its replication, and a trip of the leader's.
  runtime::Duration AttemptMax() const {
    return options_.attempt_max + 3 * world_.network().round_trip();
  }
  static absl::Status Late(storage::GroupId group, const Tries& tries);
  // Refreshes a map that lacks the group, such as the child of a recent split on other nodes.
  runtime::Task<absl::Status> Locate(storage::GroupId group, runtime::Duration left);
  void Follow(storage::GroupId group, runtime::NodeId leader) { leaders_[group] = leader; }
  // Directs later calls to the member after `node`.
  void PassBy(storage::GroupId group, runtime::NodeId node);

  runtime::World& world_;
  ShardMap& map_;
  const GroupCallerOptions options_;
  std::map<storage::GroupId, runtime::NodeId> leaders_;  // Each group's last known leader.
  LeaderWatch watch_;
};

template <typename Request, typename Reply>
auto GroupCaller::SenderOf(runtime::Method<Request, Reply> method, storage::GroupId group,
                           Request request) {
  request.set_group(group.value());
  return [this, method, request = std::move(request)](runtime::NodeId node,
                                                      [[maybe_unused]] runtime::Duration wait_max,
                                                      runtime::Duration timeout) mutable {
    if constexpr (requires { request.set_wait_max(int64_t{}); }) {
      request.set_wait_max(wait_max.count());
    }
    return CallNode(&world_.network(), method, node, request, timeout);
  };
}

template <typename Request, typename Reply>
runtime::Task<absl::StatusOr<Reply>> GroupCaller::Call(runtime::Method<Request, Reply> method,
                                                       storage::GroupId group, Request request,
                                                       MonotonicTime deadline, Repeat repeat) {
  return CallWith<Reply>(group, SenderOf(method, group, std::move(request)), deadline, repeat);
}

template <typename Request, typename Reply>
runtime::Task<absl::StatusOr<Reply>> GroupCaller::CallPatiently(
    runtime::Method<Request, Reply> method, storage::GroupId group, Request request,
    MonotonicTime deadline) {
  return CallPatientlyWith<Reply>(group, SenderOf(method, group, std::move(request)), deadline);
}

template <typename Reply, typename Send>
runtime::Task<absl::StatusOr<Reply>> GroupCaller::CallPatientlyWith(storage::GroupId group,
                                                                    Send send,
                                                                    MonotonicTime deadline) {
  auto first = Try<Reply>(group, send, deadline, Repeat::kSafe, runtime::Duration::max());
  auto second = [this, group, send = std::move(send), deadline]() mutable {
    if (const std::optional<runtime::NodeId> silent = LeaderOf(group)) PassBy(group, *silent);
    return CallWith<Reply>(group, std::move(send), deadline, Repeat::kSafe);
  };
  return WithSecondTry(std::move(first), AttemptMax(), std::move(second));
}

template <typename Reply, typename Send>
runtime::Task<absl::StatusOr<Reply>> GroupCaller::Try(storage::GroupId group, Send send,
                                                      MonotonicTime deadline, Repeat repeat,
                                                      runtime::Duration attempt_max) {
  Tries tries{.backoff = {options_.backoff_min, options_.backoff_max}};
  while (true) {
    const runtime::Duration left = deadline - runtime::Executor::Current().Now();
    if (left <= runtime::Duration(0)) co_return Late(group, tries);
    const std::optional<runtime::NodeId> node = LeaderOf(group);
    if (!node) {
      CO_RETURN_IF_ERROR(co_await Locate(group, left));
      continue;
    }
    // The lock wait may take the time of the whole call. A try that times out earlier is retried
    // and keeps its place in the lock queue, which is ordered by age (TX-LOCKS).
    absl::StatusOr<Reply> reply = co_await watch_.Run(
        group, *node, send(*node, left - left / 16, std::min(left, attempt_max)));
    if (reply.ok()) {
      Follow(group, *node);
      co_return reply;
    }
    const Next next = co_await Judge(group, *node, reply.status(), deadline, repeat, &tries);
    if (!next.again) co_return next.end;
  }
}

}  // namespace txn

#endif  // TXN_CALLS_GROUP_CALLER_H_
