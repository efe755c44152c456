#include "cluster/loops/shard_map_copy.h"

#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/run_on.h"
#include "runtime/tasks/sleep.h"

namespace cluster {

using runtime::Task;
using storage::GroupId;
using VersionPtr = ShardMapVersions::VersionPtr;

namespace {

// Making a version takes some nanoseconds per shard. This pause, also per shard, keeps a burst of
// changes from occupying loop 0.
constexpr runtime::Duration kFollowPause = std::chrono::microseconds(5);

}  // namespace

VersionPtr ShardMapVersions::Newest() {
  if (newest_ != nullptr && newest_->revision == directory_.revision()) return newest_;
  newest_ = std::make_shared<const Version>(directory_.revision(), directory_.known().table());
  return newest_;
}

Task<absl::StatusOr<VersionPtr>> ShardMapVersions::After(uint64_t known) {
  CO_RETURN_IF_ERROR(co_await directory_.WaitForNews(known));
  co_return Newest();
}

Task<absl::StatusOr<VersionPtr>> ShardMapVersions::Refresh(uint64_t known, GroupId group,
                                                           uint64_t generation) {
  // Without a generation, any newer entry for the shard may be the one that the caller needs.
  if (generation > 0 || directory_.revision() == known || !directory_.FindGroup(group)) {
    CO_RETURN_IF_ERROR(co_await directory_.Refresh(group, generation));
  }
  co_return Newest();
}

ShardMapCopy::ShardMapCopy(ShardMapVersions* source, VersionPtr first)
    : source_(*source), version_(std::move(first)) {
  following_.Spawn(Follow());
}

Task<absl::Status> ShardMapCopy::Refresh(GroupId group, uint64_t generation) {
  return Adopt(source_.Refresh(version_->revision, group, generation));
}

Task<void> ShardMapCopy::Follow() {
  while ((co_await Adopt(source_.After(version_->revision))).ok()) {
    const runtime::Duration pause = kFollowPause * std::ssize(version_->shards.by_group());
    if (!(co_await runtime::SleepFor(pause)).ok()) break;
  }
}

Task<absl::Status> ShardMapCopy::Adopt(Task<absl::StatusOr<VersionPtr>> fetch) {
  CO_ASSIGN_OR_RETURN(VersionPtr version,
                      co_await runtime::RunOn(source_.loop(), std::move(fetch)));
  if (version->revision > version_->revision) version_ = std::move(version);
  co_return absl::OkStatus();
}

}  // namespace cluster
