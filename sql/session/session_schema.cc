// Schema changes, comments and maintenance commands.
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "runtime/cluster_level.h"
#include "runtime/sleep.h"
#include "runtime/status_macros.h"
#include "sql/catalog/comments.h"
#include "sql/catalog/system_views.h"
#include "sql/define/named_objects.h"
#include "sql/define/texts.h"
#include "sql/expression/missing_functions.h"
#include "sql/expression/object_lookup.h"
#include "sql/roles/roles.h"
#include "sql/session/cluster_sessions.h"
#include "sql/session/session_core.h"
#include "sql/session/stored_defaults.h"
#include "sql/syntax/parse.h"
#include "sql/syntax/schema_statement.h"
#include "sql/types/error.h"

namespace sql {

using runtime::Task;

namespace {

constexpr runtime::Duration kBusyTablePoll = std::chrono::milliseconds(50);
// A transaction with locks waits only this long for another's build, which may be waiting for it.
constexpr runtime::Duration kBusyTableWaitMax = std::chrono::seconds(5);

Task<absl::Status> RequireRole(std::string name, const SessionFacts* session,
                               SqlTransaction* transaction) {
  if (name == session->user()) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(const std::optional<Role> role,
                      co_await FindRole(transaction, name, RowLock::kShared));
  if (role.has_value()) co_return absl::OkStatus();
  co_return SqlError(sqlstate::kUndefinedObject,
                     absl::StrCat("role \"", name, "\" does not exist"));
}

bool IsSystemViewOfLevel2(TableId id) {
  // These are pg_shadow to pg_replication_slots, and isochron.cluster_level.
  return (id >= TableId(12200) && id <= TableId(12206)) || id == TableId(15032);
}

std::string NewerFeatureIn(const std::string& text) {
  for (const syntax::NameInText& found :
       syntax::FindNames(text).value_or(std::vector<syntax::NameInText>())) {
    // Stored texts qualify the objects of users.
    if (!found.names_object() || found.name.empty()) continue;
    const std::string schema = found.name.size() == 1 ? "pg_catalog" : found.name.front();
    const std::string& name = found.name.back();
    if (found.kind == syntax::NameInText::Kind::kType && schema == "pg_catalog" &&
        (name == "oidvector" || name == "int2vector")) {
      return "the type " + name;
    }
    const Table* const view = FindSystemView(schema, name);
    if (view != nullptr && IsSystemViewOfLevel2(view->id)) return "the view " + name;
  }
  return "";
}

// Returns a type, system view or column of level 2 that the object's definitions use, or "".
std::string NewerFeatureIn(const Table& object) {
  for (const auto& [part, text] : define::TextsOf(object)) {
    if (std::string found = NewerFeatureIn(*text); !found.empty()) return found;
  }
  if (!object.view) return "";
  const Table& sessions = *FindSystemView("isochron", "sessions");
  const bool reads_replays =
      std::ranges::any_of(object.view->dependencies, [&](const Dependency& used) {
        return used.object == sessions.id &&
               std::ranges::any_of(sessions.columns, [&](const Column& column) {
                 return column.name == "replays" && std::ranges::count(used.columns, column.id) > 0;
               });
      });
  return reads_replays ? "the column isochron.sessions.replays" : "";
}

// Every node must be able to evaluate a definition.
Task<absl::Status> RequireLevelOfDefinitions(const syntax::Statement* statement,
                                             const SchemaStep* step, runtime::World* world) {
  if (world->level().Allows(runtime::Level::k2)) co_return absl::OkStatus();
  const auto newer = std::ranges::find_if(statement->functions, IsFunctionOfLevel2);
  std::string feature = newer == statement->functions.end() ? "" : *newer + "()";
  for (const auto& [id, object] : step->changes) {
    if (feature.empty() && object != nullptr) feature = NewerFeatureIn(*object);
  }
  if (feature.empty()) co_return absl::OkStatus();
  co_return co_await world->level().Require(runtime::Level::k2, feature + " in a definition");
}

// As in PostgreSQL, a table cannot change under the session's cursors or deferred checks.
absl::Status CheckNotInUse(const SchemaStep& step, absl::string_view command,
                           const Portals& portals, const PendingChecks& checks) {
  for (const auto& [id, object] : step.changes) {
    const Table* const table = step.before->FindTable(id);
    if (table == nullptr) continue;
    const bool has_cursor = std::ranges::any_of(portals, [table](const auto& entry) {
      const std::shared_ptr<PortalReader>& reader = entry.second.reader;
      return reader != nullptr && reader->plan() != nullptr &&
             std::ranges::count(reader->plan()->relations, table->id) > 0;
    });
    if (!has_cursor && !checks.Concerns(id)) continue;
    return SqlError(sqlstate::kObjectInUse,
                    absl::StrCat("cannot ", command, " \"", table->name, "\" because it ",
                                 has_cursor ? "is being used by active queries in this session"
                                            : "has pending trigger events"));
  }
  return absl::OkStatus();
}

// Whether the step changes something, but only objects that the transaction has created.
bool ChangesOnlyNewObjects(const SchemaStep& step, const Catalog& committed) {
  const auto is_new = [&committed](TableId id) { return committed.FindTable(id) == nullptr; };
  return !step.changes.empty() && step.edit.notices.empty() &&
         std::ranges::all_of(step.affected, is_new) &&
         std::ranges::all_of(step.changes, is_new, &CatalogChanges::value_type::first);
}

// Waits for the holders of LOCK TABLE. It also makes later changes of the same tables wait, instead
// of failing at their commit. Returns whether there was a table to lock.
Task<absl::StatusOr<bool>> LockChangedTables(const SchemaStep* step, const Catalog* committed,
                                             SqlTransaction* transaction) {
  std::set<TableId> ids = step->affected;
  for (const auto& change : step->changes) ids.insert(change.first);
  std::erase_if(ids, [committed](TableId id) {
    const Table* const table = committed->FindTable(id);
    return table == nullptr || !table->is_relation();
  });
  for (const TableId id : ids) CO_RETURN_IF_ERROR(co_await TakeSchemaLock(id, transaction));
  co_return !ids.empty();
}

// Implements RowJobContext::lock_tables. A transaction that has not begun gets a stand-in, because
// it must commit within an hour of its beginning, and a build may take longer.
Task<absl::StatusOr<std::unique_ptr<RowAccess>>> LockTablesForBuild(
    const SchemaStep* step, SqlTransaction* locker, SchemaService* schema, SessionRecord* record,
    std::optional<runtime::Duration> timeout) {
  const Catalog* const committed = locker->migration().catalog().committed().get();
  std::unique_ptr<SqlTransaction> stand_in;
  if (!locker->begun()) {
    stand_in = std::make_unique<SqlTransaction>(
        schema, SqlTransactionOptions{.shown_id = &record->transaction, .session = record});
    stand_in->SetLockTimeout(timeout);
    locker = stand_in.get();
  }
  CO_RETURN_IF_ERROR((co_await LockChangedTables(step, committed, locker)).status());
  co_return std::unique_ptr<RowAccess>(std::move(stand_in));
}

// A database cannot be dropped or renamed under its sessions.
Task<absl::Status> VacateDatabases(const SchemaStep* step, const syntax::Statement* statement,
                                   Database::Core* database, const SessionFacts* session) {
  const auto* const drop = syntax::CommandAs<syntax::Drop>(*statement);
  for (const auto& change : step->changes) {
    const Table* const old = step->before->FindTable(change.first);
    if (old == nullptr || old->kind != Table::Kind::kDatabase) continue;
    if (drop != nullptr && drop->force) {
      co_await TerminateSessionsIn(old->name, database);
    } else if (change.second == nullptr || change.second->name != old->name) {
      CO_RETURN_IF_ERROR(co_await AwaitNoSessionsIn(old->name, database, session));
    }
  }
  co_return absl::OkStatus();
}

}  // namespace

Task<absl::Status> Session::Core::RunSchemaChange(const BoundStatement* bound,
                                                  SqlTransaction* transaction, ResultSink* sink) {
  const auto& change = std::get<syntax::SchemaChange>(bound->statement->node);
  if (change.refused_in_block && block_.is_explicit()) {
    co_return SqlError(sqlstate::kActiveTransaction,
                       absl::StrCat(change.tag, " cannot run inside a transaction block"));
  }
  CO_ASSIGN_OR_RETURN(std::string tag, co_await ChangeSchema(bound, transaction));
  co_return co_await sink->Complete(std::move(tag));
}

Task<absl::StatusOr<std::string>> Session::Core::ChangeSchema(const BoundStatement* bound,
                                                              SqlTransaction* transaction) {
  std::string tag = std::get<syntax::SchemaChange>(bound->statement->node).tag;
  if (transaction->read_only()) co_return ReadOnlyViolation(tag);
  inputs_.UseFreshRandom();  // The claim of an online build must differ from an earlier attempt's.
  transaction->SetLockTimeout(settings_.effects().lock_timeout);
  CO_ASSIGN_OR_RETURN(const SchemaStep step, co_await DefineStep(bound, transaction));
  CO_RETURN_IF_ERROR(CheckNotInUse(step, tag, portals_, *transaction->pending_checks()));
  CO_RETURN_IF_ERROR(co_await VacateDatabases(&step, bound->statement, &database_, this));
  CO_RETURN_IF_ERROR(
      co_await RequireLevelOfDefinitions(bound->statement, &step, &database_.world()));
  CO_RETURN_IF_ERROR(co_await UpdateRoles(bound->statement, transaction));
  for (const std::string& role : step.edit.required_roles) {
    CO_RETURN_IF_ERROR(co_await RequireRole(role, this, transaction));
  }
  notices_.insert(notices_.end(), step.edit.notices.begin(), step.edit.notices.end());
  if (step.changes.empty() && step.affected.empty() && !step.edit.placement) co_return tag;

  Migration& migration = transaction->migration();
  RowJobContext context{
      .before = VisibleCatalog(),
      .after = nullptr,
      .session = this,
      .views = &views_,
      .memory = Environment().memory,
      .progress = &record_.index,
      .lock_tables = std::bind_front(LockTablesForBuild, &step, transaction, &database_.schema(),
                                     &record_, settings_.effects().lock_timeout)};
  migration.Apply(step);
  catalog_ = migration.catalog().current();
  context.after = VisibleCatalog();
  size_t online_rows = 0;
  std::ignore = absl::SimpleAtoi(*settings_.Get("isochron.online_build_rows"), &online_rows);
  CO_RETURN_IF_ERROR(co_await migration.Execute(&step, std::move(context), online_rows));
  transaction->Begin();
  CO_ASSIGN_OR_RETURN(
      const bool locked,
      co_await LockChangedTables(&step, migration.catalog().committed().get(), transaction));
  // The previous holder may have changed a table. This statement can still be retried for that.
  if (locked) CO_RETURN_IF_ERROR((co_await transaction->Catalog()).status());
  if (const auto& population = step.edit.population) {
    CO_ASSIGN_OR_RETURN(const uint64_t rows,
                        co_await Populate(population->insert_text, bound, transaction));
    if (population->reports_rows) tag = absl::StrCat("SELECT ", rows);
  }
  co_return tag;
}

Task<absl::StatusOr<SchemaStep>> Session::Core::DefineStep(const BoundStatement* bound,
                                                           SqlTransaction* transaction) {
  const auto define = [&] {
    return transaction->migration().Define(
        bound->statement, {.catalog = &catalog(),
                           .session = this,
                           .parameter_types = bound->types,
                           .temporary_schema = [this] { return TemporarySchema(); },
                           .database_aliases = database_aliases_,
                           .check_setting = std::bind_front(CheckStoredDefault, this)});
  };
  // A series of CREATE statements need not ask for the newest catalog: the commit finds conflicts.
  if (transaction->begun() && !transaction->migration().catalog().changes().empty()) {
    const TransactionCatalog& known = transaction->migration().catalog();
    catalog_ = known.current();
    absl::StatusOr<SchemaStep> step = co_await define();
    if (step.ok() && ChangesOnlyNewObjects(*step, *known.committed())) co_return step;
    if (step.ok()) transaction->migration().Discard(*step);
  }
  const std::optional<runtime::Duration> timeout = settings_.effects().lock_timeout;
  for (runtime::Duration waited{};; waited += kBusyTablePoll) {
    CO_ASSIGN_OR_RETURN(catalog_, co_await transaction->Catalog());
    Migration& migration = transaction->migration();
    CO_ASSIGN_OR_RETURN(SchemaStep step, co_await define());
    const Table* const busy = migration.FindBusyTable(step);
    if (busy == nullptr) co_return step;
    migration.Discard(step);
    if (timeout.has_value() && waited >= *timeout) {
      co_return SqlError(sqlstate::kLockNotAvailable, "canceling statement due to lock timeout");
    }
    if ((transaction->begun() || migration.builds().claim() != 0) && waited >= kBusyTableWaitMax) {
      co_return absl::AbortedError(
          absl::StrCat("another transaction is changing table \"", busy->name, "\""));
    }
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(kBusyTablePoll));
  }
}

