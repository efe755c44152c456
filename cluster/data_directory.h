// DataDirectory: the metadata files that a node keeps beside its log/ and store/ folders.
//
// identity:    format, cluster id and node number, as text. It is created last, so a directory
//              without it is uninitialized.
// founded:     the node's founding replicas. Each has an initial key range, used until the group
//              has stored state (txn/leader/shard_server.h), and a flag that prevents it from being
//              created twice (paxos/host.h).
// directory:   the last known nodes and shards, so that restarted nodes find each other.
//
// Place:       only one process may open a directory. All calls block on the disk.
// Crash:       each file is replaced atomically and durably, and has a checksum.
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
  // Returns the stored identity, or nullopt for a new directory. Fails with FAILED_PRECONDITION if
  // the format is too new or the directory contains foreign files.
  static absl::StatusOr<std::optional<Identity>> Read(leveldb::Env* files, const std::string& path);
  // Reads the cached list of nodes and shards.
  static absl::StatusOr<Directory> ReadKnown(leveldb::Env* files, const std::string& path);
  // Initializes a new node's directory. `founding` lists the shards with a founding replica on this
  // node; `known` is its initial view of the cluster.
  static absl::Status Make(leveldb::Env* files, const std::string& path, const Identity& identity,
                           const std::vector<ShardRecord>& founding, const Directory& known);
  // Fails with FAILED_PRECONDITION if another process holds the lock. `files` must outlive the
  // result.
  static absl::StatusOr<std::unique_ptr<DataDirectory>> Open(leveldb::Env* files,
                                                             const std::string& path);

  const std::string& path() const { return path_; }
  const Identity& identity() const { return identity_; }
  // The cached nodes and shards, as read by Open().
  const Directory& known() const { return known_; }
  // Why the file `directory` was ignored. It is only a cache, so known() is then empty.
  const absl::Status& known_error() const { return known_error_; }

  struct Founded {
    ShardRecord shard;
    bool made = false;
  };
  using FoundedGroups = std::map<storage::GroupId, Founded>;
  // The founding replicas, as read by Open().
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
