#include "txn/calls/group_caller.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "runtime/base/random.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/experiments.h"
#include "txn/calls/no_memory.h"

namespace txn {

using runtime::Duration;
using runtime::NodeId;
using runtime::Task;
using storage::GroupId;

namespace {

// A refresh waits for every node, although the first answer usually suffices.
constexpr Duration kLocateMax = std::chrono::milliseconds(200);
// The pauses stay short for this many tries without a leader, which outlast an ordinary election.
constexpr int kElectionTries = 64;

std::string Name(GroupId group) { return absl::StrCat("group ", group.value()); }

}  // namespace

bool MayBeRepeated(Refusal::Kind kind) {
  return kind == Refusal::Kind::kNotLeader || kind == Refusal::Kind::kNotNow ||
         kind == Refusal::Kind::kNotSafeYet;
}

std::optional<NodeId> GroupCaller::LeaderOf(GroupId group) const {
  if (const auto found = leaders_.find(group); found != leaders_.end()) return found->second;
  const std::optional<ShardLocation> location = map_.FindGroup(group);
  if (!location || location->nodes.empty()) return std::nullopt;
  return location->nodes.front();
}

Task<GroupCaller::Next> GroupCaller::Judge(GroupId group, NodeId asked, absl::Status error,
                                           MonotonicTime deadline, Repeat repeat, Tries* tries) {
  const std::optional<Refusal> refusal = RefusalOf(error);
  if (refusal && (!MayBeRepeated(refusal->kind) || refusal->installing)) {
    co_return Next{.end = std::move(error)};
  }
  if (!refusal && repeat == Repeat::kOnce) {
    co_return Next{.end = Refuse(Refusal::Kind::kUnknown, error.message())};
  }
  // A cancellation by the caller is no evidence that the node has failed.
  const runtime::CancelScope* const cancel = co_await runtime::CurrentCancelScope();
  if (cancel != nullptr && cancel->cancelled()) co_return Next{.end = cancel->reason()};
  KeepReason(error, &tries->last);
  const bool redirected = refusal && refusal->leader != NodeId() && refusal->leader != asked;
  if (redirected) {
    Follow(group, refusal->leader);
  } else if (!refusal || refusal->kind == Refusal::Kind::kNotLeader) {
    PassBy(group, asked);
  }
  // A redirection is followed at once, unless it answers another one.
  tries->hurried = redirected && !tries->hurried;
  if (tries->hurried) co_return Next{.again = true};
  const bool seeks_leader = !refusal || refusal->kind == Refusal::Kind::kNotLeader;
  if (seeks_leader && ++tries->failures < kElectionTries) {
    tries->backoff.ShortenTo(options_.backoff_max / 4);
  }
  const Duration pause = tries->backoff.NextWithJitter(world_.random());
  const MonotonicTime now = runtime::Executor::Current().Now();
  absl::Status slept = co_await runtime::SleepUntil(std::min(now + pause, deadline));
  if (!slept.ok()) co_return Next{.end = std::move(slept)};
  co_return Next{.again = true};
}

void GroupCaller::PassBy(GroupId group, NodeId node) {
  // Another call, or the watch, may have found the leader meanwhile.
  if (LeaderOf(group) != node) return;
  const std::optional<ShardLocation> location = map_.FindGroup(group);
  if (!location || location->nodes.empty()) {
    leaders_.erase(group);
    return;
  }
  const auto here = std::find(location->nodes.begin(), location->nodes.end(), node);
  const bool wraps = here == location->nodes.end() || std::next(here) == location->nodes.end();
  Follow(group, wraps ? location->nodes.front() : *std::next(here));
}

absl::Status GroupCaller::Late(GroupId group, const Tries& tries) {
  return Refuse(Refusal::Kind::kNotNow,
                tries.last.ok()
                    ? absl::StrCat(Name(group), " could not be asked in time")
                    : absl::StrCat(Name(group),
                                   " did not answer in time: ", std::string(tries.last.message())));
}

Task<absl::Status> GroupCaller::Locate(GroupId group, Duration left) {
  world_.experiments().Probe("txn.group_not_in_map");
  const Duration patience = kLocateMax + 2 * world_.network().round_trip();
  (co_await runtime::WithTimeout(std::min(left, patience), map_.Refresh(group, 0))).IgnoreError();
  if (LeaderOf(group)) co_return absl::OkStatus();
  co_return Refuse(Refusal::Kind::kNotNow,
                   absl::StrCat("the location of ", Name(group), " is not known"));
}

}  // namespace txn
