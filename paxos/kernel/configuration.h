// Configuration: the membership of a group (PX-RECONFIG). It is chosen in the group's own log. A
// configuration chosen in slot c takes effect at slot c + 1.
//
// While one voter replaces another, the two are a *pair*, and the configuration is *joint*. A
// majority is then any set that is one both without the old voter and without the new one. So the
// group survives the loss of both, which four equal voters would not.
#ifndef PAXOS_KERNEL_CONFIGURATION_H_
#define PAXOS_KERNEL_CONFIGURATION_H_

#include <cstddef>
#include <cstdint>
#include <ostream>
#include <set>
#include <vector>

#include "absl/status/status.h"
#include "paxos/kernel/ballot.h"
#include "runtime/base/strong_id.h"

namespace paxos {

// What a member is for. A replica keeps its role for life. The numbers are stored and sent.
enum class MemberRole : uint8_t {
  kFull = 0,      // Stores the rows. As a voter it may lead.
  kWitness = 1,   // Votes and keeps the log, but stores no rows and never leads (PX-WITNESS).
  kReadOnly = 2,  // Stores the rows and serves reads, but never votes (PX-READ-ONLY).
};

// Returns "replica", "witness" or "read-only replica".
const char* MemberRoleName(MemberRole role);

struct Member {
  // Whether the member has been added to become a voter, and is not yet promoted.
  bool learner() const { return !voter && role != MemberRole::kReadOnly; }
  bool may_lead() const { return voter && role == MemberRole::kFull; }
  bool has_rows() const { return role != MemberRole::kWitness; }

  ReplicaId replica;
  runtime::NodeId node;
  // False for a learner and for a read-only replica. Both receive the log.
  bool voter = true;
  MemberRole role = MemberRole::kFull;
  bool paired = false;

  friend bool operator==(const Member&, const Member&) = default;
};

class Configuration {
 public:
  static constexpr size_t kMembersMax = 15;

  Configuration() = default;
  // `members` may be in any order. `next_replica` must exceed every id ever assigned.
  Configuration(std::vector<Member> members, ReplicaId next_replica);
  // Returns a new group's configuration: voters with the ids 1, 2, ... on `nodes`.
  static Configuration Initial(const std::vector<runtime::NodeId>& nodes);

  // The members, sorted by replica id.
  const std::vector<Member>& members() const { return members_; }
  ReplicaId next_replica() const { return next_replica_; }
  const Member* Find(ReplicaId replica) const;  // Returns null for a non-member.
  const Member* FindNode(runtime::NodeId node) const;
  bool IsVoter(ReplicaId replica) const;
  bool MayLead(ReplicaId replica) const;
  bool HasWitness() const;
  Configuration WithoutLearners() const;
  // The number of voters, including witnesses.
  size_t voters() const { return voters_; }
  // Any set of this many voters is a majority. In a joint configuration, some smaller ones are too.
  size_t majority() const { return voters_ / 2 + 1; }
  bool joint() const { return joint_; }
  // Whether `replicas` includes a majority of the voters.
  bool HasMajority(const std::set<ReplicaId>& replicas) const;
  // The same for the members for which `counts` returns true. It is called once for each voter.
  template <typename Counts>
  bool HasMajorityOf(Counts counts) const {
    size_t votes = 0;
    size_t unpaired = 0;
    for (const Member& member : members_) {
      if (!member.voter || !counts(member)) continue;
      ++votes;
      unpaired += member.paired ? 0 : 1;
    }
    return votes >= majority() || (joint_ && unpaired == voters_ / 2);
  }

  // Each change affects one member, so that old and new majorities intersect. An invalid change
  // returns INVALID_ARGUMENT with the reason. Every member begins without a vote, and a read-only
  // replica is never promoted.
  absl::Status AddLearner(runtime::NodeId node, MemberRole role = MemberRole::kFull);
  // If `replaced` is set, the learner and that voter become a pair, which needs an odd number of
  // voters before. The next change of the voters must remove one of the two.
  absl::Status Promote(ReplicaId learner, ReplicaId replaced = ReplicaId());
  absl::Status Remove(ReplicaId replica);

  // Returns OK if `next` differs by at most one of the changes above. Configurations from the disk
  // and the network are checked too.
  absl::Status CheckStepTo(const Configuration& next) const;
  absl::Status Validate() const;

  friend bool operator==(const Configuration&, const Configuration&) = default;
  friend std::ostream& operator<<(std::ostream& out, const Configuration& configuration);

 private:
  void CountVoters();
  absl::Status CheckPairStepTo(const Configuration& next) const;

  std::vector<Member> members_;
  ReplicaId next_replica_;
  size_t voters_ = 0;
  bool joint_ = false;
};

}  // namespace paxos

#endif  // PAXOS_KERNEL_CONFIGURATION_H_
