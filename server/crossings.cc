#include "server/crossings.h"

#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace server {
namespace {

using RegionSet = std::set<std::string>;

std::string RegionIn(const cluster::Directory& directory, runtime::NodeId node) {
  const auto found = directory.nodes().find(node);
  return found == directory.nodes().end() ? "" : found->second.region;
}

// Returns the regions of the shard's voters, or none if `home` alone has a majority.
RegionSet RegionsForMajority(const cluster::Directory& directory, storage::GroupId group,
                             const std::string& home) {
  const auto shard = directory.shards().find(group);
  if (shard == directory.shards().end()) return {};
  RegionSet regions;
  std::set<paxos::ReplicaId> at_home;
  for (const paxos::Member& member : shard->second.configuration.members()) {
    if (!member.voter) continue;
    if (*regions.insert(RegionIn(directory, member.node)).first == home)
      at_home.insert(member.replica);
  }
  return shard->second.configuration.HasMajority(at_home) ? RegionSet() : regions;
}

}  // namespace

std::vector<std::string> FindCrossings(const cluster::Directory& directory, runtime::NodeId gateway,
                                       const std::vector<txn::TimelineStep>& steps) {
  using enum txn::TimelineStep::Kind;
  RegionSet participants;
  for (const txn::TimelineStep& step : steps) {
    if (step.kind == kParticipantPrepare) participants.insert(RegionIn(directory, step.leader));
  }
  std::vector<std::string> crossings;
  for (const txn::TimelineStep& step : steps) {
    const std::string leader = RegionIn(directory, step.leader);
    RegionSet others;
    if (step.kind == kRead || step.kind == kLock || step.kind == kWay ||
        step.kind == kParticipantPrepare) {
      others = {RegionIn(directory, step.gateway != runtime::NodeId() ? step.gateway : gateway)};
    }
    if (step.kind == kPrepare) others = participants;
    if (step.kind == kReplication) others = RegionsForMajority(directory, step.group, leader);
    others.erase(leader);
    others.erase("");
    std::string& text = crossings.emplace_back();
    if (leader.empty() || others.empty()) continue;
    text = step.kind == kReplication ? absl::StrCat(leader, " to ", absl::StrJoin(others, ", "))
                                     : absl::StrCat(absl::StrJoin(others, ", "), " to ", leader);
  }
  return crossings;
}

}  // namespace server