Task<absl::StatusOr<uint64_t>> Session::Core::Populate(std::string insert,
                                                       const BoundStatement* bound,
                                                       SqlTransaction* transaction) {
  CO_ASSIGN_OR_RETURN(const std::vector<syntax::Statement> parsed, syntax::Parse(insert));
  CO_ASSIGN_OR_RETURN(catalog_, co_await transaction->BeginQuery());
  CO_ASSIGN_OR_RETURN(
      PlannedStatement plan,
      PlanPopulation(parsed.front(), VisibleCatalog(), bound->types, transaction->isolation()));
  if (plan.parameters.size() > bound->parameters.size()) {
    co_return SqlError(sqlstate::kUndefinedParameter,
                       absl::StrCat("there is no parameter $", plan.parameters.size()));
  }
  CO_RETURN_IF_ERROR(co_await transaction->Admit(&plan));
  HideWritesFromPortals(*transaction);
  if (std::ranges::any_of(parsed.front().functions, NeedsRolesOrComments) ||
      std::ranges::any_of(plan.view_functions, NeedsRolesOrComments)) {
    CO_RETURN_IF_ERROR(co_await views_.LoadRolesAndComments(this));
  }
  QueryRun run(std::make_shared<const PlannedStatement>(std::move(plan)), transaction,
               Environment(), bound->parameters);
  CO_RETURN_IF_ERROR(run.Open());
  // Without RETURNING, the first batch is the last.
  CO_RETURN_IF_ERROR((co_await run.Next()).status());
  co_return run.rows_changed();
}

