// Runs EXPLAIN and EXPLAIN ANALYZE.
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "runtime/executor.h"
#include "runtime/status_macros.h"
#include "sql/frame/settings/exact_time.h"
#include "sql/plan/planner.h"
#include "sql/session/session_core.h"
#include "sql/types/error.h"

namespace sql {

using runtime::Duration;
using runtime::Executor;
using runtime::Task;

namespace {

std::string Milliseconds(Duration duration) {
  return absl::StrFormat("%.3f ms", static_cast<double>(duration.count()) / 1e6);
}

}  // namespace

// The plan's lines and the execution time that EXPLAIN ANALYZE measured.
struct Session::Core::Measured {
  std::vector<std::string> lines;
  Duration execution{};
};

Task<absl::Status> Session::Core::Explain(const BoundStatement* bound, ResultSink* sink) {
  const auto& explain = std::get<syntax::Explain>(bound->statement->node);
  if (explain.format != "text") {
    co_return NotSupported(absl::StrCat("EXPLAIN in the format ", explain.format));
  }
  const BoundStatement query = bound->Within(*explain.statement);
  if (!query.IsQuery()) {
    co_return NotSupported("EXPLAIN of other statements than SELECT, INSERT, UPDATE and DELETE");
  }
  const auto* const select = std::get_if<syntax::Select>(&query.statement->node);
  const bool writes =
      explain.analyze && (select == nullptr || select->locking != syntax::Select::Locking::kNone);
  Measured measured;
  const auto work = [this, &query, &explain, &measured](const BoundStatement*,
                                                        SqlTransaction* transaction, ResultSink*) {
    return ExplainQuery(&query, &explain, transaction, &measured);
  };
  using Kind = BlockStep::Kind;
  BlockStep action{.work = work, .kind = explain.analyze ? Kind::kUnrepeatable : Kind::kLookup};
  const runtime::MonotonicTime begun = Executor::Current().Now();
  explaining_ = explain.analyze;
  const absl::Status done = co_await Transact(std::move(action), writes, /*sink=*/nullptr);
  explaining_ = false;
  CO_RETURN_IF_ERROR(done);
  if (explain.analyze && explain.summary) {
    const Duration total = Executor::Current().Now() - begun;
    measured.lines.push_back(absl::StrCat("Execution Time: ", Milliseconds(measured.execution)));
    if (writes && !block_.open() && last_commit_.has_value()) {
      measured.lines.push_back(
          absl::StrCat("Commit Time: ", Milliseconds(total - measured.execution), " at ",
                       ExactText(*last_commit_)));
      for (const txn::TimelineStep& step : timeline_) {
        measured.lines.push_back(absl::StrCat("  ", txn::StepName(step.kind), ": ",
                                              Milliseconds(step.length),
                                              step.beside() ? " (beside these)" : ""));
      }
    }
  }
  std::vector<Row> rows;
  for (std::string& line : measured.lines) rows.push_back({Datum(std::move(line))});
  CO_RETURN_IF_ERROR(co_await sink->Columns({{.name = "QUERY PLAN", .type = kTextType}}));
  CO_RETURN_IF_ERROR(co_await sink->Rows(std::move(rows)));
  co_return co_await sink->Complete("EXPLAIN");
}

Task<absl::Status> Session::Core::ExplainQuery(const BoundStatement* query,
                                               const syntax::Explain* explain,
                                               SqlTransaction* transaction, Measured* measured) {
  if (!explain->analyze) {
    CO_ASSIGN_OR_RETURN(catalog_, co_await transaction->Catalog());
    CO_ASSIGN_OR_RETURN(const PlannedPtr plan, query->Plan(VisibleCatalog(), &database_.sizes(),
                                                           transaction->isolation()));
    const StepNote no_estimate = [](const Plan&) { return std::string(); };
    measured->lines = sql::Explain(*plan, explain->costs ? nullptr : no_estimate);
    co_return absl::OkStatus();
  }
  const runtime::MonotonicTime begun = Executor::Current().Now();
  CO_ASSIGN_OR_RETURN(const std::unique_ptr<QueryRun> run,
                      co_await OpenQuery(query, transaction, /*measure=*/true));
  for (bool more = true; more;) {
    CO_ASSIGN_OR_RETURN(const Batch batch, co_await run->Next());
    more = !batch.empty();
  }
  CO_RETURN_IF_ERROR(transaction->CheckSnapshot());
  measured->execution = Executor::Current().Now() - begun;
  measured->lines = sql::Explain(run->plan(), [&run, explain](const Plan& step) {
    const StepFigures& figures = run->figures().at(step.step);
    if (!explain->timing) return absl::StrCat(" (actual rows=", figures.rows, ")");
    return absl::StrCat(" (actual rows=", figures.rows, " time=", Milliseconds(figures.time), ")");
  });
  co_return absl::OkStatus();
}

}  // namespace sql
