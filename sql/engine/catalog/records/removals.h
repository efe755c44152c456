// Removals: records of dropped indexes whose entries are still in the store. The transaction that
// drops an index writes the record, and the node that has deleted the entries deletes it. Ids are
// never reused, so leftover entries are harmless in the meantime.
//
// A build writes such records for its own output before it starts. They take effect when the table
// no longer has the build's claim, unless the build's commit has deleted them (SC-CLAIM).
#ifndef SQL_ENGINE_CATALOG_RECORDS_REMOVALS_H_
#define SQL_ENGINE_CATALOG_RECORDS_REMOVALS_H_

#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/records/catalog_records.h"
#include "storage/key_range.h"

namespace txn {
class Gateway;
}

namespace sql {

// In a removal, this stands for the working rows of a build, or without a claim for all keys of
// the object.
inline constexpr IndexId kNoIndex = IndexId(0);

RemovedIndex RemovalOf(const Catalog& catalog, const Object& object, IndexId index,
                       uint64_t claim = 0);
RemovedIndex RemovalOfKeys(storage::KeyRange keys);
storage::Key RemovalKey(const RemovedIndex& removed);

// Returns the unfinished removals that have taken effect.
runtime::Task<absl::StatusOr<std::vector<RemovedIndex>>> ReadRemovals(txn::Gateway* gateway);
// Deletes the removal record. Call it after all entries of the index have been deleted.
runtime::Task<absl::Status> FinishRemoval(txn::Gateway* gateway, RemovedIndex removed);

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_RECORDS_REMOVALS_H_