Task<absl::Status> Session::Core::UseCatalogOf(SqlTransaction* transaction) {
  CO_ASSIGN_OR_RETURN(catalog_, co_await transaction->Catalog());
  co_return absl::OkStatus();
}

Task<absl::Status> Session::Core::UseNewestCatalog() {
  if (block_.open() && !block_.failed()) {
    const auto work = [this](const BoundStatement*, SqlTransaction* transaction, ResultSink*) {
      return UseCatalogOf(transaction);
    };
    BlockStep step{.work = work, .kind = BlockStep::Kind::kLookup};
    CO_RETURN_IF_ERROR(co_await replayer_.Run(std::move(step), /*sink=*/nullptr));
  } else if (block_.transaction() != nullptr) {
    CO_RETURN_IF_ERROR(co_await UseCatalogOf(block_.transaction()));
  } else {
    CO_ASSIGN_OR_RETURN(CatalogLease lease, co_await database_.catalogs().Newest());
    catalog_ = std::move(lease.catalog);
  }
  co_return absl::OkStatus();
}

Task<absl::Status> Session::Core::Comment(const BoundStatement* bound, ResultSink* sink) {
  CO_RETURN_IF_ERROR(CheckWritable("COMMENT"));
  const auto work = [this](const BoundStatement* comment, SqlTransaction* transaction,
                           ResultSink*) {
    return WriteComment(&std::get<syntax::Comment>(comment->statement->node), transaction);
  };
  BlockStep step{.work = work, .statement = bound};
  CO_RETURN_IF_ERROR(co_await Transact(std::move(step), /*writes=*/true, sink));
  co_return co_await sink->Complete("COMMENT");
}

