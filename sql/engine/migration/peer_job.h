// The RowJob that proves that partitions share no value of a key across partitions (SC-ACROSS).
//
// It computes the keys of rows, and looks them up in the indexes of other leaves. Those indexes are
// complete, or belong to earlier online builds of the same transaction.
#ifndef SQL_ENGINE_MIGRATION_PEER_JOB_H_
#define SQL_ENGINE_MIGRATION_PEER_JOB_H_

#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/catalog/layout/across_partitions.h"
#include "sql/engine/migration/row_job.h"

namespace txn {
class Gateway;
}

namespace sql {

// The index of a leaf, and the peers with which it has yet to be compared.
struct PeerComparison {
  TableIndex own;
  std::vector<TableIndex> peers;
};

// Returns a comparison for each index that `changes` have filled or attached. It has each pair of
// peers at most once, so a comparison may be left with none.
std::vector<PeerComparison> ComparisonsAfter(const CatalogChanges& changes, const Catalog& before,
                                             const Catalog& after);

// The indexes are in `context.after`. The job fails with 23505. It needs `gateway` to run online.
absl::StatusOr<std::unique_ptr<RowJob>> MakePeerJob(const PeerComparison& comparison,
                                                    const RowJobContext& context,
                                                    txn::Gateway* gateway);

// Compares all indexes of a leaf with all their peers, as `rows` sees them.
runtime::Task<absl::Status> CompareWithPeers(const Table* leaf, RowJobContext context,
                                             RowAccess* rows);

}  // namespace sql

#endif  // SQL_ENGINE_MIGRATION_PEER_JOB_H_
