#include "sql/engine/commands/interpreter/sql_runner.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/objects/routine.h"
#include "sql/engine/catalog/objects/user_operator.h"
#include "sql/engine/commands/interpreter/raise.h"
#include "sql/engine/commands/plpgsql/conditions.h"
#include "sql/engine/frame/query_run.h"
#include "sql/engine/frame/results/first_value.h"
#include "sql/engine/frame/run_statement.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/plan/procedure_call.h"
#include "sql/engine/syntax/scanning/secret_text.h"
#include "sql/engine/types/internal_error.h"

namespace sql::plpgsql {

using runtime::Task;

namespace {

constexpr char kTooManyRowsCheck[] = "too_many_rows";

std::string ContextOf(const Sql& sql) {
  const char* const kind = sql.kind == Sql::Kind::kStatement    ? "SQL statement"
                           : sql.kind == Sql::Kind::kExpression ? "SQL expression"
                                                                : "PL/pgSQL assignment";
  return absl::StrCat(kind, " \"", syntax::WithoutSecrets(sql.text), "\"");
}

absl::Status InSql(absl::Status error, const Sql& sql) {
  if (error.ok()) return error;
  // The routine may have put a secret into the text that its caller does not know.
  if (ErrorReport report = ReportOf(error); report.position >= 0 && report.query.empty() &&
                                            syntax::BytesBeforeSecret(sql.text) < sql.text.size()) {
    report.position = -1;
    error = SqlError(std::move(report));
  }
  return InQuery(std::move(error), sql.text, ContextOf(sql), sql.shift);
}

// Returns the expression of a plan that does nothing but compute it, or else null.
ExpressionPtr OnlyExpressionOf(const PlannedStatement& planned) {
  const auto* const project = std::get_if<ProjectPlan>(&planned.plan->node);
  const Plan& input = project != nullptr ? *project->input : *planned.plan;
  const auto* const values = std::get_if<ValuesPlan>(&input.node);
  if (values == nullptr || values->rows.size() != 1) return nullptr;
  if (project != nullptr && !values->rows.front().empty()) return nullptr;
  const std::vector<ExpressionPtr>& computed =
      project != nullptr ? project->expressions : values->rows.front();
  return computed.size() == 1 && !HasSubquery(computed.front()) ? computed.front() : nullptr;
}

// Whether a user's routine or operator may take the place of a built-in one that appends.
bool MayHideAppend(const PlannedStatement& plan) {
  const auto hides = [](const Routine* routine) {
    return routine != nullptr && std::ranges::count(kAppendingFunctions, routine->name) > 0;
  };
  return HasUserOperator(*plan.catalog, "||") ||
         std::ranges::any_of(plan.called, hides, &Function::routine) ||
         std::ranges::any_of(plan.routines,
                             [&](ObjectId id) { return hides(plan.catalog->FindRoutine(id)); });
}

// Only a query checks the right to run an inlined routine, and loads the roles.
bool NeedsQuery(const PlannedStatement& plan, const Expression& expression) {
  return plan.writes || !plan.routines.empty() ||
         (plan.traits & (kReadsRoles | kReadsOwners)) != 0 || Waits(expression);
}

// Returns the variable or field that an argument names, if it does.
std::optional<Target> TargetOf(const syntax::Expression& argument, const Sql& sql) {
  const auto variable = [&sql](int number) {
    return Target{sql.parameters[static_cast<size_t>(number) - 1]};
  };
  if (const auto* const parameter = std::get_if<syntax::Parameter>(&argument.node)) {
    if (parameter->number <= std::ssize(sql.parameters)) return variable(parameter->number);
  }
  const auto* const column = std::get_if<syntax::ColumnName>(&argument.node);
  if (column == nullptr || column->variable.parameter == 0) return std::nullopt;
  Target target = variable(column->variable.parameter);
  if (column->name.size() > column->variable.parts) target.path.push_back({column->name.back()});
  return target;
}

absl::Status NothingForInto() {
  return SqlError(sqlstate::kSyntaxError, "INTO used with a command that cannot return data");
}

absl::Status CheckRunnableInRoutine(const syntax::Statement& statement, bool dynamic) {
  const char* refusal = nullptr;
  if (std::holds_alternative<syntax::Copy>(statement.node)) {
    refusal = "cannot COPY to/from client in PL/pgSQL";
  } else if (std::holds_alternative<syntax::TransactionControl>(statement.node)) {
    refusal = dynamic ? "EXECUTE of transaction commands is not implemented"
                      : "unsupported transaction command in PL/pgSQL";
  }
  return refusal == nullptr ? absl::OkStatus() : SqlError(sqlstate::kFeatureNotSupported, refusal);
}

}  // namespace

// Keeps the first rows of a result, or passes all rows on to the result of the routine.
class SqlRunner::Collector final : public SinkWithoutCopy {
 public:
  explicit Collector(size_t rows_kept, Results* results = nullptr)
      : rows_kept_(rows_kept), results_(results) {}

