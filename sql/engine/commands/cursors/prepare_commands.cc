#include "sql/engine/commands/cursors/prepare_commands.h"

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/frame/results/first_value.h"
#include "sql/engine/frame/run_statement.h"
#include "sql/engine/frame/transact.h"
#include "sql/engine/plan/bind/type_name.h"
#include "sql/engine/plan/binding.h"
#include "sql/engine/types/error.h"

namespace sql {

using runtime::Task;

namespace {

// Receives the result of the query that computes the arguments of EXECUTE.
struct ArgumentRow final : SinkWithoutCopy {
  Task<absl::Status> Columns(ResultColumns given) override {
    columns = *given;
    co_return absl::OkStatus();
  }
  Task<absl::Status> Rows(std::vector<Row> rows) override {
    if (row.has_value() || rows.size() != 1) co_return NotOneRow();
    row = std::move(rows.front());
    co_return absl::OkStatus();
  }
  Task<absl::Status> Complete(std::string) override {
    co_return row.has_value() ? absl::OkStatus() : NotOneRow();
  }
  static absl::Status NotOneRow() {
    return SqlError(sqlstate::kFeatureNotSupported,
                    "set-returning functions are not allowed in EXECUTE parameters");
  }

  std::vector<OutputColumn> columns;
  std::optional<Row> row;
};

// Converts an EXECUTE argument to type `to`. Text is parsed, as it may be an untyped literal.
absl::StatusOr<Datum> ToParameter(size_t number, Type from, Datum value, const Type& to,
                                  const Frame& frame) {
  if (value.is_null()) {
    from = PlainTypeOf(to);
  } else if (from == kTextType && (to.array || !IsText(to.id))) {
    ASSIGN_OR_RETURN(value, FromText(to, value.text(), frame.format()));
    from = PlainTypeOf(to);
  }
  if (SameKind(from, to) && !to.definition) return value;
  Binding binding(frame.catalog(), {});
  const absl::StatusOr<ExpressionPtr> cast = binding.resolver().Cast(
      MakeConstant(from, std::move(value)), to, CastContext::kAssignment, -1);
  if (HasState(cast.status(), sqlstate::kCannotCoerce)) {
    return SqlError(
        {.sqlstate = sqlstate::kDatatypeMismatch,
         .message = absl::StrCat("parameter $", number, " of type ", TypeName(from),
                                 " cannot be coerced to the expected type ", TypeName(to)),
         .hint = "You will need to rewrite or cast the expression."});
  }
  RETURN_IF_ERROR(cast.status());
  if (Waits(**cast))
    return NotSupported("a conversion of a parameter of EXECUTE that calls a user's function");
  return Evaluate(**cast, {.session = &frame});
}

// Evaluates the arguments of `execute`, and makes them the parameters of `prepared`.
Task<absl::Status> BindArguments(Frame* frame, const syntax::Execute* execute,
                                 BoundStatement* prepared) {
  std::vector<Type> types = prepared->described->parameters;
  const size_t count = execute->arguments == nullptr
                           ? 0
                           : std::get<syntax::Select>(execute->arguments->node).items.size();
  if (count != types.size()) {
    co_return SqlError(
        {.sqlstate = sqlstate::kSyntaxError,
         .message = absl::StrCat("wrong number of parameters for prepared statement \"",
                                 execute->name, "\""),
         .detail = absl::StrCat("Expected ", types.size(), " parameters but got ", count, ".")});
  }
  if (count == 0) co_return absl::OkStatus();
  const BoundStatement query = frame->statement().Within(*execute->arguments);
  ArgumentRow arguments;
  CO_RETURN_IF_ERROR(co_await RunStatement(frame, &query, &arguments));
  if (HasDefinedType(types)) {
    CO_RETURN_IF_ERROR(co_await LoadCatalog(frame, prepared));
    types = PresentTypes(frame->catalog(), std::move(types));
  }
  for (size_t i = 0; i < count; ++i) {
    CO_ASSIGN_OR_RETURN(Datum value, ToParameter(i + 1, arguments.columns[i].type,
                                                 std::move((*arguments.row)[i]), types[i], *frame));
    prepared->parameters.push_back(std::move(value));
  }
  co_return absl::OkStatus();
}

// No rollback undoes PREPARE and DEALLOCATE, but a step that runs again must count only once.
class StatementsOfStep final : public UsedStatements {
 public:
  explicit StatementsOfStep(PreparedStatements* statements) : of_session_(*statements) {}

  // Remembers what the name means before the step's first use of it.
  void NoteName(const std::string& name) {
    before_.try_emplace(name, of_session_.Find(name).value_or(nullptr));
  }
  bool has_name(const std::string& name) const { return before_.contains(name); }
  PreparedStatements& copy() { return copy_; }

  void Undo() override { RestoreIn(&of_session_); }
  void BeginRepetition() override {
    copy_.CloseAll();
    RestoreIn(&copy_);
  }

 private:
  void RestoreIn(PreparedStatements* statements) const {
    for (const auto& [name, statement] : before_) {
      statements->Close(name);
      if (statement != nullptr) statements->Add(name, statement);
    }
  }

