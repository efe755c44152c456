#include "sql/engine/commands/cursors/cursor_commands.h"

#include <string>

#include "runtime/base/status_macros.h"
#include "sql/engine/frame/run_statement.h"
#include "sql/engine/frame/transact.h"
#include "sql/engine/frame/transaction/transaction_block.h"

namespace sql {

using runtime::Task;

Task<absl::Status> RunDeclare(Portals* portals, Frame* frame, ResultSink* sink) {
  const auto& declare = frame->node<syntax::DeclareCursor>();
  CO_RETURN_IF_ERROR(portals->CheckNameFree(*frame, declare.name));
  const Portal::Options options{.hold = declare.hold, .scroll = declare.scroll};
  BoundStatement query = frame->statement().Within(*declare.query);
  query.of_cursor = true;
  CO_RETURN_IF_ERROR(co_await portals->Open(frame, declare.name, std::move(query), options));
  co_return co_await sink->Complete("DECLARE CURSOR");
}

Task<absl::StatusOr<StatementDescription>> DescribeDeclare(Frame* frame) {
  const BoundStatement query =
      frame->statement().Within(*frame->node<syntax::DeclareCursor>().query);
  CO_ASSIGN_OR_RETURN(StatementDescription description, co_await DescribeStatement(frame, &query));
  description.columns.reset();
  co_return description;
}

Task<absl::Status> RunFetch(Portals* portals, Frame* frame, ResultSink* sink) {
  return portals->Fetch(frame, frame->node<syntax::Fetch>(), &frame->statement(), sink);
}

Task<absl::StatusOr<StatementDescription>> DescribeFetch(Portals* portals, Frame* frame) {
  const auto& fetch = frame->node<syntax::Fetch>();
  if (fetch.move) co_return StatementDescription();
  // This replays a block that has lost its attempt, and so opens the attempt's cursors again.
  if (!frame->block().loss().ok()) CO_RETURN_IF_ERROR(co_await LoadCatalog(frame));
  CO_ASSIGN_OR_RETURN(const Portal* const cursor, portals->Find(*frame, fetch.cursor));
  co_return StatementDescription{.parameters = {}, .columns = cursor->description()->columns};
}

Task<absl::Status> RunClose(Portals* portals, Frame* frame, ResultSink* sink) {
  const std::string& name = frame->node<syntax::CloseCursor>().name;
  CO_RETURN_IF_ERROR(co_await portals->CloseCursor(frame, name));
  co_return co_await sink->Complete(name.empty() ? "CLOSE CURSOR ALL" : "CLOSE CURSOR");
}

}  // namespace sql
