#include "sql/commands/cursors/cursor_commands.h"

#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/status_macros.h"
#include "sql/frame/run_statement.h"
#include "sql/types/error.h"

namespace sql {

using runtime::Task;

Task<absl::Status> RunDeclare(Portals* portals, Frame* frame, ResultSink* sink) {
  const std::string& name = frame->node<syntax::DeclareCursor>().name;
  CO_RETURN_IF_ERROR(portals->CheckNameFree(name));
  CO_ASSIGN_OR_RETURN(Portal cursor, co_await Portal::Declare(frame));
  portals->Add(name, std::move(cursor));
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
  const auto& fetch = frame->node<syntax::Fetch>();
  CO_ASSIGN_OR_RETURN(Portal* const cursor, portals->Find(fetch.cursor));
  CO_RETURN_IF_ERROR(cursor->CheckRunnable(fetch.cursor));
  if (!cursor->has_rows()) {
    co_return NotSupported("FETCH or MOVE on a portal that is not a query with rows");
  }
  if (!fetch.move) {
    CO_RETURN_IF_ERROR(frame->statement().CheckColumns(*cursor->description()->columns));
  }
  CO_ASSIGN_OR_RETURN(const uint64_t count,
                      co_await cursor->Fetch(frame, &fetch, fetch.move ? nullptr : sink));
  co_return co_await sink->Complete(absl::StrCat(fetch.move ? "MOVE " : "FETCH ", count));
}

Task<absl::StatusOr<StatementDescription>> DescribeFetch(Portals* portals, Frame* frame) {
  const auto& fetch = frame->node<syntax::Fetch>();
  if (fetch.move) co_return StatementDescription();
  CO_ASSIGN_OR_RETURN(const Portal* const cursor, portals->Find(fetch.cursor));
  co_return StatementDescription{.parameters = {}, .columns = cursor->description()->columns};
}

Task<absl::Status> RunClose(Portals* portals, Frame* frame, ResultSink* sink) {
  const std::string& name = frame->node<syntax::CloseCursor>().name;
  if (name.empty()) {
    portals->CloseAll();
    co_return co_await sink->Complete("CLOSE CURSOR ALL");
  }
  CO_RETURN_IF_ERROR(portals->Find(name).status());
  portals->Close(name);
  co_return co_await sink->Complete("CLOSE CURSOR");
}

}  // namespace sql
