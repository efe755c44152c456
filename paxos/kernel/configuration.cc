#include "paxos/kernel/configuration.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/check.h"
#include "runtime/base/status_macros.h"

namespace paxos {
namespace {

absl::Status Invalid(const std::string& why) { return absl::InvalidArgumentError(why); }

absl::Status PairMustEndFirst() {
  return Invalid("one voter is replacing another, and one of the two must be removed first");
}

}  // namespace

const char* MemberRoleName(MemberRole role) {
  static constexpr const char* kNames[] = {"replica", "witness", "read-only replica"};
  return kNames[static_cast<size_t>(role)];
}

Configuration::Configuration(std::vector<Member> members, ReplicaId next_replica)
    : members_(std::move(members)), next_replica_(next_replica) {
  std::sort(members_.begin(), members_.end(),
            [](const Member& a, const Member& b) { return a.replica < b.replica; });
  CountVoters();
}

Configuration Configuration::Initial(const std::vector<runtime::NodeId>& nodes) {
  std::vector<Member> members;
  uint32_t id = 0;
  for (const runtime::NodeId node : nodes) members.push_back({ReplicaId(++id), node, true});
  Configuration configuration(std::move(members), ReplicaId(id + 1));
  CHECK(configuration.Validate().ok()) << configuration;
  return configuration;
}

const Member* Configuration::Find(ReplicaId replica) const {
  for (const Member& member : members_) {
    if (member.replica == replica) return &member;
  }
  return nullptr;
}

const Member* Configuration::FindNode(runtime::NodeId node) const {
  for (const Member& member : members_) {
    if (member.node == node) return &member;
  }
  return nullptr;
}

bool Configuration::IsVoter(ReplicaId replica) const {
  const Member* const member = Find(replica);
  return member != nullptr && member->voter;
}

bool Configuration::MayLead(ReplicaId replica) const {
  const Member* const member = Find(replica);
  return member != nullptr && member->may_lead();
}

bool Configuration::HasWitness() const { return !std::ranges::all_of(members_, &Member::has_rows); }

Configuration Configuration::WithoutLearners() const {
  std::vector<Member> staying;
  for (const Member& member : members_) {
    if (!member.learner()) staying.push_back(member);
  }
  return {std::move(staying), next_replica_};
}

bool Configuration::HasMajority(const std::set<ReplicaId>& replicas) const {
  return HasMajorityOf([&](const Member& member) { return replicas.contains(member.replica); });
}

absl::Status Configuration::AddLearner(runtime::NodeId node, MemberRole role) {
  if (const Member* const member = FindNode(node)) {
    return Invalid(absl::StrCat("node ", node.value(), " is a member already, as replica ",
                                member->replica.value()));
  }
  if (members_.size() >= kMembersMax) {
    return Invalid(absl::StrCat("a group has at most ", kMembersMax, " members"));
  }
  members_.push_back({next_replica_, node, false, role});
  next_replica_ = ReplicaId(next_replica_.value() + 1);
  return absl::OkStatus();
}

absl::Status Configuration::Promote(ReplicaId learner, ReplicaId replaced) {
  const Member* const found = Find(learner);
  if (found == nullptr)
    return Invalid(absl::StrCat("replica ", learner.value(), " is not a member"));
  if (found->voter) return Invalid(absl::StrCat("replica ", learner.value(), " is a voter"));
  if (!found->learner()) return Invalid("a read-only replica never votes");
  if (joint_) return PairMustEndFirst();
  const bool pairs = replaced != ReplicaId();
  if (pairs && (!IsVoter(replaced) || voters_ % 2 == 0))
    return Invalid("a learner can replace only one of an odd number of voters");
  for (Member& member : members_) {
    member.voter |= member.replica == learner;
    member.paired = pairs && (member.replica == learner || member.replica == replaced);
  }
  CountVoters();
  return absl::OkStatus();
}

absl::Status Configuration::Remove(ReplicaId replica) {
  if (Find(replica) == nullptr) {
    return Invalid(absl::StrCat("replica ", replica.value(), " is not a member"));
  }
  if (IsVoter(replica) && voters_ == 1) {
    return Invalid(absl::StrCat("replica ", replica.value(), " is the only voter"));
  }
  if (MayLead(replica) && std::ranges::count_if(members_, &Member::may_lead) == 1) {
    return Invalid(absl::StrCat("replica ", replica.value(), " is the only voter with rows"));
  }
  if (joint_ && IsVoter(replica)) {
    if (!Find(replica)->paired) return PairMustEndFirst();
    for (Member& member : members_) member.paired = false;
  }
  std::erase_if(members_, [replica](const Member& member) { return member.replica == replica; });
  CountVoters();
  return absl::OkStatus();
}

absl::Status Configuration::CheckStepTo(const Configuration& next) const {
  RETURN_IF_ERROR(next.Validate());
  if (next.next_replica_ < next_replica_) return Invalid("replica ids are never given twice");
  size_t steps = 0;
  for (const Member& member : members_) {
    const Member* const then = next.Find(member.replica);
    if (then == nullptr || then->voter != member.voter) ++steps;
    if (then != nullptr && then->node != member.node) return Invalid("a replica never moves");
    if (then != nullptr && then->role != member.role) return Invalid("a replica keeps its role");
    if (then != nullptr && member.voter && !then->voter) return Invalid("a voter is never demoted");
  }
  for (const Member& member : next.members_) {
    if (Find(member.replica) != nullptr) continue;
    ++steps;
    if (member.voter) return Invalid("a new member begins as a learner");
    if (member.replica < next_replica_) return Invalid("replica ids are never given twice");
  }
  if (steps > 1) return Invalid("members change one at a time");
  return CheckPairStepTo(next);
}

// The smaller majorities of a joint configuration intersect only those of the configurations that
// lack one of its pair.
absl::Status Configuration::CheckPairStepTo(const Configuration& next) const {
  const auto pair_is_in = [](const Configuration& joint, const Configuration& other) {
    return std::ranges::all_of(joint.members_, [&other](const Member& member) {
      return !member.paired || other.IsVoter(member.replica);
    });
  };
  const auto stays_paired = [&next](const Member& member) {
    const Member* const then = next.Find(member.replica);
    return !member.paired || (then != nullptr && then->paired);
  };
  if (joint_ && next.joint_)
    return std::ranges::all_of(members_, stays_paired) ? absl::OkStatus() : PairMustEndFirst();
  if (joint_ && pair_is_in(*this, next)) return PairMustEndFirst();
  if (next.joint_ && pair_is_in(next, *this)) return Invalid("a pair begins with a promotion");
  return absl::OkStatus();
}

absl::Status Configuration::Validate() const {
  if (voters_ == 0) return Invalid("a group needs a voter");
  if (std::ranges::none_of(members_, &Member::may_lead)) {
    return Invalid("a group needs a voter with rows");
  }
  if (members_.size() > kMembersMax) return Invalid("too many members");
  std::set<runtime::NodeId> nodes;
  ReplicaId last;
  for (const Member& member : members_) {
    if (member.replica <= last) return Invalid("replica ids are above 0 and differ");
    last = member.replica;
    if (member.voter && member.role == MemberRole::kReadOnly) {
      return Invalid("a read-only replica never votes");
    }
    if (member.node == runtime::NodeId() || !nodes.insert(member.node).second) {
      return Invalid("each member has a node of its own");
    }
  }
  const auto is_paired_voter = [](const Member& member) { return member.paired && member.voter; };
  if (joint_ && (std::ranges::count_if(members_, &Member::paired) != 2 ||
                 std::ranges::count_if(members_, is_paired_voter) != 2 || voters_ % 2 == 1)) {
    return Invalid("a pair consists of two of an even number of voters");
  }
  if (next_replica_ <= last) return Invalid("the next replica id was given already");
  return absl::OkStatus();
}

void Configuration::CountVoters() {
  voters_ = static_cast<size_t>(std::count_if(members_.begin(), members_.end(),
                                              [](const Member& member) { return member.voter; }));
  joint_ = std::ranges::any_of(members_, &Member::paired);
}

std::ostream& operator<<(std::ostream& out, const Configuration& configuration) {
  const char* separator = "";
  for (const Member& member : configuration.members_) {
    out << separator << (member.learner() ? "learner " : "") << (member.paired ? "paired " : "");
    if (member.role != MemberRole::kFull) out << MemberRoleName(member.role) << " ";
    out << member.replica << "@" << member.node;
    separator = ", ";
  }
  return out;
}

}  // namespace paxos
