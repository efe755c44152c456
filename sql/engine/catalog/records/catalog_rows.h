// Reads and writes the catalog's rows: the definitions, the version, the list of recent changes,
// and the schema leases.
#ifndef SQL_ENGINE_CATALOG_RECORDS_CATALOG_ROWS_H_
#define SQL_ENGINE_CATALOG_RECORDS_CATALOG_ROWS_H_

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/strong_id.h"
#include "runtime/tasks/task.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/records/catalog_records.h"
#include "txn/gateway/read_only.h"
#include "txn/gateway/transaction.h"

namespace sql {

// New records by id. Nullopt stands for a dropped object.
using ChangedRecords = std::map<ObjectId, std::optional<std::string>>;
// When the schema lease of each node ends.
using LeaseEnds = std::map<runtime::NodeId, runtime::Timestamp>;

storage::Key DefinitionKey(TableId id);

runtime::Task<absl::StatusOr<CatalogVersion>> ReadVersion(txn::ReadOnly* reads);
// Reads the catalog of a snapshot, whose version row says `version`. If `known` is a recent
// predecessor, only the changed definitions are read. It may be null. Definitions that are recorded
// as text are resolved with `builtins`, unless that is null.
runtime::Task<absl::StatusOr<std::shared_ptr<const Catalog>>> ReadCatalog(
    txn::ReadOnly* reads, uint64_t version, std::shared_ptr<const Catalog> known,
    const Builtins* builtins);

// Locks the version row without wounding its holder. This must be the transaction's last lock.
runtime::Task<absl::StatusOr<CatalogVersion>> LockVersion(
    txn::Transaction* transaction, txn::LockMode mode = txn::LockMode::kExclusive);
// The same, but also locks all lease rows, and stores their content in `holders`.
runtime::Task<absl::StatusOr<CatalogVersion>> LockVersionAndLeases(txn::Transaction* transaction,
                                                                   LeaseEnds* holders);
// These two require the version row's lock.
absl::Status WriteVersion(txn::Transaction* transaction, const CatalogVersion& version);
absl::Status WriteChangeList(txn::Transaction* transaction, uint64_t version,
                             const ChangedRecords& changes);

// Locks the row with a node's lease, which other nodes may share, without wounding its holder. The
// transaction may hold no other lock than that of the version row.
runtime::Task<absl::StatusOr<LeaseEnds>> LockLeaseRow(txn::Transaction* transaction,
                                                      runtime::NodeId node);
absl::Status WriteLeaseRow(txn::Transaction* transaction, runtime::NodeId node,
                           const LeaseEnds& ends);

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_RECORDS_CATALOG_ROWS_H_
