// Commits that find out their outcome if the reply is lost (TX-ONCE).
#ifndef SQL_ENGINE_MIGRATION_COMMITS_H_
#define SQL_ENGINE_MIGRATION_COMMITS_H_

#include <functional>
#include <optional>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "txn/gateway/gateway.h"

namespace sql {

class TransactionCatalog;
class VersionedCatalog;

// Asks for the outcome of a commit that returned the error `unknown`. Returns the timestamp,
// ABORTED, or `unknown` if the coordinator stays unreachable.
runtime::Task<absl::StatusOr<runtime::Timestamp>> ConcludeCommit(
    txn::Gateway* gateway, const txn::Transaction* transaction, absl::Status unknown);
// The same for an attempt that another gateway may be running.
runtime::Task<absl::StatusOr<runtime::Timestamp>> ConcludeCommit(txn::Gateway* gateway,
                                                                 txn::Delegation attempt,
                                                                 absl::Status unknown);

// Runs an internal transaction of a schema change, with retries. After OK, exactly one attempt has
// committed. After an error, the schema change must be abandoned, because one may still commit.
runtime::Task<absl::Status> RunExactlyOnce(txn::Gateway* gateway, txn::Gateway::Body body,
                                           std::optional<txn::Age> age = std::nullopt);

// The same for a transaction that changes definitions. Each attempt has its own TransactionCatalog,
// on which `body` calls PrepareCommit() last.
using ChangeBody =
    std::function<runtime::Task<absl::Status>(TransactionCatalog*, txn::Transaction*)>;
runtime::Task<absl::Status> RunChangeExactlyOnce(txn::Gateway* gateway, VersionedCatalog* catalogs,
                                                 ChangeBody body,
                                                 std::optional<txn::Age> age = std::nullopt);

}  // namespace sql

#endif  // SQL_ENGINE_MIGRATION_COMMITS_H_
