#include "sql/commands/do_block.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "absl/strings/match.h"
#include "runtime/status_macros.h"
#include "sql/frame/results/first_value.h"
#include "sql/frame/run_statement.h"
#include "sql/frame/transact.h"
#include "sql/syntax/do_block.h"
#include "sql/types/error.h"

namespace sql {

using runtime::Task;

using syntax::DoStep;

namespace {

const DoStep* HandlerFor(const DoStep& block, const absl::Status& error) {
  const std::string state = ReportOf(error).sqlstate;
  // After an abort, a cancellation or an internal error, the transaction must not go on.
  if (state.starts_with("40") || state.starts_with("57") || state.starts_with("XX")) return nullptr;
  const auto matches = [&state](const std::string& prefix) { return state.starts_with(prefix); };
  for (const DoStep& handler : block.branches) {
    if (std::ranges::any_of(handler.sqlstates, matches)) return &handler;
  }
  return nullptr;
}

// Builds the report of a RAISE from the values of its options.
absl::StatusOr<ErrorReport> RaisedReport(const DoStep& raise, const Array& values) {
  std::map<std::string, std::string> given;
  for (size_t i = 0; i < raise.options.size(); ++i) {
    const Datum& value = values.elements[i];
    if (value.is_null()) return SqlError("22004", "RAISE statement option cannot be null");
    given[raise.options[i]] = value.text();
  }
  std::string state = raise.severity == "WARNING" ? sqlstate::kWarning : "00000";
  if (given.contains("ERRCODE")) {
    ASSIGN_OR_RETURN(state, syntax::SqlstateOfCondition(given["ERRCODE"]));
  }
  if (raise.severity == "EXCEPTION" && state == "00000") state = syntax::kRaisedException;
  given.try_emplace("ERRCODE", state);
  return ErrorReport{.sqlstate = state,
                     .message = given[given.contains("MESSAGE") ? "MESSAGE" : "ERRCODE"],
                     .detail = given["DETAIL"],
                     .hint = given["HINT"],
                     .table = given["TABLE"],
                     .column = given["COLUMN"],
                     .constraint = given["CONSTRAINT"],
                     .schema = given["SCHEMA"],
                     .data_type = given["DATATYPE"]};
}

// `lowest` is the value of client_min_messages.
bool ReachesClient(const std::string& severity, const std::string& lowest) {
  if (severity == "INFO") return true;
  for (const char* const level : {"error", "warning", "notice", "info", "log"}) {
    if (absl::EqualsIgnoreCase(severity, level)) return true;
    if (lowest == level) return false;
  }
  return true;
}

// One run of a DO block. Its frame has a transaction, or the session has an open block.
class DoRun {
 public:
  explicit DoRun(Frame* frame) : frame_(*frame) {}

  Task<absl::Status> Run(const DoStep* step) {
    switch (step->kind) {
      case DoStep::Kind::kBlock:
      case DoStep::Kind::kBranch:
        co_return co_await (step->branches.empty() ? RunSteps(step) : RunWithHandlers(step));
      case DoStep::Kind::kIf:
        for (const DoStep& branch : step->branches) {
          CO_ASSIGN_OR_RETURN(const std::optional<Datum> holds, co_await RunSql(branch.sql));
          if (holds && !holds->is_null() && holds->boolean()) co_return co_await RunSteps(&branch);
        }
        co_return absl::OkStatus();
      case DoStep::Kind::kRethrow:
        co_return handled_;
      case DoStep::Kind::kReturn:
        returned_ = true;
        co_return absl::OkStatus();
      default:
        co_return co_await RunCommand(step);
    }
  }

 private:
  Task<absl::Status> RunSteps(const DoStep* block) {
    for (const DoStep& step : block->steps) {
      if (!returned_) CO_RETURN_IF_ERROR(co_await Run(&step));
    }
    co_return absl::OkStatus();
  }

  Task<absl::Status> RunWithHandlers(const DoStep* block) {
    Subtransaction subtransaction(&frame_);
    absl::Status status = co_await RunSteps(block);
    const DoStep* const handler = status.ok() ? nullptr : HandlerFor(*block, status);
    CO_RETURN_IF_ERROR(handler != nullptr ? subtransaction.RollBack() : subtransaction.Release());
    if (handler == nullptr) co_return status;
    const absl::Status outer = std::exchange(handled_, status);
    status = co_await RunSteps(handler);
    handled_ = outer;
    co_return status;
  }

  Task<absl::Status> RunCommand(const DoStep* step) {
    CO_ASSIGN_OR_RETURN(const std::optional<Datum> value, co_await RunSql(step->sql));
    if (!value || step->kind == DoStep::Kind::kPerform) co_return absl::OkStatus();
    if (step->kind == DoStep::Kind::kSql) {
      co_return SqlError({.sqlstate = sqlstate::kSyntaxError,
                          .message = "query has no destination for result data",
                          .hint = "To discard the rows of a query, use PERFORM."});
    }
    if (value->is_null()) co_return SqlError("22004", "query string argument of EXECUTE is null");
    if (step->kind == DoStep::Kind::kExecute) co_return (co_await RunSql(value->text())).status();
    CO_ASSIGN_OR_RETURN(ErrorReport report, RaisedReport(*step, value->array()));
    if (step->severity == "EXCEPTION") co_return SqlError(std::move(report));
    report.severity = step->severity;
    if (ReachesClient(report.severity, frame_.Setting("client_min_messages").value_or(""))) {
      frame_.notices().push_back(std::move(report));
    }
    co_return absl::OkStatus();
  }

  Task<absl::StatusOr<std::optional<Datum>>> RunSql(std::string text) {
    CO_ASSIGN_OR_RETURN(const auto statements, co_await ParseText(&frame_, std::move(text)));
    FirstValue result;
    for (const ParsedStatementPtr& parsed : *statements) {
      const BoundStatement bound = BoundStatement::Of(parsed);
      if (std::holds_alternative<syntax::TransactionControl>(bound.statement->node)) {
        co_return NotSupported("transaction control in a DO block");
      }
      CO_RETURN_IF_ERROR(co_await RunStatement(&frame_, &bound, &result));
    }
    co_return result.value();
  }

  Frame& frame_;
  bool returned_ = false;
  // What RAISE without arguments reports.
  absl::Status handled_ =
      SqlError("0Z002", "RAISE without parameters cannot be used outside an exception handler");
};

}  // namespace

Task<absl::Status> RunDo(Frame* frame, ResultSink* sink) {
  CO_ASSIGN_OR_RETURN(const DoStep block, syntax::ParseDoBlock(frame->node<syntax::Do>().body));
  const bool alone = frame->transaction() == nullptr && !frame->block().open();
  if (alone) frame->block().Open(/*is_explicit=*/false, frame->session().DefaultOptions());
  DoRun run(frame);
  if (const absl::Status status = co_await run.Run(&block); !status.ok()) {
    // A position would refer to an inner statement, and not to the text that the client sent.
    ErrorReport report = ReportOf(status);
    co_return std::exchange(report.position, -1) < 0 ? status : SqlError(std::move(report));
  }
  if (alone) CO_RETURN_IF_ERROR(co_await CommitBlock(frame));
  co_return co_await sink->Complete("DO");
}

}  // namespace sql
