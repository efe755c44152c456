#include "txn/leader/reshaping.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "txn/shard/errors.h"

namespace txn {

absl::Status CheckGeneration(GroupId group, const ShardDescriptor& shard, uint64_t generation) {
  if (shard.generation == generation) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("shard ", group.value(), " has changed since the order was made for generation ",
                   generation, ": it is of generation ", shard.generation, " now"));
}

namespace {

bool SameMembers(const paxos::Configuration& a, const paxos::Configuration& b) {
  const auto has = [&b](const paxos::Member& member) {
    const paxos::Member* const other = b.FindNode(member.node);
    return other != nullptr && other->role == member.role && !other->learner() && !member.learner();
  };
  return a.members().size() == b.members().size() && std::ranges::all_of(a.members(), has);
}

}  // namespace

absl::Status CheckSplit(GroupId group, const ShardDescriptor& shard, const SplitOrder& order) {
  if (order.child == GroupId() || order.child == group) {
    return absl::InvalidArgumentError("a shard is split into itself and one with a new number");
  }
  if (const absl::Status fenced = CheckGeneration(group, shard, order.generation); !fenced.ok()) {
    return fenced;
  }
  if (order.at == shard.keys.span().start) {
    return absl::InvalidArgumentError(absl::StrCat(
        "shard ", group.value(), " begins at this key already: there is nothing to split off"));
  }
  if (!shard.keys.span().Contains(order.at)) {
    return absl::InvalidArgumentError(absl::StrCat("shard ", group.value(),
                                                   " cannot be split at a key that it does not "
                                                   "have: it has ",
                                                   PrintRanges(shard.keys)));
  }
  if (order.GivenBy(shard).empty()) {
    return absl::InvalidArgumentError(
        absl::StrCat("shard ", group.value(), " has none of the keys that are to be split off"));
  }
  return absl::OkStatus();
}

absl::Status CheckDivide(GroupId group, const ShardDescriptor& shard, const Divide& order) {
  RETURN_IF_ERROR(CheckGeneration(group, shard, order.generation));
  if (order.undo ? shard.keys.UnitedAt(order.at) : shard.keys.DividedAt(order.at))
    return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat("shard ", group.value(),
                                                 order.undo
                                                     ? " has no two ranges that touch at this key"
                                                     : " has no range with this key inside it"));
}

absl::Status CheckMerge(const MergePartner& left, const MergePartner& right,
                        const MergeOrder& order, bool range_sets) {
  if (left.group == right.group) {
    return absl::InvalidArgumentError("a shard cannot be merged with itself");
  }
  if (const absl::Status fenced = CheckGeneration(left.group, left.shard, order.generation);
      !fenced.ok()) {
    return fenced;
  }
  if (const absl::Status fenced = CheckGeneration(right.group, right.shard, order.right_generation);
      !fenced.ok()) {
    return fenced;
  }
  if (left.shard.keys.empty() || right.shard.keys.empty()) {
    return absl::InvalidArgumentError("a shard without keys cannot be merged");
  }
  const Key& end = left.shard.keys.span().end;
  if (!range_sets && (end.empty() || end != right.shard.keys.span().start)) {
    return absl::InvalidArgumentError(absl::StrCat("shard ", right.group.value(),
                                                   " does not begin where shard ",
                                                   left.group.value(), " ends"));
  }
  if (!SameMembers(left.members, right.members)) {
    return absl::FailedPreconditionError(
        absl::StrCat("shards ", left.group.value(), " and ", right.group.value(),
                     " cannot be merged while their voters are not on the same nodes"));
  }
  return absl::OkStatus();
}

}  // namespace txn
