#include "sql/engine/commands/explain.h"

#include <algorithm>
#include <cmath>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/executor.h"
#include "sql/engine/commands/cursors/prepare_commands.h"
#include "sql/engine/commands/remote_estimate.h"
#include "sql/engine/expression/row_addresses.h"
#include "sql/engine/frame/cursor_row.h"
#include "sql/engine/frame/query_run.h"
#include "sql/engine/frame/run_statement.h"
#include "sql/engine/frame/settings/exact_time.h"
#include "sql/engine/frame/transact.h"
#include "sql/engine/frame/transaction/route.h"
#include "sql/engine/frame/transaction/transaction_block.h"
#include "sql/engine/plan/explain/explain.h"
#include "sql/engine/types/error.h"

namespace sql {

using runtime::Task;

namespace {

bool ExplainsAsJson(const syntax::Explain& explain) {
  return explain.format == syntax::Explain::Format::kJson;
}

std::vector<OutputColumn> ExplainColumns(const syntax::Explain& explain) {
  return {
      {.name = "QUERY PLAN", .type = ExplainsAsJson(explain) ? Type{TypeId::kJson} : kTextType}};
}

std::string InMilliseconds(runtime::Duration duration) {
  return absl::StrFormat("%.3f", static_cast<double>(duration.count()) / 1e6);
}

std::string Milliseconds(runtime::Duration duration) { return InMilliseconds(duration) + " ms"; }

// Adds what a step has done. As in PostgreSQL, rows and times are averages over its loops.
void AddActualNumbers(const syntax::Explain& explain, const ExplainedStep& step,
                      const std::vector<StepFigures>& all, StepNumbers* numbers) {
  const StepFigures& figures = all.at(step.number);
  const auto loops = static_cast<int64_t>(std::max<uint64_t>(1, figures.loops));
  const auto per_loop = [loops](uint64_t total) {
    return absl::StrCat((static_cast<int64_t>(total) + loops / 2) / loops);
  };
  numbers->has_run = figures.loops > 0;
  absl::StrAppend(&numbers->note, " (actual rows=", per_loop(figures.rows));
  if (explain.timing) {
    absl::StrAppend(&numbers->note, " time=", Milliseconds(figures.time / loops));
    numbers->members.emplace_back("Actual Total Time", InMilliseconds(figures.time / loops));
  }
  absl::StrAppend(&numbers->note, " loops=", figures.loops, ")");
  numbers->members.emplace_back("Actual Rows", per_loop(figures.rows));
  numbers->members.emplace_back("Actual Loops", absl::StrCat(figures.loops));
  uint64_t removed = figures.removed;
  if (step.plan != nullptr && std::holds_alternative<FilterPlan>(step.plan->node))
    removed = all.at(step.inputs.front().number).rows - figures.rows;
  const bool joins = std::ranges::any_of(step.details, [](const ExplainedStep::Detail& detail) {
    return detail.name == "Join Filter";
  });
  if (removed > 0)
    numbers->counts.emplace_back(joins ? "Rows Removed by Join Filter" : "Rows Removed by Filter",
                                 per_loop(removed));
  if (figures.read > 0) numbers->counts.emplace_back("Rows Read", absl::StrCat(figures.read));
  if (figures.skipped_blocks > 0)
    numbers->counts.emplace_back("Blocks Skipped", absl::StrCat(figures.skipped_blocks));
  if (figures.round_trips == 0) return;
  numbers->counts.emplace_back("Shards", absl::StrCat(figures.shards.size()));
  numbers->counts.emplace_back("Round Trips", absl::StrCat(figures.round_trips));
}

// `figures` are those of a run that took `execution`. They are null without ANALYZE.
std::vector<std::string> ExplainedLines(const syntax::Explain& explain,
                                        const PlannedStatement& plan,
                                        const std::vector<StepFigures>* figures,
                                        runtime::Duration execution, const Evaluation& in,
                                        TableSizes* sizes, const std::string& forwarded = "") {
  const StepNote note = [&](const ExplainedStep& step) {
    StepNumbers numbers;
    if (explain.costs && (step.plan != nullptr || figures != nullptr)) {
      numbers.note =
          ServesPostgresFdw(in.session) ? RemoteEstimateNote(step, sizes) : EstimateNote(step);
      numbers.members.emplace_back("Plan Rows",
                                   absl::StrFormat("%.0f", std::floor(step.rows + 1e-6)));
    }
    if (figures != nullptr) AddActualNumbers(explain, step, *figures, &numbers);
    return numbers;
  };
  if (!ExplainsAsJson(explain)) {
    std::vector<std::string> lines = Explain(plan, note, in);
    if (!forwarded.empty()) lines.push_back("Forwarded: " + forwarded);
    return lines;
  }
  JsonMembers summary;
  if (!forwarded.empty()) summary.emplace_back("Forwarded", absl::StrCat("\"", forwarded, "\""));
  if (figures != nullptr && explain.summary)
    summary.emplace_back("Execution Time", InMilliseconds(execution));
  return {ExplainAsJson(plan, note, std::move(summary), in)};
}

// The plan's lines and the execution time that EXPLAIN ANALYZE measured.
struct Explanation {
  BoundStatement QueryIn(const Frame& frame) const {
    return prepared ? *prepared
                    : frame.statement().Within(*frame.node<syntax::Explain>().statement);
  }

