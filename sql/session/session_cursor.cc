// PREPARE, EXECUTE, DECLARE and FETCH: the SQL commands for prepared statements and portals.
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/status_macros.h"
#include "sql/expression/function.h"
#include "sql/plan/bind/type_name.h"
#include "sql/session/session_core.h"
#include "sql/types/error.h"

namespace sql {

using runtime::Task;

namespace {

// Converts an EXECUTE argument to type `to`. Text is parsed, as it may be an untyped literal.
absl::StatusOr<Datum> ToParameter(const Type& from, Datum value, const Type& to,
                                  const SessionFacts& facts) {
  if (value.is_null() || SameKind(from, to)) return value;
  if (from == kTextType && (to.array || !IsText(to.id))) {
    return FromText(to, value.text(), facts.format());
  }
  ParameterTypes none;
  Resolver resolver(&none);
  ASSIGN_OR_RETURN(const ExpressionPtr cast, resolver.Cast(MakeConstant(from, std::move(value)), to,
                                                           CastContext::kAssignment, -1));
  return Evaluate(*cast, {.session = &facts});
}

}  // namespace

Task<absl::Status> Session::Core::PrepareInSql(const BoundStatement* bound, ResultSink* sink) {
  const auto& prepare = std::get<syntax::Prepare>(bound->statement->node);
  if (statements_.contains(prepare.name)) {
    co_return SqlError(sqlstate::kDuplicatePreparedStatement,
                       absl::StrCat("prepared statement \"", prepare.name, "\" already exists"));
  }
  BoundStatement inner{.parsed = bound->parsed, .statement = prepare.statement.get()};
  if (!prepare.types.empty()) CO_RETURN_IF_ERROR(co_await UseNewestCatalog());
  for (const syntax::TypeName& written : prepare.types) {
    CO_ASSIGN_OR_RETURN(Type type, BindType(catalog(), written));
    if (!IsVector(type)) type.modifier = -1;  // Parameters have no length or precision.
    inner.types.push_back(type);
  }
  CO_ASSIGN_OR_RETURN(auto statement,
                      co_await MakePrepared(std::move(inner), prepare.statement->text));
  statement->from_sql = true;
  statements_[prepare.name] = std::move(statement);
  co_return co_await sink->Complete("PREPARE");
}

Task<absl::Status> Session::Core::ExecuteInSql(const BoundStatement* bound, ResultSink* sink) {
  const auto& execute = std::get<syntax::Execute>(bound->statement->node);
  CO_ASSIGN_OR_RETURN(const std::shared_ptr<PreparedStatement> statement,
                      FindStatement(execute.name));
  BoundStatement inner = statement->bound;
  // The protocol can prepare an empty text, or an EXECUTE that names itself.
  if (inner.parsed == nullptr) co_return co_await sink->Complete("EXECUTE");
  if (std::holds_alternative<syntax::Execute>(inner.statement->node)) {
    co_return NotSupported("EXECUTE of a prepared EXECUTE");
  }
  ++statement->uses;
  CO_ASSIGN_OR_RETURN(inner.parameters,
                      co_await EvaluateArguments(bound, &inner.described->parameters));
  co_return co_await ExecuteWhole(std::move(inner), sink);
}

Task<absl::StatusOr<Row>> Session::Core::EvaluateArguments(const BoundStatement* bound,
                                                           const std::vector<Type>* types) {
  const auto& execute = std::get<syntax::Execute>(bound->statement->node);
  const size_t count = execute.arguments == nullptr
                           ? 0
                           : std::get<syntax::Select>(execute.arguments->node).items.size();
  if (count != types->size()) {
    co_return SqlError(
        {.sqlstate = sqlstate::kSyntaxError,
         .message = absl::StrCat("wrong number of parameters for prepared statement \"",
                                 execute.name, "\""),
         .detail = absl::StrCat("Expected ", types->size(), " parameters but got ", count, ".")});
  }
  if (count == 0) co_return Row();
  SqlTransaction nowhere(&database_.schema(), {.read_only = true});
  Portal arguments{.statement = nullptr, .bound = bound->Within(*execute.arguments)};
  PortalFiller filler(&arguments, Environment().memory);
  BlockStep step = StartPortal(&arguments, PortalReader::Extent::kFirstRows);
  CO_RETURN_IF_ERROR(co_await (block_.open() ? replayer_.Run(step, &filler)
                                             : step.work(step.statement, &nowhere, &filler)));
  if (arguments.read.size() != 1) {
    co_return SqlError(sqlstate::kFeatureNotSupported,
                       "set-returning functions are not allowed in EXECUTE parameters");
  }
  CO_ASSIGN_OR_RETURN(Row row, arguments.read.CopyOf(0));
  const std::vector<OutputColumn>& columns = arguments.reader->plan()->plan->output;
  for (size_t i = 0; i < count; ++i) {
    CO_ASSIGN_OR_RETURN(row[i],
                        ToParameter(columns[i].type, std::move(row[i]), (*types)[i], *this));
  }
  co_return row;
}

absl::Status Session::Core::Deallocate(const std::string& name) {
  if (name.empty()) {
    statements_.clear();
    return absl::OkStatus();
  }
  RETURN_IF_ERROR(FindStatement(name).status());
  statements_.erase(name);
  return absl::OkStatus();
}

Task<absl::Status> Session::Core::DeclareCursor(const BoundStatement* bound, ResultSink* sink) {
  const auto& declare = std::get<syntax::DeclareCursor>(bound->statement->node);
  if (!declare.hold) CO_RETURN_IF_ERROR(RequireBlock("DECLARE CURSOR"));
  if (portals_.contains(declare.name)) co_return DuplicateCursor(declare.name);
  CO_ASSIGN_OR_RETURN(auto statement,
                      co_await MakePrepared(bound->Within(*declare.query), declare.query->text));
  Portal cursor = MakePortal(std::move(statement));
  using Extent = PortalReader::Extent;
  PortalFiller filler(&cursor, Environment().memory);
  CO_RETURN_IF_ERROR(
      co_await Transact(StartPortal(&cursor, block_.open() ? Extent::kNothing : Extent::kAll),
                        /*writes=*/false, &filler));
  cursor.hold = declare.hold;
  cursor.scroll = declare.scroll;
  cursor.committed = !block_.open();
  cursor.state = Portal::State::kOpen;
  portals_[declare.name] = std::move(cursor);
  co_return co_await sink->Complete("DECLARE CURSOR");
}

Task<absl::Status> Session::Core::Fetch(const syntax::Fetch* fetch, ResultSink* sink) {
  CO_ASSIGN_OR_RETURN(Portal* const cursor, FindPortal(fetch->cursor));
  CO_RETURN_IF_ERROR(CheckRunnable(*cursor, fetch->cursor));
  const std::optional<std::vector<OutputColumn>>& columns = cursor->bound.described->columns;
  if (!columns.has_value() || !cursor->bound.IsQuery()) {
    co_return NotSupported("FETCH or MOVE on a portal that is not a query with rows");
  }
  ResultSink* const rows = fetch->move ? nullptr : sink;
  CO_ASSIGN_OR_RETURN(
      const uint64_t given,
      co_await (cursor->scroll ? Scroll(cursor, fetch, rows) : Advance(cursor, fetch, rows)));
  co_return co_await sink->Complete(absl::StrCat(fetch->move ? "MOVE " : "FETCH ", given));
}

absl::Status Session::Core::CloseCursor(const std::string& name) {
  if (name.empty()) {
    portals_.clear();
    return absl::OkStatus();
  }
  RETURN_IF_ERROR(FindPortal(name).status());
  portals_.erase(name);
  return absl::OkStatus();
}

}  // namespace sql
