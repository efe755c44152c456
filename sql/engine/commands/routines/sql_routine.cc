#include "sql/engine/commands/routines/sql_routine.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/evaluator.h"
#include "sql/engine/expression/routine_function.h"
#include "sql/engine/frame/query_run.h"
#include "sql/engine/frame/results/first_value.h"
#include "sql/engine/frame/run_statement.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/plan/bind/routine_aggregate.h"
#include "sql/engine/plan/definitions/sql_body.h"
#include "sql/engine/syntax/conversion/feature_names.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/value_limit.h"

namespace sql {

using runtime::Task;

namespace {

std::string SqlFunctionContext(const Function& function, absl::string_view where = "") {
  return absl::StrCat("SQL function \"", function.name, "\"", where);
}

bool ReturnsVoid(const Function& function) { return function.result.id == TypeId::kVoid; }

absl::StatusOr<ExpressionPtr> BindResultOfColumns(const Catalog& catalog, const Function& function,
                                                  const std::vector<OutputColumn>& columns) {
  std::vector<ExpressionPtr> values;
  values.reserve(columns.size());
  for (const OutputColumn& column : columns)
    values.push_back(MakeColumnRef(column.type, values.size(), column.name));
  Binding binding(catalog, {});
  return BindSqlResult(&binding.resolver(), function, std::move(values));
}

// Returns the statements with their cached plans.
absl::StatusOr<std::shared_ptr<const ParsedText>> StatementsOfRoutine(const Frame& frame,
                                                                      const Function& function) {
  // A resolved body is decoded with the types of one catalog.
  const std::string key =
      absl::StrCat(std::string(1, '\0'), SerialOf(function), " ",
                   function.routine->statements ? frame.stored_catalog()->version() : 0);
  StatementCache& cache = frame.session().database.statements();
  if (std::shared_ptr<const ParsedText> known = cache.Find(key)) return known;
  absl::StatusOr<std::vector<syntax::Statement>> statements =
      OpenSqlBody(frame.catalog(), *function.routine);
  if (!statements.ok()) return InQuery(statements.status(), function.routine->source, "");
  std::shared_ptr<const ParsedText> parsed = MakeParsedText(*std::move(statements));
  cache.Keep(key, parsed);
  return parsed;
}

// Makes the function's result from the rows of its last statement.
class SqlRoutineResult final : public SinkWithoutCopy {
 public:
  SqlRoutineResult(const Frame* frame, const Function* function)
      : frame_(*frame), function_(*function) {}

  bool has_columns() const { return value_ != nullptr; }
  Datum Take() {
    Array rows = rows_.Finish();
    if (function_.returns_set) return Datum(std::move(rows));
    return rows.elements.empty() ? Datum() : std::move(rows.elements[0]);
  }

  Task<absl::Status> Columns(ResultColumns columns) override {
    catalog_ = frame_.visible_catalog();
    CO_ASSIGN_OR_RETURN(value_, BindResultOfColumns(*catalog_, function_, *columns));
    co_return absl::OkStatus();
  }
  Task<absl::Status> Rows(std::vector<Row> rows) override {
    for (const Row& row : rows) {
      if (std::exchange(has_row_, true) && !function_.returns_set) break;
      Evaluator evaluator(*value_, {.row = &row, .session = &frame_});
      if (!evaluator.Run()) co_await evaluator.Finish();
      CO_ASSIGN_OR_RETURN(Datum value, evaluator.TakeValue());
      CO_RETURN_IF_ERROR(rows_.Add(std::move(value)));
    }
    co_return absl::OkStatus();
  }
  Task<absl::Status> Complete(std::string /*tag*/) override { co_return absl::OkStatus(); }

