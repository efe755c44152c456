// Legacy rows: roles and comments as release 0.1.0 stores them, each in a system row of its own.
//
// A node of that release changes these rows without a new catalog version. So as long as a catalog
// does not hold them (Catalog::holds_roles()), a statement that needs them reads them anew and adds
// them to it. The first change at level 2 takes them over (SC-TAKEOVER).
//
// Format: docs/formats.md, "Catalog".
#ifndef SQL_ENGINE_CATALOG_RECORDS_LEGACY_ROWS_H_
#define SQL_ENGINE_CATALOG_RECORDS_LEGACY_ROWS_H_

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/catalog/catalog.h"
#include "storage/key_range.h"

namespace txn {
class ReadOnly;
class Transaction;
}  // namespace txn

namespace sql {

using LegacyRows = std::map<storage::Key, std::string>;

// Adds the rows that stand for a role, and for the comments that an object holds.
void AddLegacyRows(const Object& object, LegacyRows* rows);
// Returns `catalog` with the roles and comments of `rows` in place of its own. A role's revision is
// a hash of its row. Fails with DATA_LOSS for a malformed row.
absl::StatusOr<std::shared_ptr<const Catalog>> WithLegacyRows(const Catalog& catalog,
                                                              const LegacyRows& rows);

// Returns nullopt if the rows were taken over before the snapshot. If `role` is given, it reads
// only that role.
runtime::Task<absl::StatusOr<std::optional<LegacyRows>>> ReadLegacyRows(
    txn::ReadOnly* reads, std::optional<std::string> role = {});
// Reads all rows under a shared lock.
runtime::Task<absl::StatusOr<LegacyRows>> LockLegacyRows(txn::Transaction* transaction);
// Writes the differences.
absl::Status WriteLegacyRows(txn::Transaction* transaction, const LegacyRows& before,
                             const LegacyRows& after);

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_RECORDS_LEGACY_ROWS_H_
