// PeerIndexes: the indexes of other partitions in which a leaf's key must be absent, because it is
// a key across partitions (sql/engine/catalog/layout/across_partitions.h).
//
// A "key" below has the values of Index::columns. It has no null, unless nulls are not distinct.
//
// Owner:       a writer, a build or a check. The catalog must outlive it.
// Concurrency: it is immutable.
#ifndef SQL_ENGINE_EXEC_WRITE_PEER_INDEXES_H_
#define SQL_ENGINE_EXEC_WRITE_PEER_INDEXES_H_

#include <cstddef>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/catalog/layout/across_partitions.h"
#include "sql/engine/exec/execute.h"
#include "sql/engine/exec/row_access.h"
#include "sql/engine/rows/row_codec.h"

namespace sql {

class PeerIndexes {
 public:
  struct Peer {
    const Table* table = nullptr;
    const Index* index = nullptr;
    IndexCodec codec;
  };
  // An entry of a peer that has one of the keys.
  struct Match {
    size_t key = 0;  // Its position among the keys.
    size_t peer = 0;
    txn::ScannedRow entry;
  };

  PeerIndexes(const Catalog& catalog, const std::vector<TableIndex>& peers);
  // Returns all peers of a leaf's index, if it has any, and makes the transaction of `rows` rely on
  // that set. Fails with 55000 if this node cannot search one of them.
  static absl::StatusOr<PeerIndexes> ForWrites(const Catalog& catalog, TableId leaf, IndexId index,
                                               RowAccess* rows);

  const std::vector<Peer>& peers() const { return peers_; }
  // Appends where each peer would store the key. The index must not be deferrable.
  void AddEntryKeys(const Row& key, std::vector<txn::Key>* entries) const;
  // Asks all peers at once. The result has at most one entry for each key and peer.
  runtime::Task<absl::StatusOr<std::vector<Match>>> Find(RowAccess* rows, const Batch* keys,
                                                         RowLock lock) const;

 private:
  runtime::Task<absl::StatusOr<std::vector<Match>>> FindInRanges(RowAccess* rows, const Batch* keys,
                                                                 RowLock lock) const;

  std::vector<Peer> peers_;
};

// Returns the peers of a leaf's index that this node can search
// (sql/engine/plan/definitions/key_libraries.h).
std::vector<TableIndex> CurrentPeersOf(const Catalog& catalog, const Table& leaf,
                                       const Index& index);

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_WRITE_PEER_INDEXES_H_
