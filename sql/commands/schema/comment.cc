#include "sql/commands/schema/comment.h"

#include <utility>

#include "runtime/status_macros.h"
#include "sql/catalog/comments.h"
#include "sql/commands/schema/roles.h"
#include "sql/define/named_objects.h"
#include "sql/frame/transact.h"

namespace sql {

using runtime::Task;

namespace {

Task<absl::Status> WriteComment(Frame* frame, ResultSink*) {
  const auto& comment = frame->node<syntax::Comment>();
  SqlTransaction& transaction = *frame->transaction();
  CO_RETURN_IF_ERROR(co_await frame->UseCatalogOfTransaction());
  CO_ASSIGN_OR_RETURN(storage::Key key, FindCommentKey(comment, *frame));
  if (comment.kind == syntax::Comment::Kind::kRole) {
    CO_RETURN_IF_ERROR(co_await RequireRole(frame, comment.name));
  }
  // A comment must not commit after its object was dropped.
  transaction.Use(CommentedObject(key));
  if (comment.text.empty()) co_return transaction.Delete(std::move(key));
  co_return transaction.Put(std::move(key), comment.text);
}

}  // namespace

Task<absl::Status> RunComment(Frame* frame, ResultSink* sink) {
  BlockStep step{.work = &WriteComment, .statement = &frame->statement()};
  CO_RETURN_IF_ERROR(co_await Transact(frame, std::move(step), /*writes=*/true, sink));
  co_return co_await sink->Complete("COMMENT");
}

}  // namespace sql
