#include "sql/engine/frame/run_statement.h"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/expression/functions/objects/object_lookup.h"
#include "sql/engine/frame/cursor_row.h"
#include "sql/engine/frame/forwarding.h"
#include "sql/engine/frame/query_run.h"
#include "sql/engine/frame/results/first_value.h"
#include "sql/engine/frame/routine_call.h"
#include "sql/engine/frame/transact.h"
#include "sql/engine/frame/transaction/attempt_cursors.h"
#include "sql/engine/frame/transaction/transaction_block.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/stack_depth.h"

namespace sql {

using runtime::Task;

namespace {

bool EndsFailure(const syntax::Statement& statement) {
  using Kind = syntax::TransactionControl::Kind;
  const auto* const control = std::get_if<syntax::TransactionControl>(&statement.node);
  return control != nullptr &&
         (control->kind == Kind::kCommit || control->kind == Kind::kRollback ||
          control->kind == Kind::kRollbackTo);
}

absl::Status CheckDatabaseNames(const ParsedText& statements, const Frame& frame) {
  for (const ParsedStatementPtr& parsed : statements) {
    for (const syntax::Name& name : parsed->statement().names_with_database) {
      RETURN_IF_ERROR(CheckQualifiedName(name, frame));
    }
  }
  return absl::OkStatus();
}

// TX-READ-AHEAD. Over outdated rows, a recursive query may never end. A second attempt cannot take
// back a seeded random number.
bool MaySpeculate(const Frame& frame, const PlannedStatement& plan) {
  // Each WITH query that writes has one working table, and is not recursive.
  const bool may_recurse = plan.working_tables > plan.changes.size();
  return !frame.block().open() && plan.changes_rows && !may_recurse && !frame.session().seeded;
}

// TX-DRAW. A plan does not show what its routines and triggers call, or the triggers of partitions.
bool MayDrawValues(const PlannedStatement& plan) {
  const auto is_routine = [](const Function* called) { return called->routine != nullptr; };
  const auto may_have_triggers = [&plan](TableId id) {
    const Table* const table = plan.catalog->FindTable(id);
    return table != nullptr && (!table->triggers.empty() || table->is_union());
  };
  return (plan.traits & (kVolatile | kReadsRows)) != 0 ||
         std::ranges::any_of(plan.called, is_routine) ||
         std::ranges::any_of(plan.relations, may_have_triggers);
}

Task<absl::Status> SendRowsOfQuery(Frame* frame, ResultSink* sink) {
  CO_ASSIGN_OR_RETURN(const std::unique_ptr<QueryRun> run,
                      co_await QueryRun::Open(frame, &frame->statement()));
  SqlTransaction& transaction = *frame->transaction();
  if (MaySpeculate(*frame, run->plan())) transaction.Speculate(MayDrawValues(run->plan()));
  uint64_t given = 0;
  const size_t rows_max = run->plan().changes_rows ? 0 : frame->statement().rows_max;
  if (rows_max > 0) {
    run->Expect(rows_max);
    run->Alternate();
  }
  for (bool first = true; rows_max == 0 || given < rows_max; first = false) {
    CO_ASSIGN_OR_RETURN(Batch batch, co_await run->Next());
    if (first) {
      CO_RETURN_IF_ERROR(transaction.reader().CheckSnapshot());
      if (run->has_columns()) CO_RETURN_IF_ERROR(co_await sink->Columns(run->columns()));
    }
    if (batch.empty()) break;
    if (rows_max > 0) batch.resize(std::min<size_t>(batch.size(), rows_max - given));
    given += batch.size();
    CO_RETURN_IF_ERROR(co_await sink->Rows(std::move(batch)));
    // Next() reports a cancellation that has come while a slow client took the rows.
    if (run->ended() && !runtime::Interrupted()) break;
  }
  co_return co_await sink->Complete(run->Tag(given));
}

Task<absl::Status> RunOnThisNode(Frame* frame, ResultSink* sink) {
  const BoundStatement& statement = frame->statement();
  if (!statement.IsQuery()) return frame->session().commands->Run(frame, sink);
  BlockStep step{.work = &SendRowsOfQuery, .statement = &statement};
  if (statement.cursor_row != nullptr) {
    step.work = [](Frame* inner, ResultSink* results) {
      return WorkOnCursorRow(inner, &SendRowsOfQuery, results);
    };
  }
  return Transact(frame, std::move(step), /*writes=*/!statement.IsPlainSelect(), sink);
}

Task<absl::Status> RunWithCursorRow(Frame* caller, const BoundStatement* written,
                                    const syntax::CurrentOf* of, ResultSink* sink) {
  BoundStatement statement = *written;
  std::string cursor = of->cursor;
  if (of->parameter > 0) {
    const Datum& variable = statement.parameters[static_cast<size_t>(of->parameter) - 1];
    const Type& type = statement.types[static_cast<size_t>(of->parameter) - 1];
    if (type == Type{TypeId::kRefcursor} && !variable.is_null()) cursor = variable.text();
  }
  statement.cursor_row = std::make_shared<const CursorRow>(
      caller->session().commands->RowUnderCursor(*caller, cursor));
  // A new attempt would run the routine again, and find the client's cursor on a later row.
  if (caller->transaction() != nullptr && caller->block().open() &&
      !statement.cursor_row->keys.empty() &&
      !AttemptCursors::OpeningOf(caller->transaction(), cursor).by_routine) {
    caller->block().log().Drop(absl::StrCat("a routine has used the cursor \"", cursor, "\""));
  }
  co_return co_await RunStatement(caller, &statement, sink);
}

}  // namespace

Task<absl::Status> RunStatement(Frame* caller, const BoundStatement* statement, ResultSink* sink) {
  CO_RETURN_IF_ERROR(CheckAccepted(caller->block(), *statement->statement));
  if (const auto& of = statement->statement->current_of; of && statement->cursor_row == nullptr)
    co_return co_await RunWithCursorRow(caller, statement, &*of, sink);
  Frame frame(caller, statement);
  if (frame.depth() > Frame::kDepthMax) {
    co_return SqlError(sqlstate::kStatementTooComplex, "stack depth limit exceeded");
  }
  if (frame.depth() > 1) CO_RETURN_IF_ERROR(CheckStackDepth());
  if (frame.in_stable_routine()) CO_RETURN_IF_ERROR(CheckInStableRoutine(*statement));
  co_return co_await (MayForward(frame) ? RunOrForward(&RunOnThisNode, &frame, sink)
                                        : RunOnThisNode(&frame, sink));
}

Task<absl::StatusOr<StatementDescription>> DescribeStatement(Frame* caller,
                                                             const BoundStatement* statement) {
  SessionState& session = caller->session();
  Frame frame(caller, statement);
  if (!statement->IsQuery()) co_return co_await session.commands->Describe(&frame);
  const Isolation isolation = Served(session.isolation());
  Row unused;
  PlannedPtr plan = statement->CheckedPlan(session.validity.StampOfNextQuery(frame), isolation,
                                           /*session=*/nullptr, &unused);
  if (plan == nullptr) {
    ++session.database.statements().counts().checks;
    CO_RETURN_IF_ERROR(co_await LoadCatalog(&frame, statement));
    CO_ASSIGN_OR_RETURN(plan, statement->Plan(frame.visible_catalog(), &session.database.sizes(),
                                              isolation, SessionForTypes(&frame)));
  }
  StatementDescription description{.parameters = plan->parameters, .columns = std::nullopt};
  if (QueryRun::HasColumns(*plan)) description.columns = plan->ColumnsWithoutKeys();
  description.cursor_keys = plan->cursor_keys;
  description.locks_rows = plan->has_locking_clause && !plan->changes_rows;
  co_return description;
}

Task<absl::Status> RunText(Frame* caller, std::string text, ResultSink* sink) {
  CO_ASSIGN_OR_RETURN(const auto statements, co_await ParseText(caller, std::move(text)));
  Frame frame(caller, /*statement=*/nullptr, caller->transaction());
  FirstValue unread;
  std::vector<ErrorReport> unsent;
  if (sink == nullptr) frame.DivertNotices(&unsent);
  for (const ParsedStatementPtr& parsed : *statements) {
    const BoundStatement statement = BoundStatement::Of(parsed);
    CO_RETURN_IF_ERROR(co_await RunStatement(&frame, &statement, sink != nullptr ? sink : &unread));
  }
  co_return absl::OkStatus();
}

absl::StatusOr<std::shared_ptr<const ParsedText>> ParseShortText(const Frame& frame,
                                                                 const std::string& text) {
  ASSIGN_OR_RETURN(auto parsed, frame.session().database.statements().Parse(text));
  RETURN_IF_ERROR(CheckDatabaseNames(*parsed, frame));
  return parsed;
}

absl::StatusOr<ClientText> ReadShortText(const Frame& frame, const std::string& text) {
  ASSIGN_OR_RETURN(ClientText read, frame.session().database.statements().Read(text));
  RETURN_IF_ERROR(CheckDatabaseNames(*read.parsed, frame));
  return read;
}

Task<absl::StatusOr<std::shared_ptr<const ParsedText>>> ParseText(Frame* frame, std::string text) {
  if (text.size() <= kLongText) co_return ParseShortText(*frame, text);
  CO_ASSIGN_OR_RETURN(auto parsed,
                      co_await frame->session().database.long_texts().Parse(std::move(text)));
  CO_RETURN_IF_ERROR(CheckDatabaseNames(*parsed, *frame));
  co_return parsed;
}

absl::Status CheckAccepted(const TransactionBlock& block, const syntax::Statement& statement) {
  if (!block.failed() || EndsFailure(statement)) return absl::OkStatus();
  return SqlError(
      sqlstate::kFailedTransaction,
      "current transaction is aborted, commands ignored until end of transaction block");
}

}  // namespace sql