Task<absl::Status> Session::Core::WriteComment(const syntax::Comment* comment,
                                               SqlTransaction* transaction) {
  CO_ASSIGN_OR_RETURN(catalog_, co_await transaction->Catalog());
  CO_ASSIGN_OR_RETURN(storage::Key key, FindCommentKey(*comment, *this));
  if (comment->kind == syntax::Comment::Kind::kRole) {
    CO_RETURN_IF_ERROR(co_await RequireRole(comment->name, this, transaction));
  }
  // A comment must not commit after its object was dropped.
  transaction->Use(CommentedObject(key));
  if (comment->text.empty()) co_return transaction->Delete(std::move(key));
  co_return transaction->Put(std::move(key), comment->text);
}

// The store compacts itself, so only ANALYZE has work to do after the checks.
Task<absl::Status> Session::Core::Maintain(const syntax::Maintenance* command, ResultSink* sink) {
  if (block_.is_explicit() && !command->refused_in_block.empty()) {
    co_return SqlError(
        sqlstate::kActiveTransaction,
        absl::StrCat(command->refused_in_block, " cannot run inside a transaction block"));
  }
  CO_RETURN_IF_ERROR(co_await UseNewestCatalog());
  for (const syntax::Maintenance::Target& target : command->targets) {
    CO_RETURN_IF_ERROR(CheckMaintenanceTarget(target, *this));
  }
  if (command->analyze) CO_RETURN_IF_ERROR(co_await database_.shared().CountAllTables());
  co_return co_await sink->Complete(command->tag);
}

