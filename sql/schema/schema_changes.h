// SchemaChanges: runs CREATE TABLE, CREATE INDEX, ALTER TABLE, DROP and TRUNCATE.
//
//   CO_ASSIGN_OR_RETURN(SchemaChanges::Result result, co_await schema.Run(&statement, &session));
//
// In force:    when Run() returns, the change is in force on every node, even if an enclosing
//              transaction rolls back. After an error, the schema is unchanged.
// Online:      reads and writes continue throughout. Scans of all rows use small transactions. A
//              change waits for any pending change of the same table.
// Crash:       a pending change is rolled back by the next change of that table, or by the next
//              node that starts.
// Cleanup:     unreachable rows (DROP, TRUNCATE) are deleted in the background.
//
// Place:       one per node, on its gateway's loop. The constructor's arguments must outlive it.
// Concurrency: one loop; any number of calls at a time.
#ifndef SQL_SCHEMA_SCHEMA_CHANGES_H_
#define SQL_SCHEMA_SCHEMA_CHANGES_H_

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "runtime/task.h"
#include "sql/expression/evaluate.h"
#include "sql/schema/notices.h"
#include "sql/syntax/statement.h"

namespace truetime {
class TrueTime;
}
namespace txn {
class Gateway;
}

namespace sql {

class TableShards;       // Defined in table_shards.h.
class VersionedCatalog;  // Defined in sql/catalog/versioned_catalog.h.

class SchemaChanges {
 public:
  // Starts background cleanup of changes that a crash interrupted. If `shards` is null, tables
  // cannot have dedicated shards.
  SchemaChanges(txn::Gateway* gateway, truetime::TrueTime* truetime, VersionedCatalog* catalogs,
                TableShards* shards);
  ~SchemaChanges();
  SchemaChanges(const SchemaChanges&) = delete;
  SchemaChanges& operator=(const SchemaChanges&) = delete;

  struct Result {
    std::string tag;  // The command tag, such as "CREATE TABLE".
    Notices notices;
  };
  // CHECKs that `statement` is a schema change. The arguments must outlive the call.
  runtime::Task<absl::StatusOr<Result>> Run(const syntax::Statement* statement,
                                            const SessionFacts* session);

  // Stops the background work. All calls of Run() must have returned.
  runtime::Task<void> Close();

 private:
  class Core;
  const std::unique_ptr<Core> core_;
};

}  // namespace sql

#endif  // SQL_SCHEMA_SCHEMA_CHANGES_H_
