#include "cluster/shard_map_copy.h"

#include <utility>
#include <vector>

#include "runtime/run_on.h"
#include "runtime/sleep.h"
#include "runtime/status_macros.h"

namespace cluster {

using runtime::Task;
using storage::GroupId;
using txn::ShardLocation;
using VersionPtr = ShardMapVersions::VersionPtr;

namespace {

// Making a version takes about a microsecond per shard. This pause, also per shard, keeps a burst
// of changes from occupying loop 0.
constexpr runtime::Duration kFollowPause = std::chrono::microseconds(50);

}  // namespace

VersionPtr ShardMapVersions::Newest() {
  if (newest_ != nullptr && newest_->revision == directory_.revision()) return newest_;
  std::vector<ShardLocation> by_key;
  std::map<GroupId, ShardLocation> by_group;
  for (const auto& [group, shard] : directory_.known().shards()) {
    by_group.emplace(group, *directory_.FindGroup(group));
    std::optional<ShardLocation> routed = directory_.Find(shard.descriptor.range.start);
    if (routed && routed->group == group) by_key.push_back(*std::move(routed));
  }
  newest_ = std::make_shared<const Version>(
      Version{directory_.revision(), txn::StaticShardMap(std::move(by_key)), std::move(by_group)});
  return newest_;
}

Task<absl::StatusOr<VersionPtr>> ShardMapVersions::After(uint64_t known) {
  CO_RETURN_IF_ERROR(co_await directory_.WaitForNews(known));
  co_return Newest();
}

Task<absl::StatusOr<VersionPtr>> ShardMapVersions::Refresh(uint64_t known, GroupId group,
                                                           uint64_t generation) {
  if (directory_.revision() == known) {
    CO_RETURN_IF_ERROR(co_await directory_.Refresh(group, generation));
  }
  co_return Newest();
}

ShardMapCopy::ShardMapCopy(ShardMapVersions* source, VersionPtr first)
    : source_(*source), version_(std::move(first)) {
  following_.Spawn(Follow());
}

std::optional<ShardLocation> ShardMapCopy::FindGroup(GroupId group) const {
  const auto found = version_->by_group.find(group);
  if (found == version_->by_group.end()) return std::nullopt;
  return found->second;
}

Task<absl::Status> ShardMapCopy::Refresh(GroupId group, uint64_t generation) {
  return Adopt(source_.Refresh(version_->revision, group, generation));
}

Task<void> ShardMapCopy::Follow() {
  while ((co_await Adopt(source_.After(version_->revision))).ok()) {
    if (!(co_await runtime::SleepFor(kFollowPause * std::ssize(version_->by_group))).ok()) break;
  }
}

Task<absl::Status> ShardMapCopy::Adopt(Task<absl::StatusOr<VersionPtr>> fetch) {
  CO_ASSIGN_OR_RETURN(VersionPtr version,
                      co_await runtime::RunOn(source_.loop(), std::move(fetch)));
  if (version->revision > version_->revision) version_ = std::move(version);
  co_return absl::OkStatus();
}

}  // namespace cluster
