// ShardMapCopy: another loop's copy of the shard map, which the directory keeps on loop 0.
//
// The copy follows the directory after a short delay. That is safe, because each shard refuses keys
// outside its range, and Refresh() then fetches the newest version.
#ifndef CLUSTER_LOOPS_SHARD_MAP_COPY_H_
#define CLUSTER_LOOPS_SHARD_MAP_COPY_H_

#include <cstdint>
#include <memory>
#include <optional>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cluster/directory/shard_directory.h"
#include "runtime/tasks/task.h"
#include "runtime/tasks/task_scope.h"
#include "txn/calls/shard_map.h"

namespace cluster {

// Makes one immutable version of the map for each revision of the directory, on its loop.
class ShardMapVersions {
 public:
  struct Version {
    uint64_t revision;
    ShardTable shards;  // Shares its memory with the directory.
  };
  using VersionPtr = std::shared_ptr<const Version>;

  explicit ShardMapVersions(ShardDirectory* directory) : directory_(*directory) {}

  runtime::Executor* loop() const { return loop_; }
  VersionPtr Newest();
  // Waits for a version that is newer than `known`.
  runtime::Task<absl::StatusOr<VersionPtr>> After(uint64_t known);
  // Like ShardMap::Refresh(), for a caller that has the revision `known`.
  runtime::Task<absl::StatusOr<VersionPtr>> Refresh(uint64_t known, storage::GroupId group,
                                                    uint64_t generation);

 private:
  runtime::Executor* const loop_ = &runtime::Executor::Current();
  ShardDirectory& directory_;
  VersionPtr newest_;
};

// Stays on the loop that created it. `source` must outlive it.
class ShardMapCopy final : public txn::ShardMap {
 public:
  ShardMapCopy(ShardMapVersions* source, ShardMapVersions::VersionPtr first);
  runtime::Task<void> Close() { return following_.Close(); }

  std::optional<txn::ShardLocation> Find(const storage::Key& key) const override {
    return version_->shards.Find(key);
  }
  std::optional<txn::ShardLocation> FindBelow(const storage::Key& end) const override {
    return version_->shards.FindBelow(end);
  }
  std::optional<txn::ShardLocation> FindGroup(storage::GroupId group) const override {
    return version_->shards.FindGroup(group);
  }
  std::optional<storage::KeyRange> FindWithin(storage::GroupId group,
                                              const storage::KeyRange& keys) const override {
    return version_->shards.FindWithin(group, keys);
  }
  runtime::Task<absl::Status> Refresh(storage::GroupId group, uint64_t generation) override;

 private:
  runtime::Task<void> Follow();
  runtime::Task<absl::Status> Adopt(
      runtime::Task<absl::StatusOr<ShardMapVersions::VersionPtr>> fetch);

  ShardMapVersions& source_;
  ShardMapVersions::VersionPtr version_;
  runtime::TaskScope following_{runtime::Executor::Current()};
};

}  // namespace cluster

#endif  // CLUSTER_LOOPS_SHARD_MAP_COPY_H_
