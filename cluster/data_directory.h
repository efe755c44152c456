// DataDirectory: what a node keeps beside its log and its store: who it is, which groups it had a founding
// replica of, and what it knew of the cluster last.
//
//   identity    as text: format, cluster, node. The last file that is made: without it nothing has begun.
//   founded     the founding ranges, which count until a group has a state of its own (txn/leader/shard_server.h),
//               and whether the replica was made: it must not be made twice (paxos/host.h)
//   directory   where the others were: a cluster that starts again finds itself
//   log/, store/
//
// Place:       one opener for each directory of the machine. All calls block on the disk.
// Crash:       each file is replaced whole, durably, and has a checksum.
#ifndef CLUSTER_DATA_DIRECTORY_H_
#define CLUSTER_DATA_DIRECTORY_H_

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "cluster/directory.h"
#include "storage/whole_file.h"

namespace cluster {

struct Identity {
  std::string cluster;
  runtime::NodeId node;

  friend bool operator==(const Identity&, const Identity&) = default;
};

class DataDirectory {
 public:
  // Who lives there; none: nobody yet. FAILED_PRECONDITION: a later version, or things that no node has
  // made.
  static absl::StatusOr<std::optional<Identity>> Read(leveldb::Env* files, const std::string& path);
  // What the one who lives there knew last.
  static absl::StatusOr<Directory> ReadKnown(leveldb::Env* files, const std::string& path);
  // Begins a node: `founding` are the groups that it has a founding replica of, `known` is what it knows
  // of the cluster.
  static absl::Status Make(leveldb::Env* files, const std::string& path, const Identity& identity,
                           const std::vector<ShardRecord>& founding, const Directory& known);
  // FAILED_PRECONDITION: another process has it. `files` outlives it.
  static absl::StatusOr<std::unique_ptr<DataDirectory>> Open(leveldb::Env* files,
                                                             const std::string& path);

  const std::string& path() const { return path_; }
  const Identity& identity() const { return identity_; }
  // As it was when it was opened.
  const Directory& known() const { return known_; }
  // Why the file `directory` was ignored. It is only a cache, so known() is then empty.
  const absl::Status& known_error() const { return known_error_; }

  struct Founded {
    ShardRecord shard;
    bool made = false;
  };
  using FoundedGroups = std::map<storage::GroupId, Founded>;
  // As it was when it was opened.
  const FoundedGroups& founded() const { return founded_; }

  absl::Status SaveFounded(const FoundedGroups& groups);
  absl::Status SaveDirectory(const std::string& bytes);

 private:
  DataDirectory(leveldb::Env* files, std::string path) : files_(*files), path_(std::move(path)) {}
  absl::Status ReadAll();

  leveldb::Env& files_;
  const std::string path_;
  std::unique_ptr<storage::DirectoryLock> lock_;
  Identity identity_;
  Directory known_;
  absl::Status known_error_;
  FoundedGroups founded_;
};

}  // namespace cluster

#endif  // CLUSTER_DATA_DIRECTORY_H_