Task<absl::Status> Session::Core::SetConstraints(const BoundStatement* bound, ResultSink* sink) {
  const auto* const set = &std::get<syntax::SetConstraints>(bound->statement->node);
  if (block_.open()) {
    const auto work = [this, set](const BoundStatement*, SqlTransaction* transaction, ResultSink*) {
      return ApplyConstraints(set, transaction);
    };
    BlockStep step{.work = work, .statement = bound};
    CO_RETURN_IF_ERROR(co_await replayer_.Run(std::move(step), sink));
  } else {
    Warn(sqlstate::kNoActiveTransaction, "SET CONSTRAINTS can only be used in transaction blocks");
    CO_RETURN_IF_ERROR(co_await ApplyConstraints(set, nullptr));
  }
  co_return co_await sink->Complete("SET CONSTRAINTS");
}

Task<absl::Status> Session::Core::ApplyConstraints(const syntax::SetConstraints* set,
                                                   SqlTransaction* transaction) {
  CO_RETURN_IF_ERROR(
      co_await (transaction != nullptr ? UseCatalogOf(transaction) : UseNewestCatalog()));
  PendingChecks none;  // Without a transaction that can write, only the names are checked.
  const bool writable = transaction != nullptr && !transaction->is_snapshot();
  if (writable) transaction->Begin();
  const CheckContext context{.rows = transaction, .catalog = &catalog(), .format = &format_};
  co_return co_await (writable ? transaction->pending_checks() : &none)->Set(context, set);
}

}  // namespace sql