  PreparedStatements& of_session_;
  PreparedStatements::ByName before_;  // Null for a name that was free.
  PreparedStatements copy_;            // A repetition works on it.
};

// Returns the statements among which the frame looks up or changes `name`. An empty name stands for
// all of them.
PreparedStatements* StatementsFor(PreparedStatements* of_session, const Frame& frame,
                                  const std::string& name) {
  StepInputs& inputs = frame.session().inputs;
  std::unique_ptr<UsedStatements>* const used = inputs.used_statements();
  if (used == nullptr) return of_session;
  if (*used == nullptr) *used = std::make_unique<StatementsOfStep>(of_session);
  auto& of_step = static_cast<StatementsOfStep&>(**used);
  if (inputs.repeating()) {
    // Nobody knows what a new name meant at that time, so the outcome must differ.
    if (!name.empty() && !of_step.has_name(name)) inputs.NoteEffect({Datum(name)});
    return &of_step.copy();
  }
  if (!name.empty()) {
    of_step.NoteName(name);
    return of_session;
  }
  for (const auto& [each, statement] : of_session->all()) of_step.NoteName(each);
  return of_session;
}

}  // namespace

Task<absl::Status> RunPrepare(PreparedStatements* statements, Frame* frame, ResultSink* sink) {
  const auto& prepare = frame->node<syntax::Prepare>();
  statements = StatementsFor(statements, *frame, prepare.name);
  CO_RETURN_IF_ERROR(statements->CheckNameFree(prepare.name));
  BoundStatement inner{.parsed = frame->statement().parsed, .statement = prepare.statement.get()};
  if (!prepare.types.empty()) CO_RETURN_IF_ERROR(co_await LoadCatalog(frame));
  for (const syntax::TypeName& written : prepare.types) {
    CO_ASSIGN_OR_RETURN(Type type, BindType(frame->catalog(), written));
    // A parameter has no length or precision, unless its domain has one.
    if (!IsVector(type) && !type.definition) type.modifier = -1;
    inner.types.push_back(type);
  }
  CO_ASSIGN_OR_RETURN(PreparedPtr statement,
                      co_await MakePrepared(frame, std::move(inner), prepare.statement->text));
  statement->from_sql = true;
  if (frame->depth() > 1) CO_RETURN_IF_ERROR(statements->Count(*frame, statement.get()));
  frame->session().inputs.NoteEffect({Datum(frame->statement().statement->text), Datum(true)});
  statements->Add(prepare.name, std::move(statement));
  co_return co_await sink->Complete("PREPARE");
}

Task<absl::Status> RunExecute(PreparedStatements* statements, Frame* frame, ResultSink* sink) {
  const std::string& name = frame->node<syntax::Execute>().name;
  CO_ASSIGN_OR_RETURN(const PreparedPtr statement,
                      StatementsFor(statements, *frame, name)->Find(name));
  BoundStatement inner = statement->bound;
  CO_RETURN_IF_ERROR(frame->statement().CheckColumns(
      inner.described->columns.value_or(std::vector<OutputColumn>())));
  // The protocol can prepare an empty text, or an EXECUTE that names itself.
  if (inner.parsed == nullptr) co_return co_await sink->Complete("EXECUTE");
  if (std::holds_alternative<syntax::Execute>(inner.statement->node)) {
    co_return NotSupported("EXECUTE of a prepared EXECUTE");
  }
  ++statement->uses;
  CO_RETURN_IF_ERROR(co_await BindArguments(frame, &frame->node<syntax::Execute>(), &inner));
  co_return co_await RunStatement(frame, &inner, sink);
}

Task<absl::StatusOr<BoundStatement>> BindExecuted(PreparedStatements* statements, Frame* frame,
                                                  const syntax::Execute* execute) {
  CO_ASSIGN_OR_RETURN(const PreparedPtr statement,
                      StatementsFor(statements, *frame, execute->name)->Find(execute->name));
  BoundStatement inner = statement->bound;
  CO_RETURN_IF_ERROR(co_await BindArguments(frame, execute, &inner));
  co_return inner;
}

Task<absl::StatusOr<StatementDescription>> DescribeExecute(PreparedStatements* statements,
                                                           Frame* frame) {
  const std::string& name = frame->node<syntax::Execute>().name;
  CO_ASSIGN_OR_RETURN(const PreparedPtr statement,
                      StatementsFor(statements, *frame, name)->Find(name));
  co_return StatementDescription{.parameters = {}, .columns = statement->bound.described->columns};
}

Task<absl::Status> RunDeallocate(PreparedStatements* statements, Frame* frame, ResultSink* sink) {
  const std::string& name = frame->node<syntax::Deallocate>().name;
  statements = StatementsFor(statements, *frame, name);
  frame->session().inputs.NoteEffect({Datum(name), Datum(false)});
  if (name.empty()) {
    statements->CloseAll();
    co_return co_await sink->Complete("DEALLOCATE ALL");
  }
  CO_RETURN_IF_ERROR(statements->Find(name).status());
  statements->Close(name);
  co_return co_await sink->Complete("DEALLOCATE");
}

}  // namespace sql
