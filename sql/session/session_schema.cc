// Schema changes, comments and maintenance commands.
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/status_macros.h"
#include "sql/catalog/comments.h"
#include "sql/roles/roles.h"
#include "sql/schema/named_objects.h"
#include "sql/schema/schema_changes.h"
#include "sql/session/session_core.h"
#include "sql/types/error.h"

namespace sql {

using runtime::Task;

namespace {

Task<absl::Status> CommentOnRole(const syntax::Comment* comment, storage::Key key,
                                 const SessionFacts* session, SqlTransaction* transaction) {
  CO_ASSIGN_OR_RETURN(const std::optional<Role> role,
                      co_await FindRole(transaction, comment->name, RowLock::kShared));
  if (!role.has_value() && comment->name != session->user()) {
    co_return SqlError(sqlstate::kUndefinedObject,
                       absl::StrCat("role \"", comment->name, "\" does not exist"));
  }
  if (comment->text.empty()) co_return transaction->Delete(std::move(key));
  co_return transaction->Put(std::move(key), comment->text);
}

}  // namespace

// An explicit block may change the schema until it first reads or writes a row, so migrations can
// run between BEGIN and COMMIT. After that, its transaction could neither undo the change nor
// continue with the old schema. An implicit block is committed before the change.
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
  CO_RETURN_IF_ERROR(co_await UseNewestCatalog());
  CO_ASSIGN_OR_RETURN(SchemaChanges::Result result,
                      co_await database_.schema().Run(statement, this));
  for (ErrorReport& notice : result.notices) notices_.push_back(std::move(notice));
  co_return co_await sink->Complete(std::move(result.tag));
}

Task<absl::Status> Session::Core::UseNewestCatalog() {
  CO_ASSIGN_OR_RETURN(CatalogLease lease, co_await database_.catalogs().Newest());
  catalog_ = std::move(lease.catalog);
  co_return absl::OkStatus();
}

// A comment on a role commits with the session's transaction. Any other comment commits at once, so
// that it does not prevent a later schema change in the same block.
Task<absl::Status> Session::Core::Comment(const BoundStatement* bound, ResultSink* sink) {
  const auto& comment = std::get<syntax::Comment>(bound->statement->node);
  CO_RETURN_IF_ERROR(CheckWritable("COMMENT"));
  CO_RETURN_IF_ERROR(co_await UseNewestCatalog());
  CO_ASSIGN_OR_RETURN(const storage::Key key, FindCommentKey(comment, *this));
  if (comment.kind == syntax::Comment::Kind::kRole) {
    const Work work = [this, &comment, &key](SqlTransaction* transaction, ResultSink*) {
      return CommentOnRole(&comment, key, this, transaction);
    };
    CO_RETURN_IF_ERROR(co_await Transact(work, /*writes=*/true, sink));
  } else {
    progress_.lasting = true;
    CO_RETURN_IF_ERROR(co_await WriteComment(&database_.gateway(), key, comment.text));
    if (block_.open()) block_.NoteSchemaChange();
  }
  co_return co_await sink->Complete("COMMENT");
}

// The store compacts itself, so only ANALYZE has work to do after the checks.
Task<absl::Status> Session::Core::Maintain(const syntax::Maintenance* command, ResultSink* sink) {
  if (block_.is_explicit() && !command->refused_in_block.empty()) {
    co_return SqlError(
        sqlstate::kActiveTransaction,
        absl::StrCat(command->refused_in_block, " cannot run inside a transaction block"));
  }
  CO_RETURN_IF_ERROR(co_await UseNewestCatalog());
  for (const syntax::Maintenance::Target& target : command->targets) {
    CO_RETURN_IF_ERROR(CheckMaintenanceTarget(target, *this));
  }
  if (command->analyze) CO_RETURN_IF_ERROR(co_await database_.shared().CountAllTables());
  co_return co_await sink->Complete(command->tag);
}

Task<absl::Status> Session::Core::SetConstraints(const syntax::SetConstraints* set,
                                                 ResultSink* sink) {
  if (!block_.open()) {
    Warn(sqlstate::kNoActiveTransaction, "SET CONSTRAINTS can only be used in transaction blocks");
  }
  CO_RETURN_IF_ERROR(co_await UseNewestCatalog());
  CO_RETURN_IF_ERROR(CheckSetConstraints(*set, *this));
  co_return co_await sink->Complete("SET CONSTRAINTS");
}

}  // namespace sql
