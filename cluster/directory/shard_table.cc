#include "cluster/directory/shard_table.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <limits>

namespace cluster {

using storage::GroupId;
using txn::ShardLocation;

namespace {

ShardLocation LocationOf(const ShardRecord& shard) {
  ShardLocation location{.group = shard.group,
                         .range = shard.descriptor.keys.span(),
                         .generation = shard.descriptor.generation};
  for (const paxos::MemberRole role : {paxos::MemberRole::kFull, paxos::MemberRole::kReadOnly}) {
    for (const paxos::Member& member : shard.configuration.members()) {
      if (member.role == role) location.nodes.push_back(member.node);
    }
  }
  return location;
}

}  // namespace

const ShardRecord* ShardTable::FindRecord(GroupId group) const {
  const auto found = by_group_.find(group);
  return found == by_group_.end() ? nullptr : &found->second;
}

bool ShardTable::IsNews(const ShardRecord& shard) const {
  const ShardRecord* const known = FindRecord(shard.group);
  return known == nullptr || shard.descriptor.generation > known->descriptor.generation ||
         shard.configured_at > known->configured_at;
}

bool ShardTable::Merge(const ShardRecord& shard) {
  if (!IsNews(shard)) return false;
  const ShardRecord* const known = FindRecord(shard.group);
  ShardRecord merged = known == nullptr ? shard : *known;
  if (shard.configured_at > merged.configured_at) {
    merged.configuration = shard.configuration;
    merged.configured_at = shard.configured_at;
  }
  if (known == nullptr || shard.descriptor.generation > known->descriptor.generation) {
    for (const storage::KeyRange& range : merged.descriptor.keys)
      by_start_.Erase({range.start, shard.group});
    merged.descriptor = shard.descriptor;
    for (const storage::KeyRange& range : merged.descriptor.keys)
      by_start_.Put({range.start, shard.group}, {});
  }
  by_group_.Put(shard.group, std::move(merged));
  return true;
}

ShardTable::ByStart::Iterator ShardTable::FirstAfter(const storage::Key& key) const {
  return by_start_.lower_bound({key, GroupId(std::numeric_limits<uint64_t>::max())});
}

std::optional<ShardLocation> ShardTable::Before(ByStart::Iterator next) const {
  if (next == by_start_.begin()) return std::nullopt;
  const auto& [start, group] = std::prev(next)->first;
  ShardLocation location = LocationOf(by_group_.at(group));
  location.range.start = start;
  location.range.end = next == by_start_.end() ? storage::Key() : next->first.first;
  return location;
}

std::optional<ShardLocation> ShardTable::Find(const storage::Key& key) const {
  return Before(FirstAfter(key));
}

std::optional<ShardLocation> ShardTable::FindBelow(const storage::Key& end) const {
  return Before(end.empty() ? by_start_.end() : by_start_.lower_bound({end, GroupId()}));
}

std::optional<ShardLocation> ShardTable::FindGroup(GroupId group) const {
  const ShardRecord* const shard = FindRecord(group);
  if (shard == nullptr) return std::nullopt;
  return LocationOf(*shard);
}

std::optional<storage::KeyRange> ShardTable::FindWithin(GroupId group,
                                                        const storage::KeyRange& keys) const {
  const ShardRecord* const shard = FindRecord(group);
  if (shard == nullptr) return std::nullopt;
  const storage::KeySet own = shard->descriptor.keys.Within(keys);
  return own.empty() ? std::nullopt : std::optional(own[0]);
}

std::vector<GroupId> ShardTable::Covering(const storage::KeyRange& range, size_t count_max) const {
  std::vector<GroupId> groups;
  auto at = FirstAfter(range.start);
  if (at != by_start_.begin()) --at;
  for (; at != by_start_.end() && groups.size() < count_max; ++at) {
    if (!range.end.empty() && at->first.first >= range.end) break;
    groups.push_back(at->first.second);
  }
  return groups;
}

bool ShardTable::HasGapBehind(GroupId group) const {
  const ShardRecord* const shard = FindRecord(group);
  if (shard == nullptr) return true;
  return std::ranges::any_of(shard->descriptor.keys, [this](const storage::KeyRange& range) {
    if (range.end.empty()) return false;
    const auto next = by_start_.lower_bound({range.end, GroupId()});
    return next == by_start_.end() || next->first.first != range.end;
  });
}

}  // namespace cluster