 private:
  const Frame& frame_;
  const Function& function_;
  std::shared_ptr<const Catalog> catalog_;  // `value_` points into it.
  ExpressionPtr value_;
  ArrayBuilder rows_;
  bool has_row_ = false;
};

absl::Status CheckStatementsOfRoutine(const Frame& frame, const Function& function) {
  ASSIGN_OR_RETURN(const auto statements, StatementsOfRoutine(frame, function));
  if (std::ranges::any_of(function.routine->InputTypes(), IsPolymorphic)) return absl::OkStatus();
  PlannedPtr last;
  for (const ParsedStatementPtr& parsed : *statements) {
    BoundStatement bound = BoundStatement::Of(parsed);
    bound.types = function.arguments;
    last = nullptr;
    if (!bound.IsQuery()) continue;
    if (bound.statement->parameters > std::ssize(bound.types)) {
      return SqlError(sqlstate::kUndefinedParameter,
                      absl::StrCat("there is no parameter $", bound.statement->parameters));
    }
    const absl::StatusOr<PlannedPtr> plan = bound.Plan(
        frame.visible_catalog(), &frame.session().database.sizes(), Isolation::kSerializable);
    // The rights of the routine's callers count, and not those of its creator.
    if (HasState(plan.status(), sqlstate::kInsufficientPrivilege)) return absl::OkStatus();
    if (!plan.ok()) return InQuery(plan.status(), bound.statement->text, "");
    last = *plan;
  }
  if (ReturnsVoid(function)) return absl::OkStatus();
  if (last == nullptr || !QueryRun::HasColumns(*last)) return MissingSqlResult(function);
  return BindResultOfColumns(frame.catalog(), function, last->plan->output).status();
}

}  // namespace

Task<absl::StatusOr<Datum>> RunSqlRoutine(Frame* frame, RoutineCall* call) {
  const Function& function = *call->function;
  const auto at_startup = [&function](const absl::Status& error) {
    return WithContext(error, SqlFunctionContext(function, " during startup"));
  };
  const auto statements = StatementsOfRoutine(*frame, function);
  if (!statements.ok()) co_return at_startup(statements.status());
  SqlRoutineResult result(frame, &function);
  FirstValue unread;
  for (size_t number = 0; const ParsedStatementPtr& parsed : **statements) {
    const syntax::Statement& statement = parsed->statement();
    if (std::holds_alternative<syntax::TransactionControl>(statement.node)) {
      co_return at_startup(
          SqlError(sqlstate::kFeatureNotSupported,
                   syntax::FeatureOf(statement.text) + " is not allowed in an SQL function"));
    }
    const bool gives_result = ++number == (*statements)->size() && !ReturnsVoid(function);
    BoundStatement bound = BoundStatement::Of(parsed);
    bound.types = function.arguments;
    bound.parameters = call->arguments;
    if (gives_result && !function.returns_set) bound.rows_max = 1;
    ResultSink* const sink = gives_result ? static_cast<ResultSink*>(&result) : &unread;
    const absl::Status status = co_await RunStatement(frame, &bound, sink);
    if (status.ok()) continue;
    co_return WithContext(InQuery(status, statement.text, ""),
                          SqlFunctionContext(function, absl::StrCat(" statement ", number)));
  }
  if (!ReturnsVoid(function) && !result.has_columns())
    co_return at_startup(MissingSqlResult(function));
  co_return result.Take();
}

absl::Status CheckSqlRoutine(Frame* frame, const Function& function) {
  const absl::Status status = CheckStatementsOfRoutine(*frame, function);
  return status.ok() || ReportOf(status).position >= 0
             ? status
             : WithContext(status, SqlFunctionContext(function));
}

Task<absl::StatusOr<Datum>> RunTransitions(Frame* frame, RoutineCall* call) {
  const std::shared_ptr<const Catalog> catalog = frame->visible_catalog();
  Binding binding(*catalog, {});
  CO_ASSIGN_OR_RETURN(const Transition transition, BindTransition(&binding, *call->function));
  TransitionState state(&transition);
  const absl::Span<const Datum> values = call->arguments[0].array().elements;
  const size_t width = call->function->arguments.size();
  for (size_t next = 0; next < values.size(); next += std::max<size_t>(width, 1)) {
    const Row* const row = state.Take(values.subspan(next, width));
    if (row == nullptr) continue;
    Evaluator evaluator(*transition.next, {.row = row, .session = frame});
    if (!evaluator.Run()) co_await evaluator.Finish();
    CO_ASSIGN_OR_RETURN(Datum value, evaluator.TakeValue());
    state.Set(std::move(value));
  }
  co_return state.value();
}

}  // namespace sql
