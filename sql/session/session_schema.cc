// Changes of the schema: each is in force at once, and by itself.
#include <utility>

#include "runtime/status_macros.h"
#include "sql/schema/schema_changes.h"
#include "sql/session/session_core.h"
#include "sql/types/error.h"

namespace sql {

using runtime::Task;

// In a block they are fine as long as that has not read or written a row: so migrations can stand between
// BEGIN and COMMIT. The transaction could not take them back, nor go on with the schema it began with.
// Statements that are one transaction only because they were sent together are divided here.
Task<absl::Status> Session::Core::ChangeSchema(const syntax::Statement* statement,
                                               ResultSink* sink) {
  if (block_.open() && !block_.is_explicit()) CO_RETURN_IF_ERROR(co_await Sync());
  if (block_.open()) {
    if (block_.read_only()) {
      co_return SqlError(sqlstate::kReadOnlyTransaction,
                         "cannot change the schema in a read-only transaction");
    }
    if (block_.transaction()->begun()) {
      co_return SqlError(
          {.sqlstate = sqlstate::kFeatureNotSupported,
           .message = "a change of the schema after other statements of a transaction is not "
                      "supported yet",
           .hint = "Run it before them, or outside of the transaction block."});
    }
  }
  CO_ASSIGN_OR_RETURN(CatalogLease lease, co_await database_.catalogs().Newest());
  catalog_ = std::move(lease.catalog);
  CO_ASSIGN_OR_RETURN(SchemaChanges::Result result,
                      co_await database_.schema().Run(statement, this));
  for (ErrorReport& notice : result.notices) notices_.push_back(std::move(notice));
  co_return co_await sink->Complete(std::move(result.tag));
}

Task<absl::Status> Session::Core::Comment(const BoundStatement*, ResultSink* sink) {
  return sink->Complete("COMMENT");
}

Task<absl::Status> Session::Core::Maintain(const syntax::Maintenance* command, ResultSink* sink) {
  if (command->analyze) CO_RETURN_IF_ERROR(co_await database_.sizes().CountAll());
  co_return co_await sink->Complete(command->tag);
}

Task<absl::Status> Session::Core::SetConstraints(const syntax::SetConstraints*, ResultSink* sink) {
  return sink->Complete("SET CONSTRAINTS");
}

}  // namespace sql