  Task<absl::Status> Columns(ResultColumns given) override {
    has_columns = true;
    columns = *given;
    co_return results_ != nullptr ? results_->CheckColumns(columns) : absl::OkStatus();
  }
  Task<absl::Status> Rows(std::vector<Row> batch) override {
    count += std::ssize(batch);
    for (Row& row : batch) {
      if (results_ != nullptr) {
        CO_RETURN_IF_ERROR(results_->AddRow(std::move(row)));
      } else if (rows.size() < rows_kept_) {
        rows.push_back(std::move(row));
      }
    }
    co_return absl::OkStatus();
  }
  Task<absl::Status> Complete(std::string tag) override {
    int64_t in_tag = 0;
    if (absl::SimpleAtoi(absl::string_view(tag).substr(tag.rfind(' ') + 1), &in_tag))
      count = in_tag;
    co_return absl::OkStatus();
  }

  // Returns a row without values if there is none.
  Row TakeFirst() { return rows.empty() ? Row() : std::move(rows.front()); }

  bool has_columns = false;
  std::vector<OutputColumn> columns;
  std::vector<Row> rows;
  int64_t count = 0;  // The rows that were returned or changed.

 private:
  const size_t rows_kept_;
  Results* const results_;
};

std::string SqlRunner::Context() const { return running_ != nullptr ? ContextOf(*running_) : ""; }

// --- Expressions ---

absl::Status SqlRunner::Specialize(const Sql& sql) {
  RETURN_IF_ERROR(sql.refusal);
  Specialized made{.catalog = variables_.catalog()};
  for (const Slot slot : sql.parameters) made.types.push_back(variables_.type(slot));
  if (std::get<syntax::Select>(sql.parsed->statement().node).from.empty()) {
    ASSIGN_OR_RETURN(
        made.plan, sql.parsed->Plan(made.catalog, made.types, &frame_.session().database.sizes()));
    RETURN_IF_ERROR(CheckRightsOf(*made.plan, frame_));
    if (made.plan == sql.shortcut.plan) {
      made.expression = sql.shortcut.expression;
    } else if (const ExpressionPtr expression = OnlyExpressionOf(*made.plan)) {
      made.expression = Rewrite(expression, [&](const ExpressionPtr& part) -> ExpressionPtr {
        const auto* const parameter = As<ParameterRef>(part);
        if (parameter == nullptr) return nullptr;
        return MakeExpression(part->type, VariableRef{sql.parameters[parameter->index]});
      });
    }
    made.waits = made.expression != nullptr && NeedsQuery(*made.plan, *made.expression);
  }
  sql.shortcut = std::move(made);
  return absl::OkStatus();
}

absl::StatusOr<bool> SqlRunner::ComputeInPlace(const Compute& compute) {
  const Sql& sql = compute.sql;
  const Specialized& shortcut = sql.shortcut;
  const auto has_type = [this](Slot slot, const Type& type) {
    return variables_.type(slot) == type;
  };
  if (compute.head) variables_.SetHead(compute, /*may_append=*/true);
  if (shortcut.catalog != variables_.catalog() ||
      !std::ranges::equal(sql.parameters, shortcut.types, has_type)) {
    RETURN_IF_ERROR(InSql(Specialize(sql), sql));
  }
  if (compute.head && MayHideAppend(*shortcut.plan))
    variables_.SetHead(compute, /*may_append=*/false);
  if (shortcut.expression == nullptr || shortcut.waits) return false;
  const Expression& computed = *shortcut.expression;
  absl::StatusOr<Datum> value =
      Guarded([&] { return Evaluate(computed, variables_.evaluation()); });
  const unsigned traits = shortcut.plan->traits;
  absl::Status status = value.status();
  const bool has_value = status.ok();
  if (has_value) status = variables_.AssignResult(compute, *std::move(value), computed.type);
  if (!status.ok()) {
    // PostgreSQL names the text only if it fails while it is planned, as a constant does.
    const bool is_constant = sql.parameters.empty() && (traits & (kStable | kVolatile)) == 0;
    const bool is_named = is_constant && (!has_value || sql.kind == Sql::Kind::kAssignment);
    return InQuery(std::move(status), sql.text, is_named ? ContextOf(sql) : "", sql.shift);
  }
  // It may have changed the search path.
  if ((traits & kVolatile) != 0) RETURN_IF_ERROR(variables_.UseCatalogOfFrame());
  return true;
}

Task<absl::Status> SqlRunner::ComputeByQuery(const Compute* compute) {
  const Sql& sql = compute->sql;
  BoundStatement query = Bind(sql.parsed, sql.parameters);
  query.rows_max = 2;
  Collector result(1);
  CO_RETURN_IF_ERROR(co_await Execute(&query, &sql, &result));
  if (result.columns.size() != 1 || result.count > 1) {
    const bool is_wide = result.columns.size() != 1;
    co_return SqlError(
        {.sqlstate = is_wide ? sqlstate::kSyntaxError : sqlstate::kCardinalityViolation,
         .message = is_wide ? absl::StrCat(sql.kind == Sql::Kind::kAssignment ? "assignment source"
                                                                              : "query",
                                           " returned ", result.columns.size(), " columns")
                            : "query returned more than one row",
         .context = "query: " + sql.text});
  }
  query.parameters.clear();  // An array changes in place only if nothing shares it.
  co_return variables_.AssignResult(*compute,
                                    result.rows.empty() ? Datum() : std::move(result.rows[0][0]),
                                    result.columns[0].type);
}

// --- Statements ---

BoundStatement SqlRunner::Bind(ParsedStatementPtr parsed,
                               const std::vector<Slot>& parameters) const {
  BoundStatement bound = BoundStatement::Of(std::move(parsed));
  bound.types.reserve(parameters.size());
  bound.parameters.reserve(parameters.size());
  for (const Slot slot : parameters) {
    bound.types.push_back(variables_.type(slot));
    bound.parameters.push_back(variables_.value(slot));
  }
  return bound;
}

Task<absl::StatusOr<SqlRunner::Prepared>> SqlRunner::Prepare(const Source* source, Sql* dynamic) {
  Prepared prepared{{}, std::get_if<Sql>(source)};
  if (const Sql* const sql = prepared.sql) {
    CO_RETURN_IF_ERROR(InSql(sql->refusal, *sql));
    prepared.statements.push_back(Bind(sql->parsed, sql->parameters));
    co_return prepared;
  }
  const auto& execute = std::get<DynamicSql>(*source);
  if (variables_.value(execute.text).is_null()) {
    co_return SqlError(sqlstate::kNullNotAllowed, "query string argument of EXECUTE is null");
  }
  dynamic->text = variables_.Text(execute.text);
  prepared.sql = dynamic;
  const auto parsed = co_await ParseText(&frame_, dynamic->text);
  CO_RETURN_IF_ERROR(InSql(parsed.status(), *dynamic));
  for (const ParsedStatementPtr& statement : **parsed) {
    prepared.statements.push_back(Bind(statement, execute.parameters));
  }
  co_return prepared;
}

Task<absl::Status> SqlRunner::Execute(const BoundStatement* statement, const Sql* sql,
                                      Collector* result) {
  // As in PostgreSQL, the context leaves out an expression that reads no table.
  const bool is_named = sql->shortcut.expression == nullptr;
  running_ = is_named ? sql : nullptr;
  absl::Status status = co_await RunStatement(&frame_, statement, result);
  running_ = nullptr;
  co_return is_named ? InSql(std::move(status), *sql)
                     : InQuery(std::move(status), sql->text, "", sql->shift);
}

Task<absl::Status> SqlRunner::Run(const plpgsql::Run* run) {
  Sql dynamic;
  CO_ASSIGN_OR_RETURN(Prepared prepared, co_await Prepare(&run->source, &dynamic));
  const bool is_dynamic = prepared.sql == &dynamic;
  row_count_ = 0;
  for (BoundStatement& statement : prepared.statements) {
    CO_RETURN_IF_ERROR(CheckRunnableInRoutine(*statement.statement, is_dynamic));
    dynamic.shift = statement.statement->position;
    if (!run->into.empty() && !is_dynamic)
      statement.rows_max = run->strict || IsExtraCheckOn(frame_, kTooManyRowsCheck) ? 2 : 1;
    const bool is_last = &statement == &prepared.statements.back();
    Collector result(1, is_last && run->use == Run::Use::kReturnQuery ? &results_ : nullptr);
    bool& atomic = frame_.session().request.atomic;
    const bool was_atomic = std::exchange(atomic, atomic || is_dynamic);
    const absl::Status status = co_await Execute(&statement, prepared.sql, &result);
    atomic = was_atomic;
    CO_RETURN_IF_ERROR(status);
    if (is_last) co_return StoreResult(*run, statement, &result);
  }
  co_return run->into.empty() ? absl::OkStatus() : NothingForInto();
}

absl::Status SqlRunner::StoreResult(const plpgsql::Run& run, const BoundStatement& statement,
                                    Collector* result) {
  using Use = plpgsql::Run::Use;
  const auto* const sql = std::get_if<Sql>(&run.source);
  row_count_ = result->count;
  if (run.use == Use::kReturnQuery && !result->has_columns) {
    return SqlError(sqlstate::kSyntaxError, "query does not return tuples");
  }
  if (run.use != Use::kStatement) return SetFound(result->count > 0);
  if (sql != nullptr && statement.IsQuery()) RETURN_IF_ERROR(SetFound(result->count > 0));
  if (!run.into.empty()) return StoreInto(run, statement, result);
  if (sql == nullptr || !result->has_columns) return absl::OkStatus();
  const bool selects = std::holds_alternative<syntax::Select>(statement.statement->node);
  return SqlError(
      {.sqlstate = sqlstate::kSyntaxError,
       .message = "query has no destination for result data",
       .hint =
           selects ? "If you want to discard the results of a SELECT, use PERFORM instead." : ""});
}

absl::Status SqlRunner::StoreInto(const plpgsql::Run& run, const BoundStatement& statement,
                                  Collector* result) {
  if (!result->has_columns) return NothingForInto();
  const bool is_static = std::holds_alternative<Sql>(run.source);
  const bool changes =
      statement.IsQuery() && !std::holds_alternative<syntax::Select>(statement.statement->node);
  if (result->count == 0 && run.strict) {
    return SqlError({kNoDataFound, "query returned no rows", DescribeParameters(run.source)});
  }
  if (result->count > 1 && (run.strict || is_static)) {
    ErrorReport many{kTooManyRows, "query returned more than one row",
                     DescribeParameters(run.source),
                     is_static ? "Make sure the query returns a single row, or use LIMIT 1." : ""};
    if (run.strict || changes) return SqlError(std::move(many));
    RETURN_IF_ERROR(ReportExtraCheck(frame_, kTooManyRowsCheck, std::move(many)));
  }
  return variables_.AssignRow(run.into, result->TakeFirst(), result->columns);
}

absl::StatusOr<Targets> SqlRunner::OutputsOfCall(const Sql& sql,
                                                 const BoundStatement& statement) const {
  const auto& node = std::get<syntax::CallProcedure>(statement.statement->node);
  const absl::StatusOr<BoundProcedureCall> call =
      BindProcedureCall(node, *variables_.catalog(), statement.types);
  RETURN_IF_ERROR(InSql(call.status(), sql));
  const syntax::Expressions& arguments = std::get<syntax::FunctionCall>(node.call->node).arguments;
  Targets outputs;
  for (const int position : call->output_arguments) {
    std::optional<Target> target;
    if (position >= 0) target = TargetOf(*arguments[static_cast<size_t>(position)], sql);
    if (!target) {
      return SqlError(
          sqlstate::kSyntaxError,
          absl::StrCat("procedure parameter \"", call->columns[outputs.size()].name,
                       "\" is an output parameter but corresponding argument is not writable"));
    }
    const Variable& variable = program_.variables[target->slot];
    if (variable.constant) return VariableIsConstant(variable);
    outputs.push_back(*std::move(target));
  }
  return outputs;
}

Task<absl::Status> SqlRunner::Call(const Sql* sql) {
  CO_RETURN_IF_ERROR(InSql(sql->refusal, *sql));
  const BoundStatement statement = Bind(sql->parsed, sql->parameters);
  CO_ASSIGN_OR_RETURN(const Targets outputs, OutputsOfCall(*sql, statement));
  Collector result(1);
  CO_RETURN_IF_ERROR(co_await Execute(&statement, sql, &result));
  Row row = result.TakeFirst();
  for (size_t i = 0; i < std::min(outputs.size(), row.size()); ++i) {
    CO_RETURN_IF_ERROR(variables_.Assign(outputs[i], std::move(row[i]), result.columns[i].type));
  }
  co_return absl::OkStatus();
}

std::string SqlRunner::DescribeParameters(const Source& source) const {
  if (!program_.prints_strict_parameters) return "";
  const auto* const sql = std::get_if<Sql>(&source);
  std::vector<Slot> slots =
      sql != nullptr ? sql->parameters : std::get<DynamicSql>(source).parameters;
  std::ranges::sort(slots);
  std::string text;
  for (size_t i = 0; i < slots.size(); ++i) {
    const Slot slot = slots[i];
    absl::StrAppend(&text, i == 0 ? "parameters: " : ", ",
                    sql != nullptr ? variables_.name(slot) : absl::StrCat("$", i + 1), " = ",
                    variables_.value(slot).is_null()
                        ? "NULL"
                        : "'" + absl::StrReplaceAll(variables_.Text(slot), {{"'", "''"}}) + "'");
  }
  return text;
}

// --- Cursors ---

absl::StatusOr<std::string> SqlRunner::CursorName(Slot cursor) const {
  if (!variables_.value(cursor).is_null()) return variables_.Text(cursor);
  return SqlError(sqlstate::kNullNotAllowed,
                  absl::StrCat("cursor variable \"", variables_.name(cursor), "\" is null"));
}

Task<absl::Status> SqlRunner::Open(const plpgsql::Open* open, LoopCursor* loop) {
  const bool has_name = !variables_.value(open->cursor).is_null();
  const std::string name = has_name ? variables_.Text(open->cursor) : portals_.NewName(frame_);
  if (!portals_.CheckNameFree(frame_, name).ok()) {
    co_return SqlError(sqlstate::kDuplicateCursor,
                       absl::StrCat("cursor \"", name, "\" already in use"));
  }
  Sql dynamic;
  CO_ASSIGN_OR_RETURN(Prepared prepared, co_await Prepare(&open->source, &dynamic));
  if (prepared.statements.size() != 1) {
    co_return SqlError("42P11", "cannot open multi-query plan as cursor");
  }
  BoundStatement& query = prepared.statements.front();
  dynamic.shift = query.statement->position;
  query.of_cursor = !variables_.name(open->cursor).empty();  // No statement can name the others.
  const Portal::Options options{.scroll = open->scroll && query.IsPlainSelect(),
                                .pinned = open->loops};
  absl::Status status = co_await portals_.Open(&frame_, name, std::move(query), options);
  CO_RETURN_IF_ERROR(InSql(std::move(status), *prepared.sql));
  if (loop != nullptr) {
    loop->name = name;
    CO_ASSIGN_OR_RETURN(const Portal* const cursor, portals_.Find(frame_, name));
    loop->locks_rows = cursor->description()->locks_rows;
  } else if (!has_name) {
    const Variable& variable = program_.variables[open->cursor];
    if (variable.constant) co_return VariableIsConstant(variable);
    co_return variables_.Assign({open->cursor}, Datum(name), kCursorType);
  }
  co_return absl::OkStatus();
}

Task<absl::Status> SqlRunner::Fetch(const plpgsql::Fetch* fetch) {
  syntax::Fetch how = fetch->how;
  CO_ASSIGN_OR_RETURN(how.cursor, CursorName(fetch->cursor));
  if (fetch->count) {
    const Datum& count = variables_.value(*fetch->count);
    if (count.is_null()) {
      co_return SqlError(sqlstate::kNullNotAllowed, "relative or absolute cursor position is null");
    }
    how.count *= count.integer();
  }
  Collector result(1);
  CO_RETURN_IF_ERROR(co_await portals_.Fetch(&frame_, std::move(how), nullptr, &result));
  row_count_ = result.count;
  CO_RETURN_IF_ERROR(SetFound(result.count > 0));
  if (fetch->into.empty()) co_return absl::OkStatus();
  co_return variables_.AssignRow(fetch->into, result.TakeFirst(), result.columns);
}

Task<absl::Status> SqlRunner::Close(const plpgsql::Close* close) {
  CO_ASSIGN_OR_RETURN(std::string name, CursorName(close->cursor));
  co_return co_await portals_.CloseCursor(&frame_, std::move(name));
}

Task<absl::Status> SqlRunner::FetchAhead(LoopCursor* loop, int64_t rows) {
  Collector result(static_cast<size_t>(rows));
  syntax::Fetch fetch{.cursor = loop->name, .count = rows};
  CO_RETURN_IF_ERROR(co_await portals_.Fetch(&frame_, std::move(fetch), nullptr, &result));
  loop->columns = std::move(result.columns);
  loop->rows = std::move(result.rows);
  loop->next = 0;
  loop->exhausted = result.count < rows;
  co_return absl::OkStatus();
}

}  // namespace sql::plpgsql
