// SchemaChanges: runs CREATE TABLE, CREATE INDEX, ALTER TABLE, DROP and TRUNCATE.
//
//   CO_ASSIGN_OR_RETURN(SchemaChanges::Result result, co_await schema.Run(&statement, &session));
//
// In force:    when Run() ends the change is in force on every node, whatever becomes of a transaction around
//              the statement. After an error all is as it was.
// Online:      rows are read and written all the while. What has to look at all rows does so in small
//              transactions; a change that another one of the same table is pending for waits.
// Crash:       what is pending is taken back by whoever next changes the table, or by the next node that starts.
// Rows that nobody can reach any more (DROP, TRUNCATE) are removed in the background.
//
// Place:       one per node, on the loop of its gateway. What it is given outlives it.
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

class TableShards;       // table_shards.h
class VersionedCatalog;  // sql/catalog/versioned_catalog.h

class SchemaChanges {
 public:
  // Begins, in the background, with what a crash has left. `shards` may be null: then no table can have shards
  // of its own.
  SchemaChanges(txn::Gateway* gateway, truetime::TrueTime* truetime, VersionedCatalog* catalogs,
                TableShards* shards);
  ~SchemaChanges();
  SchemaChanges(const SchemaChanges&) = delete;
  SchemaChanges& operator=(const SchemaChanges&) = delete;

  struct Result {
    std::string tag;  // "CREATE TABLE"
    Notices notices;
  };
  // CHECKs that it is one of these statements. The arguments outlive the call.
  runtime::Task<absl::StatusOr<Result>> Run(const syntax::Statement* statement,
                                            const SessionFacts* session);

  // No call of Run() is left. Ends the work in the background.
  runtime::Task<void> Close();

 private:
  class Core;
  const std::unique_ptr<Core> core_;
};

}  // namespace sql

#endif  // SQL_SCHEMA_SCHEMA_CHANGES_H_
