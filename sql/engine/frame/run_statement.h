// The one way to run a statement: for a client, for a command such as DO or EXECUTE, and for a
// function in the middle of a query.
//
//   FirstValue count;
//   CO_RETURN_IF_ERROR(co_await RunText(frame, "SELECT count(*) FROM t", &count));
//
// If the caller's frame has a transaction, the statement runs in it, and is retried and replayed as
// a part of the caller. Otherwise it joins the open block, or gets a transaction of its own.
#ifndef SQL_ENGINE_FRAME_RUN_STATEMENT_H_
#define SQL_ENGINE_FRAME_RUN_STATEMENT_H_

#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/frame.h"

namespace sql {

// Runs `statement` in a new frame above `caller`. Fails with 54001 beyond Frame::kDepthMax.
runtime::Task<absl::Status> RunStatement(Frame* caller, const BoundStatement* statement,
                                         ResultSink* sink);

// Returns the statement's parameter types and result columns, without running it.
runtime::Task<absl::StatusOr<StatementDescription>> DescribeStatement(
    Frame* caller, const BoundStatement* statement);

// Parses `text` and runs each of its statements with RunStatement(). With a null `sink`, their
// results and notices are discarded.
runtime::Task<absl::Status> RunText(Frame* caller, std::string text, ResultSink* sink);

inline constexpr size_t kLongText = 64 << 10;

// Parses a text of at most kLongText bytes, or finds it in the loop's cache.
absl::StatusOr<std::shared_ptr<const ParsedText>> ParseShortText(const Frame& frame,
                                                                 const std::string& text);
// The same for a client's text, which may get a template (StatementCache::Read()).
absl::StatusOr<ClientText> ReadShortText(const Frame& frame, const std::string& text);
// Parses a longer text in the background, so that it can be cancelled meanwhile.
runtime::Task<absl::StatusOr<std::shared_ptr<const ParsedText>>> ParseText(Frame* frame,
                                                                           std::string text);

// Fails with 25P02 in a failed block, except for COMMIT, ROLLBACK and ROLLBACK TO.
absl::Status CheckAccepted(const TransactionBlock& block, const syntax::Statement& statement);

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_RUN_STATEMENT_H_