  std::optional<BoundStatement> prepared;  // The statement of EXPLAIN EXECUTE.
  std::vector<std::string> lines;
  runtime::Duration execution{};
};

Task<absl::Status> ExplainPlan(Explanation* result, Frame* frame, ResultSink*) {
  const auto& explain = frame->node<syntax::Explain>();
  const BoundStatement query = result->QueryIn(*frame);
  CO_RETURN_IF_ERROR(co_await frame->UseCatalogOfTransaction());
  CountedTables& sizes = frame->session().database.sizes();
  const Isolation isolation = frame->transaction()->isolation_of_plans();
  CO_ASSIGN_OR_RETURN(PlannedPtr plan,
                      query.Plan(frame->visible_catalog(), &sizes, isolation, frame));
  if (!sizes.AreSettled(plan->decisive_tables)) {
    CO_RETURN_IF_ERROR(co_await sizes.Settle(plan->decisive_tables));
    CO_ASSIGN_OR_RETURN(plan, query.Plan(frame->visible_catalog(), &sizes, isolation, frame));
  }
  CO_RETURN_IF_ERROR(CheckRightsOf(*plan, *frame));
  result->lines = ExplainedLines(explain, *plan, nullptr, {},
                                 {.parameters = &query.parameters, .session = frame}, &sizes);
  co_return absl::OkStatus();
}

Task<absl::Status> ExplainRun(Explanation* result, Frame* frame, ResultSink*) {
  const auto& explain = frame->node<syntax::Explain>();
  const BoundStatement query = result->QueryIn(*frame);
  const runtime::MonotonicTime begun = runtime::Now();
  CO_ASSIGN_OR_RETURN(const std::unique_ptr<QueryRun> run,
                      co_await QueryRun::Open(frame, &query, {.measure = true}));
  for (bool more = true; more;) {
    CO_ASSIGN_OR_RETURN(const Batch batch, co_await run->Next());
    more = !batch.empty();
  }
  CO_RETURN_IF_ERROR(frame->transaction()->reader().CheckSnapshot());
  result->execution = runtime::Now() - begun;
  const SessionState& session = frame->session();
  result->lines =
      ExplainedLines(explain, run->plan(), &run->figures(), result->execution,
                     {.parameters = &query.parameters, .session = frame}, &session.database.sizes(),
                     session.is_guest ? session.route->Describe() : "");
  co_return absl::OkStatus();
}

// Adds the lines about the session's last commit, which took `length`.
void ExplainCommit(const SessionState& session, runtime::Duration length,
                   std::vector<std::string>* lines) {
  if (!session.last_commit.has_value()) return;
  lines->push_back(
      absl::StrCat("Commit Time: ", Milliseconds(length), " at ", ExactText(*session.last_commit)));
  for (const txn::TimelineStep& step : session.timeline) {
    lines->push_back(absl::StrCat("  ", txn::StepName(step.kind), ": ", Milliseconds(step.length),
                                  step.beside() ? " (beside these)" : ""));
  }
}

}  // namespace

Task<absl::Status> RunExplain(PreparedStatements* statements, Frame* frame, ResultSink* sink) {
  SessionState& session = frame->session();
  const auto& explain = frame->node<syntax::Explain>();
  Explanation result;
  if (const auto* const execute = std::get_if<syntax::Execute>(&explain.statement->node)) {
    CO_ASSIGN_OR_RETURN(result.prepared, co_await BindExecuted(statements, frame, execute));
  }
  const BoundStatement query = result.QueryIn(*frame);
  if (query.statement == nullptr || !query.IsQuery()) {
    co_return NotSupported(
        "EXPLAIN of other statements than SELECT, INSERT, UPDATE, DELETE and MERGE");
  }
  const bool writes = explain.analyze && !query.IsPlainSelect();
  using Kind = BlockStep::Kind;
  BlockStep step{.work = std::bind_front(explain.analyze ? &ExplainRun : &ExplainPlan, &result),
                 .statement = &frame->statement(),
                 .kind = explain.analyze ? Kind::kUnrepeatable : Kind::kLookup};
  if (explain.analyze) {
    step.work = [work = std::move(step.work)](Frame* inner, ResultSink* results) {
      return WorkOnCursorRow(inner, work, results);
    };
  }
  const runtime::MonotonicTime begun = runtime::Now();
  const bool wanted = std::exchange(session.request.wants_timeline, explain.analyze);
  const absl::Status done = co_await Transact(frame, std::move(step), writes, /*sink=*/nullptr);
  session.request.wants_timeline = wanted;
  CO_RETURN_IF_ERROR(done);
  if (explain.analyze && explain.summary && !ExplainsAsJson(explain)) {
    result.lines.push_back(absl::StrCat("Execution Time: ", Milliseconds(result.execution)));
    if (writes && !session.block.open() && frame->transaction() == nullptr) {
      ExplainCommit(session, runtime::Now() - begun - result.execution, &result.lines);
    }
  }
  std::vector<Row> rows;
  rows.reserve(result.lines.size());
  for (std::string& line : result.lines) rows.push_back({Datum(std::move(line))});
  CO_RETURN_IF_ERROR(co_await sink->Columns(ShareColumns(ExplainColumns(explain))));
  CO_RETURN_IF_ERROR(co_await sink->Rows(std::move(rows)));
  co_return co_await sink->Complete("EXPLAIN");
}

Task<absl::StatusOr<StatementDescription>> DescribeExplain(Frame* frame) {
  const BoundStatement query = frame->statement().Within(*frame->node<syntax::Explain>().statement);
  StatementDescription description;
  if (query.IsQuery()) {
    CO_ASSIGN_OR_RETURN(description, co_await DescribeStatement(frame, &query));
  }
  description.columns = ExplainColumns(frame->node<syntax::Explain>());
  co_return description;
}

}  // namespace sql
