// The extended protocol: prepared statements, and portals that can be fetched in parts.
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/status_macros.h"
#include "sql/expression/functions/object_lookup.h"
#include "sql/frame/settings/exact_time.h"
#include "sql/session/session_core.h"
#include "sql/syntax/schema_statement.h"
#include "sql/types/error.h"

namespace sql {

using runtime::Task;

namespace {

// EXECUTE and FETCH return the columns of another object, which may be replaced at any time.
bool BorrowsColumns(const syntax::Statement& statement) {
  return std::holds_alternative<syntax::Execute>(statement.node) ||
         std::holds_alternative<syntax::Fetch>(statement.node);
}

}  // namespace

Task<absl::Status> Session::Core::Prepare(std::string name, std::string text,
                                          std::vector<Type> types) {
  BeginStatement(text);
  if (name.empty()) statements_.erase(name);
  if (!name.empty() && statements_.contains(name)) {
    co_return SqlError(sqlstate::kDuplicatePreparedStatement,
                       absl::StrCat("prepared statement \"", name, "\" already exists"));
  }
  CO_ASSIGN_OR_RETURN(const std::shared_ptr<const ParsedText> parsed, co_await Parse(text));
  if (parsed->size() > 1) {
    co_return SqlError(sqlstate::kSyntaxError,
                       "cannot insert multiple commands into a prepared statement");
  }
  BoundStatement bound;
  if (!parsed->empty()) {
    bound = BoundStatement::Of(parsed->front());
    bound.types = std::move(types);
    CO_RETURN_IF_ERROR(CheckAccepted(*bound.statement));
  }
  co_return co_await Bounded(KeepPrepared(std::move(name), std::move(bound), std::move(text)));
}

Task<absl::Status> Session::Core::KeepPrepared(std::string name, BoundStatement bound,
                                               std::string text) {
  CO_ASSIGN_OR_RETURN(auto statement, co_await MakePrepared(std::move(bound), std::move(text)));
  statements_[name] = std::move(statement);
  co_return absl::OkStatus();
}

Task<absl::StatusOr<std::shared_ptr<PreparedStatement>>> Session::Core::MakePrepared(
    BoundStatement bound, std::string text) {
  auto statement = std::make_shared<PreparedStatement>();
  StatementDescription description;
  if (bound.parsed != nullptr) {
    CO_ASSIGN_OR_RETURN(description, co_await Describe(&bound));
    if (bound.IsQuery()) statement->checked_with = VisibleCatalog();
    // CREATE TABLE AS binds its query again when it runs, and must not infer other types then.
    if (std::holds_alternative<syntax::SchemaChange>(bound.statement->node))
      bound.types = description.parameters;
  }
  bound.described = std::make_shared<const StatementDescription>(std::move(description));
  bound.nested = false;
  statement->bound = std::move(bound);
  statement->text = std::move(text);
  statement->prepared_at = statement_start_;
  co_return statement;
}

Task<absl::StatusOr<Type>> Session::Core::FindType(uint32_t oid) {
  CO_RETURN_IF_ERROR(co_await Bounded(block_.failed() ? UseNewestCatalog() : LoadCatalog(nullptr)));
  if (std::optional<Type> type = TypeOfOid(catalog(), oid)) co_return *std::move(type);
  co_return SqlError(sqlstate::kUndefinedObject,
                     absl::StrCat("type with OID ", oid, " does not exist"));
}

Task<absl::Status> Session::Core::Revalidate(std::string name) {
  CO_ASSIGN_OR_RETURN(const auto statement, FindStatement(name));
  BoundStatement& bound = statement->bound;
  if (bound.parsed == nullptr) co_return absl::OkStatus();
  CO_RETURN_IF_ERROR(CheckAccepted(*bound.statement));
  if (BorrowsColumns(*bound.statement)) {
    CO_ASSIGN_OR_RETURN(StatementDescription description, co_await Describe(&bound));
    bound.described = std::make_shared<const StatementDescription>(std::move(description));
  }
  // A past catalog costs a read, so reads of the past are only checked when they run.
  if (!bound.IsQuery() || ReadOptions().time.is_past()) co_return absl::OkStatus();
  CO_RETURN_IF_ERROR(co_await Bounded(LoadCatalog(&bound)));
  const std::shared_ptr<const Catalog>& visible = VisibleCatalog();
  if (statement->checked_with.lock() == visible) co_return absl::OkStatus();
  CO_RETURN_IF_ERROR(bound.Plan(visible, &database_.sizes(), Served(CurrentIsolation())).status());
  statement->checked_with = visible;
  co_return absl::OkStatus();
}

absl::StatusOr<std::shared_ptr<PreparedStatement>> Session::Core::FindStatement(
    absl::string_view name) const {
  if (const auto found = statements_.find(name); found != statements_.end()) return found->second;
  if (name.empty()) {
    return SqlError(sqlstate::kInvalidStatementName, "unnamed prepared statement does not exist");
  }
  return SqlError(sqlstate::kInvalidStatementName,
                  absl::StrCat("prepared statement \"", name, "\" does not exist"));
}

Task<absl::StatusOr<StatementDescription>> Session::Core::Describe(const BoundStatement* bound) {
  const syntax::Statement::Node& node = bound->statement->node;
  if (bound->IsQuery()) co_return co_await DescribeQuery(bound);
  StatementDescription description;
  if (const auto* const explain = std::get_if<syntax::Explain>(&node)) {
    const BoundStatement inner = bound->Within(*explain->statement);
    if (inner.IsQuery()) {
      CO_ASSIGN_OR_RETURN(description, co_await DescribeQuery(&inner));
    }
    description.columns = {{{.name = "QUERY PLAN", .type = kTextType}}};
    co_return description;
  }
  if (const auto* const declare = std::get_if<syntax::DeclareCursor>(&node)) {
    const BoundStatement inner = bound->Within(*declare->query);
    CO_ASSIGN_OR_RETURN(description, co_await DescribeQuery(&inner));
    description.columns.reset();
    co_return description;
  }
  const auto* const create = syntax::CommandAs<syntax::CreateTableAs>(*bound->statement);
  if (create != nullptr && !create->materialized_view && bound->statement->parameters > 0) {
    CO_ASSIGN_OR_RETURN(const auto parsed, database_.statements().Parse(create->query.text));
    BoundStatement inner = BoundStatement::Of(parsed->front());
    inner.types = bound->types;
    CO_ASSIGN_OR_RETURN(description, co_await DescribeQuery(&inner));
    description.columns.reset();
    co_return description;
  }
  // The parameters in PREPARE belong to the statement that it prepares.
  if (std::holds_alternative<syntax::Prepare>(node)) co_return description;
  if (const auto* const show = std::get_if<syntax::Show>(&node)) co_return DescribeShow(show->name);
  if (const auto* const execute = std::get_if<syntax::Execute>(&node)) {
    CO_ASSIGN_OR_RETURN(const auto statement, FindStatement(execute->name));
    description.columns = statement->bound.described->columns;
  } else if (const auto* const fetch = std::get_if<syntax::Fetch>(&node); fetch && !fetch->move) {
    CO_ASSIGN_OR_RETURN(const Portal* cursor, FindPortal(fetch->cursor));
    description.columns = cursor->bound.described->columns;
  }
  if (bound->statement->parameters > 0) {
    co_return NotSupported("a parameter in a statement of this kind");
  }
  co_return description;
}

Task<absl::Status> Session::Core::LoadCatalog(const BoundStatement* query) {
  if (block_.open()) {
    CO_RETURN_IF_ERROR(co_await UseNewestCatalog());
  } else if (const ReadTime time = ReadOptions().time;
             time.is_past() && query != nullptr && query->IsPlainRead()) {
    CO_ASSIGN_OR_RETURN(const runtime::Timestamp at, time.Choose(database_.catalogs().truetime()));
    CO_ASSIGN_OR_RETURN(catalog_, co_await database_.catalogs().At(at));
  } else {
    CO_ASSIGN_OR_RETURN(CatalogLease lease, co_await database_.catalogs().Newest());
    catalog_ = std::move(lease.catalog);
  }
  co_return absl::OkStatus();
}

Task<absl::StatusOr<StatementDescription>> Session::Core::DescribeQuery(
    const BoundStatement* query) {
  CO_RETURN_IF_ERROR(co_await LoadCatalog(query));
  CO_ASSIGN_OR_RETURN(const PlannedPtr plan, query->Plan(VisibleCatalog(), &database_.sizes(),
                                                         Served(CurrentIsolation())));
  StatementDescription description{.parameters = plan->parameters, .columns = std::nullopt};
  if (QueryRun::HasColumns(*plan)) description.columns = plan->plan->output;
  co_return description;
}

Portal Session::Core::MakePortal(std::shared_ptr<const PreparedStatement> statement) const {
  Portal portal{.statement = std::move(statement),
                .created_at = ToTimestamptz(database_.Now()),
                .savepoint = block_.last_savepoint()};
  portal.bound = portal.statement->bound;
  return portal;
}

absl::Status Session::Core::Bind(std::string portal, const std::string& statement, Row parameters) {
  ASSIGN_OR_RETURN(std::shared_ptr<PreparedStatement> found, FindStatement(statement));
  if (!portal.empty() && portals_.contains(portal)) return DuplicateCursor(portal);
  ++found->uses;
  Portal& made = portals_[std::move(portal)] = MakePortal(std::move(found));
  made.bound.parameters = std::move(parameters);
  return absl::OkStatus();
}

absl::Status Session::Core::CheckRunnable(const Portal& portal, absl::string_view name) {
  if (portal.state != Portal::State::kClosed) return absl::OkStatus();
  return SqlError(sqlstate::kNotInPrerequisiteState,
                  absl::StrCat("portal \"", name, "\" cannot be run"));
}

absl::Status Session::Core::DuplicateCursor(absl::string_view name) const {
  return SqlError(sqlstate::kDuplicateCursor, absl::StrCat("cursor \"", name, "\" already exists"));
}

absl::StatusOr<Portal*> Session::Core::FindPortal(absl::string_view name) {
  if (const auto found = portals_.find(name); found != portals_.end()) return &found->second;
  return SqlError(sqlstate::kInvalidCursorName,
                  absl::StrCat("cursor \"", name, "\" does not exist"));
}

Task<absl::StatusOr<bool>> Session::Core::Execute(std::string name, uint64_t rows_max,
                                                  ResultSink* sink, bool last) {
  CO_ASSIGN_OR_RETURN(Portal* const portal, FindPortal(name));
  // Keep the statement alive, because ending the transaction or changing the schema closes the
  // portal.
  const std::shared_ptr<const PreparedStatement> prepared = portal->statement;
  if (prepared->bound.parsed == nullptr) {
    CO_RETURN_IF_ERROR(co_await sink->Complete(""));
    co_return false;
  }
  BeginStatement(prepared->text);
  const syntax::Statement& statement = *prepared->bound.statement;
  CO_RETURN_IF_ERROR(CheckAccepted(statement));
  CO_RETURN_IF_ERROR(CheckRunnable(*portal, name));
  const bool has_rows = portal->bound.IsQuery() && portal->bound.described->columns.has_value();
  // A result that is fetched in parts needs a transaction that outlasts this call.
  const bool in_parts = has_rows && (rows_max > 0 || portal->state != Portal::State::kNew ||
                                     portal->reader != nullptr);
  if (!block_.open() && (!last || in_parts) &&
      !std::holds_alternative<syntax::TransactionControl>(statement.node)) {
    block_.Open(/*is_explicit=*/false,
                last && portal->bound.IsPlainRead() ? ReadOptions() : DefaultOptions());
  }
  bool more = false;
  absl::Status status;
  if (in_parts) {
    status = co_await Bounded(ExecutePart(portal, rows_max, &more, sink));
  } else {
    const bool selects = std::holds_alternative<syntax::Select>(statement.node);
    portal->state = selects ? Portal::State::kAtEnd : Portal::State::kClosed;
    Row parameters = std::move(portal->bound.parameters);
    BoundStatement bound = portal->bound;
    bound.parameters = std::move(parameters);
    status = co_await Bounded(ExecuteWhole(std::move(bound), sink));
  }
  if (!status.ok()) Failed();
  EndStatement();
  CO_RETURN_IF_ERROR(status);
  co_return more;
}

Task<absl::Status> Session::Core::ExecuteWhole(BoundStatement bound, ResultSink* sink) {
  if (BorrowsColumns(*bound.statement)) {
    CO_ASSIGN_OR_RETURN(const StatementDescription now, co_await Describe(&bound));
    CO_RETURN_IF_ERROR(
        CheckResultType(*bound.described, now.columns.value_or(std::vector<OutputColumn>())));
  }
  co_return co_await RunStatement(&bound, sink);
}

Task<absl::Status> Session::Core::ExecutePart(Portal* portal, uint64_t rows_max, bool* more,
                                              ResultSink* sink) {
  const syntax::Fetch forward{.cursor = {},
                              .count = rows_max == 0 ? INT64_MAX : static_cast<int64_t>(rows_max)};
  CO_ASSIGN_OR_RETURN(const uint64_t given,
                      co_await (portal->scroll ? Scroll(portal, &forward, sink)
                                               : GiveRows(portal, rows_max, sink)));
  *more = rows_max > 0 && given == rows_max;
  if (*more) co_return absl::OkStatus();
  std::string tag = portal->tag.empty() ? absl::StrCat("SELECT ", given) : portal->tag;
  co_return co_await sink->Complete(std::move(tag));
}

}  // namespace sql
