#include "sql/engine/commands/schema/schema_change.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "runtime/base/random.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/blocking.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/commands/extensions/install.h"
#include "sql/engine/commands/interpreter/interpreter.h"
#include "sql/engine/commands/routines/sql_routine.h"
#include "sql/engine/commands/schema/large_object_heads.h"
#include "sql/engine/commands/schema/schema_elements.h"
#include "sql/engine/commands/schema/table_lock.h"
#include "sql/engine/define/tables/same_definition.h"
#include "sql/engine/exec/open_partitions.h"
#include "sql/engine/expression/routine_function.h"
#include "sql/engine/frame/identity.h"
#include "sql/engine/frame/passing_rows.h"
#include "sql/engine/frame/query_run.h"
#include "sql/engine/frame/run_statement.h"
#include "sql/engine/frame/settings/settings.h"
#include "sql/engine/frame/settings/stored_defaults.h"
#include "sql/engine/frame/shared/cluster_sessions.h"
#include "sql/engine/frame/transact.h"
#include "sql/engine/frame/transaction/route.h"
#include "sql/engine/frame/trigger_calls.h"
#include "sql/engine/plan/planner.h"
#include "sql/engine/roles/passwords.h"
#include "sql/engine/syntax/scanning/lexeme.h"
#include "sql/engine/syntax/trees/schema_statement.h"
#include "sql/engine/types/error.h"

namespace sql {

using runtime::Task;

namespace {

constexpr runtime::Duration kBusyTablePoll = std::chrono::milliseconds(50);
// A transaction with locks waits only this long for another's build, which may be waiting for it.
constexpr runtime::Duration kBusyTableWaitMax = std::chrono::seconds(5);

// As in PostgreSQL, a table cannot change under the session's queries or deferred checks.
absl::Status CheckNotInUse(const SchemaStep& step, const Frame& frame, const Portals& portals) {
  // ALTER TYPE changes the tables that use the type, but none of their rows.
  const auto* const alter = syntax::CommandAs<syntax::AlterTable>(*frame.statement().statement);
  if (alter != nullptr &&
      (alter->kind == syntax::ObjectKind::kType || alter->kind == syntax::ObjectKind::kDomain)) {
    return absl::OkStatus();
  }
  // A running statement keeps the triggers that it began with.
  if (syntax::CommandAs<syntax::CreateTrigger>(*frame.statement().statement) != nullptr ||
      syntax::CommandAs<syntax::DropTrigger>(*frame.statement().statement) != nullptr) {
    return absl::OkStatus();
  }
  const PendingChecks& pending = *frame.transaction()->pending_checks();
  const std::string& tag = frame.node<syntax::SchemaChange>().tag;
  const std::string command = step.edit.truncated.empty() ? tag : "TRUNCATE";
  const bool drops = tag.starts_with("DROP");
  // The old entries stay for cursors until the commit, and deferred checks find the new ones.
  const bool reindexes = tag == "REINDEX";
  for (const auto& [id, object] : step.changes) {
    const Table* const table = step.before->FindTable(id);
    if (table == nullptr) continue;
    // An open partition may get another name, rights or bound, but must keep its layout.
    const Table* const changed = ObjectAs<Table>(object.get());
    const bool guards_partition = changed == nullptr || !HaveSameLayout(*table, *changed);
    const bool is_read = (!reindexes && portals.IsReading(frame, id, guards_partition)) ||
                         frame.IsUsedByCaller(id) ||
                         (guards_partition && frame.IsOpenedByCaller(id));
    // The pending work of a dropped constraint or trigger goes with it.
    const bool is_pending =
        drops ? object == nullptr && pending.HasEventsOf(id) : !reindexes && pending.Concerns(id);
    if (!is_read && !is_pending) continue;
    return SqlError(sqlstate::kObjectInUse,
                    absl::StrCat("cannot ", command, " \"", table->name, "\" because it ",
                                 is_read ? "is being used by active queries in this session"
                                         : "has pending trigger events"));
  }
  return absl::OkStatus();
}

// A temporary table or type would hide another of its name from the session's later statements.
absl::Status CheckNoNewTemporary(const SchemaStep& step) {
  for (const auto& [id, object] : step.changes) {
    const Table* const table = ObjectAs<Table>(object.get());
    if (table != nullptr && table->temporary() && step.before->Find(id) == nullptr)
      return RestrictedViolation("create temporary table");
  }
  return absl::OkStatus();
}

// Whether the step changes something, but only objects that the transaction has created.
bool ChangesOnlyNewObjects(const SchemaStep& step, const Catalog& committed) {
  const auto is_new = [&committed](TableId id) { return committed.Find(id) == nullptr; };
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

// Like LockChangedTables(), for the old and new names of roles.
Task<absl::Status> LockChangedRoles(Frame* frame, const SchemaStep* step) {
  std::set<std::string> names;
  for (const auto& [id, object] : step->changes) {
    for (const Object* version : {step->before->Find(id), object.get()}) {
      if (ObjectAs<Role>(version) != nullptr) names.insert(version->name);
    }
  }
  if (names.empty()) co_return absl::OkStatus();
  for (const std::string& name : names) {
    CO_RETURN_IF_ERROR(co_await TakeRoleLock(name, frame->transaction()));
  }
  // The statement has passed the gate, and may have taken away the right that it passed with.
  CO_RETURN_IF_ERROR((co_await frame->transaction()->Catalog()).status());
  CO_ASSIGN_OR_RETURN(std::shared_ptr<const Catalog> catalog,
                      co_await frame->transaction()->reader().CatalogWithRoles());
  frame->UseCatalog(std::move(catalog));
  co_return absl::OkStatus();
}

// Implements RowJobContext::lock_tables. A transaction that has not begun gets a stand-in, because
// it must commit within an hour of its beginning, and a build may take longer.
Task<absl::StatusOr<std::unique_ptr<RowAccess>>> LockTablesForBuild(Frame* frame,
                                                                    const SchemaStep* step) {
  SessionState& session = frame->session();
  SqlTransaction* locker = frame->transaction();
  const Catalog* const committed = locker->migration().catalog().committed().get();
  std::unique_ptr<SqlTransaction> stand_in;
  if (!locker->begun()) {
    stand_in = std::make_unique<SqlTransaction>(
        &session.database.schema(),
        SqlTransactionOptions{.shown_id = &session.record.transaction, .session = &session.record});
    stand_in->SetLockTimeout(session.settings.effects().lock_timeout);
    locker = stand_in.get();
  }
  CO_RETURN_IF_ERROR((co_await LockChangedTables(step, committed, locker)).status());
  co_return std::unique_ptr<RowAccess>(std::move(stand_in));
}

// A database cannot be dropped or renamed under its sessions.
Task<absl::Status> VacateDatabases(const SchemaStep* step, const syntax::Statement* statement,
                                   LoopShared* database, const SessionFacts* session) {
  const auto* const drop = syntax::CommandAs<syntax::Drop>(*statement);
  for (const auto& change : step->changes) {
    const Object* const old = step->before->FindDatabase(change.first);
    if (old == nullptr) continue;
    if (drop != nullptr && drop->force) {
      co_await TerminateSessionsIn(old->name, database);
    } else if (change.second == nullptr || change.second->name != old->name) {
      CO_RETURN_IF_ERROR(co_await AwaitNoSessionsIn(old->name, session));
    }
  }
  co_return absl::OkStatus();
}

Task<absl::StatusOr<std::string>> HashPassword(runtime::World* world, std::string password) {
  std::string salt;  // It must be unique, but need not be secret.
  for (int i = 0; i < 16; ++i) salt.push_back(static_cast<char>(world->random().Uniform(0, 255)));
  return runtime::RunBlocking(&world->blocking(), [password = std::move(password), salt] {
    return VerifierOf(password, salt);
  });
}

absl::StatusOr<StoredSetting> CheckSettingToStore(Frame* frame,
                                                  const syntax::AlterDefaults& written) {
  ASSIGN_OR_RETURN(StoredSetting stored, CheckStoredDefault(frame, written));
  RETURN_IF_ERROR(CheckRightToReadAt(frame->catalog(), stored.name, stored.value));
  if (!written.resets()) WarnOfSetting(stored.name, stored.value, &frame->notices());
  return stored;
}

// Waits while another transaction runs an online build on one of the statement's tables.
Task<absl::StatusOr<SchemaStep>> DefineStep(Frame* frame, std::string verifier) {
  SessionState& session = frame->session();
  SqlTransaction* const transaction = frame->transaction();
  const BoundStatement& bound = frame->statement();
  CO_ASSIGN_OR_RETURN(const CatalogChanges large_objects, co_await ReadLargeObjectHeads(frame));
  const auto define = [&] {
    return transaction->migration().Define(
        bound.statement,
        {.catalog = &frame->catalog(),
         .session = frame,
         .parameter_types = PresentTypes(frame->catalog(), bound.types),
         .temporary_schema = [&session] { return session.TemporarySchema(); },
         .database_aliases = session.database_aliases,
         .check_setting = std::bind_front(CheckSettingToStore, frame),
         .verifier = verifier,
         .large_objects = large_objects},
        session.inputs.RecallObjectIds());
  };
  // A series of CREATE statements need not ask for the newest catalog: the commit finds conflicts.
  // It would not find a REVOKE, so only superusers take this way.
  if (transaction->begun() && transaction->migration().catalog().has_changes() &&
      !session.login.limited && frame->user() == frame->login_user()) {
    const TransactionCatalog& known = transaction->migration().catalog();
    frame->UseCatalog(known.current());
    absl::StatusOr<SchemaStep> step = co_await define();
    if (step.ok() && ChangesOnlyNewObjects(*step, *known.committed())) co_return step;
    if (step.ok()) transaction->migration().Discard(*step);
  }
  const std::optional<runtime::Duration> timeout = session.settings.effects().lock_timeout;
  for (runtime::Duration waited{};; waited += kBusyTablePoll) {
    CO_RETURN_IF_ERROR(co_await frame->UseCatalogOfTransaction());
    CO_RETURN_IF_ERROR(co_await frame->UseCatalogWithRoles());
    CO_RETURN_IF_ERROR(transaction->reader().CheckConnected());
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

// Returns the object whose owner has chosen the functions that the table's rows are given to.
const Object& SourceOfCode(const SchemaStep& step, const Catalog& catalog, const Table& table) {
  const auto valid_checks = [](const Table& domain) {
    return std::ranges::count(domain.checks, true, &Check::validated);
  };
  for (const auto& [id, object] : step.changes) {
    const Table* const now = ObjectAs<Table>(object.get());
    const Table* const old = step.before->FindTable(id);
    if (now != nullptr && old != nullptr && now->kind == Table::Kind::kDomain &&
        valid_checks(*now) > valid_checks(*old)) {
      return *now;
    }
  }
  // The owner of a partitioned table can give code to partitions that belong to others.
  const Rights rights(catalog);
  for (const Table* up = &table; up != nullptr; up = catalog.ParentOf(*up)) {
    if (rights.Owns(*up)) return *up;
  }
  return table;
}

absl::Status RefuseUnequalCopy(const Index& index, const Table& table, const Table& parent) {
  return SqlError({.sqlstate = sqlstate::kInsufficientPrivilege,
                   .message = absl::StrCat("index \"", index.name,
                                           "\" calls other operators or casts than its original"),
                   .hint = absl::StrCat("Create the original again, or give \"", table.name,
                                        "\" and \"", parent.name, "\" the same owner.")});
}

// Returns the table whose owner runs an index's functions. That is the table on which the index was
// created, which may be a parent. If the user does not own that table, it is the highest table
// below it that the user owns, if there is one.
absl::StatusOr<const Table*> SourceOfIndex(const Catalog& catalog, const Table* table,
                                           const Index& index) {
  std::vector<const Table*> upwards = {table};
  bool differs = false;
  const Table* foreign = nullptr;  // A parent with another owner.
  for (const Index* copy = &index; !copy->parent.empty();) {
    const Table* const parent = catalog.ParentOf(*upwards.back());
    const Index* const original = parent == nullptr ? nullptr : parent->FindIndex(copy->parent);
    if (original == nullptr) break;
    differs |= define::DifferInCalls(catalog, *parent, *original, *upwards.back(), *copy);
    if (parent->owner != table->owner) foreign = parent;
    // Earlier releases attached an index by its text alone. Either owner may have chosen its code.
    if (differs && foreign != nullptr) return RefuseUnequalCopy(index, *table, *foreign);
    upwards.push_back(parent);
    copy = original;
  }
  const Table* const origin = upwards.back();
  const Rights rights(catalog);
  std::erase_if(upwards, [&rights](const Table* one) { return !rights.Owns(*one); });
  if (upwards.empty()) return origin;
  // A superuser gains nothing from a partition's owner, so its functions run as in PostgreSQL.
  const Role* const owner = catalog.FindRole(origin->owner);
  return owner == nullptr || owner->attributes.superuser ? upwards.front() : upwards.back();
}

// The restricted frames of one statement, by their user. They keep their settings from one
// partition to the next.
using OwnerFrames = std::map<std::string, std::shared_ptr<Frame>>;

// The job outlives the statement's frame, so it gets one that depends only on the transaction.
absl::StatusOr<std::shared_ptr<const SessionFacts>> FrameForRowWork(Frame* frame,
                                                                    const SchemaStep* step,
                                                                    OwnerFrames* owners,
                                                                    const Table& table,
                                                                    const Index* index) {
  auto job_frame = std::make_shared<Frame>(&frame->base(), nullptr, frame->transaction());
  job_frame->UseCatalog(frame->stored_catalog());
  if (!frame->catalog().enforces_rights()) return job_frame;
  const Object* source = &SourceOfCode(*step, frame->catalog(), table);
  if (index != nullptr) {
    ASSIGN_OR_RETURN(source, SourceOfIndex(frame->catalog(), &table, *index));
  }
  job_frame->ActAsOwnerOf(*source);
  // As in PostgreSQL, the user's own defaults and conversions may work with the session.
  const bool builds_index = std::ranges::any_of(step->edit.row_work, [](const RowWork& work) {
    return !work.fill.empty() || work.keeps_values;
  });
  if (!builds_index && !frame->is_restricted() && job_frame->user() == frame->user())
    return job_frame;
  job_frame->RestrictToOwnerOf(*source);
  return owners->try_emplace(job_frame->user(), job_frame).first->second;
}

// Makes the step a part of the transaction's catalog, and checks or converts the rows.
Task<absl::Status> ExecuteStep(Frame* frame, const SchemaStep* step) {
  SessionState& session = frame->session();
  Migration& migration = frame->transaction()->migration();
  OwnerFrames owners;
  RowJobContext context{.before = frame->visible_catalog(),
                        .after = nullptr,
                        .memory = frame->memory_limits(),
                        .progress = &session.record.index,
                        .lock_tables = std::bind_front(LockTablesForBuild, frame, step),
                        .session_for = std::bind_front(FrameForRowWork, frame, step, &owners)};
  CO_RETURN_IF_ERROR(co_await KeepNewRows(frame, step));
  migration.Apply(*step);
  frame->NoteSchemaChange();
  frame->UseCatalog(migration.catalog().current());
  context.after = frame->visible_catalog();
  CO_RETURN_IF_ERROR(co_await FollowPublications(frame, context.before.get()));
  size_t online_rows = 0;
  std::ignore = absl::SimpleAtoi(*session.settings.Get("isochron.online_build_rows"), &online_rows);
  CO_RETURN_IF_ERROR(co_await frame->transaction()->reader().BeforeRowWork(step));
  CO_ASSIGN_OR_RETURN(const bool clustered, co_await migration.FindCentroids(step, &context));
  if (clustered) {
    frame->UseCatalog(migration.catalog().current());
    context.after = frame->visible_catalog();
  }
  CO_RETURN_IF_ERROR(co_await migration.Execute(step, std::move(context), online_rows));
  frame->transaction()->Begin();
  CO_ASSIGN_OR_RETURN(const bool locked,
                      co_await LockChangedTables(step, migration.catalog().committed().get(),
                                                 frame->transaction()));
  // The previous holder may have changed a table. This statement can still be retried for that.
  if (locked) CO_RETURN_IF_ERROR((co_await frame->transaction()->Catalog()).status());
  CO_RETURN_IF_ERROR(co_await frame->transaction()->reader().AfterRowWork(step));
  co_return co_await LockChangedRoles(frame, step);
}

// Runs the INSERT of CREATE TABLE AS or REFRESH, and returns its number of rows.
Task<absl::StatusOr<uint64_t>> Populate(Frame* frame, const syntax::Statement* statement) {
  const BoundStatement insert = frame->statement().Within(*statement);
  QueryOptions options;
  options.planner = [&insert](const Frame& planning, TableSizes* sizes) {
    return PlanPopulation(*insert.statement, planning.visible_catalog(),
                          PresentTypes(planning.catalog(), insert.types), sizes,
                          planning.transaction()->isolation());
  };
  Frame filling(frame, &insert, frame->transaction());
  const Table& table =
      *frame->catalog().FindTable(TableId(std::get<syntax::Insert>(statement->node).table.id));
  if (table.view) filling.RestrictToOwnerOf(table);
  const Containment containment(&filling);
  CO_ASSIGN_OR_RETURN(const std::unique_ptr<QueryRun> run,
                      co_await QueryRun::Open(&filling, &insert, std::move(options)));
  // Without RETURNING, the first batch is the last.
  CO_RETURN_IF_ERROR((co_await run->Next()).status());
  co_return run->rows_changed();
}

// The triggers may change the catalog, so the step is defined again after them.
Task<absl::StatusOr<SchemaStep>> FireBeforeTruncate(Frame* frame, SchemaStep step) {
  frame->transaction()->migration().Discard(step);
  std::ranges::copy(step.edit.notices, std::back_inserter(frame->notices()));
  CO_RETURN_IF_ERROR(
      co_await FireTruncateTriggers(frame, step.edit.truncated, Trigger::Timing::kBefore));
  CO_ASSIGN_OR_RETURN(step, co_await DefineStep(frame, /*verifier=*/""));
  step.edit.notices.clear();
  co_return step;
}

// SC-VERSIONED: what IF EXISTS or IF NOT EXISTS has found out must hold at the commit. Each word of
// the statement counts as a name, which covers all kinds of objects and their parts.
void UseNamesOfStatement(Frame* frame) {
  using enum syntax::Lexeme::Kind;
  constexpr size_t kNameBytesMax = 63;
  const NameScope& scope = frame->catalog().scope();
  std::set<std::string> names(scope.search_path.begin(), scope.search_path.end());
  names.insert(frame->user());
  const absl::string_view text = frame->statement().Text();
  for (std::string_view rest(text.data(), text.size()); !rest.empty();) {
    const syntax::Lexeme lexeme = syntax::FirstLexeme(rest, {});
    rest.remove_prefix(lexeme.text.size());
    if (lexeme.kind != kWord && lexeme.kind != kQuotedName) continue;
    const std::string written(lexeme.text);
    std::string name =
        lexeme.kind == kWord
            ? absl::AsciiStrToLower(written)
            : absl::StrReplaceAll(written.substr(1, written.size() - 2), {{"\"\"", "\""}});
    size_t end = std::min(name.size(), kNameBytesMax);
    while (end < name.size() && (name[end] & 0xc0) == 0x80) --end;  // Do not cut a character.
    name.resize(end);
    names.insert(std::move(name));
  }
  frame->transaction()->UseNames(scope.database, std::move(names));
}

absl::Status CheckNewBody(Frame* frame, ObjectId id) {
  if (frame->Setting("check_function_bodies") != "on") return absl::OkStatus();
  const std::shared_ptr<const Catalog> catalog = frame->visible_catalog();
  const Routine& routine = *catalog->FindRoutine(id);
  ASSIGN_OR_RETURN(const Function* const function, DeclaredFunction(*catalog, routine));
  RoutineSettings settings(frame, &routine.settings);
  RETURN_IF_ERROR(settings.Apply());
  return routine.language == Routine::Language::kSql
             ? CheckSqlRoutine(frame, *function)
             : plpgsql::Interpreter::Check(frame, *function);
}

// It does nothing for a statement that has been kept at home.
absl::Status GoToCatalog(const SqlTransaction& transaction) {
  Route* const route = transaction.route();
  if (route == nullptr) return absl::OkStatus();
  const txn::Key key = SystemPrefix(SystemRows::kCatalogVersion);
  return route->NoteKeys(transaction, absl::MakeConstSpan(&key, 1), /*writes=*/true);
}

Task<absl::Status> ChangeSchema(const Portals* portals, Frame* frame, ResultSink* sink) {
  SessionState& session = frame->session();
  const syntax::Statement* const statement = frame->statement().statement;
  CO_RETURN_IF_ERROR(GoToCatalog(*frame->transaction()));
  CO_RETURN_IF_ERROR(frame->transaction()->KeepLocks());
  // The claim of an online build must differ from an earlier attempt's.
  session.inputs.UseFreshRandom();
  frame->transaction()->SetLockTimeout(session.settings.effects().lock_timeout);
  std::string verifier;
  if (const auto* const role = syntax::CommandAs<syntax::ChangeRole>(*statement);
      role != nullptr && role->password) {
    CO_ASSIGN_OR_RETURN(verifier,
                        co_await HashPassword(&session.database.world(), *role->password));
  }
  const auto* const filling = syntax::CommandAs<syntax::CreateTableAs>(*statement);
  if (filling == nullptr || filling->materialized_view) frame->ForgetTrigger();
  CO_ASSIGN_OR_RETURN(SchemaStep step, co_await DefineStep(frame, std::move(verifier)));
  CO_RETURN_IF_ERROR(CheckNotInUse(step, *frame, *portals));
  if (frame->is_restricted()) CO_RETURN_IF_ERROR(CheckNoNewTemporary(step));
  if (HasTruncateTriggers(*frame, step.edit.truncated, Trigger::Timing::kBefore)) {
    CO_ASSIGN_OR_RETURN(step, co_await FireBeforeTruncate(frame, std::move(step)));
    CO_RETURN_IF_ERROR(CheckNotInUse(step, *frame, *portals));
  }
  if (step.edit.skips && frame->transaction()->isolation() == Isolation::kSerializable)
    UseNamesOfStatement(frame);
  session.inputs.NoteObjectIds(step.ids_to_keep);
  CO_RETURN_IF_ERROR(co_await VacateDatabases(&step, statement, &session.database, frame));
  std::ranges::copy(step.edit.notices, std::back_inserter(frame->notices()));
  CO_RETURN_IF_ERROR(co_await WriteLargeObjectHeads(frame, &step.edit.large_objects));

  std::string tag = frame->node<syntax::SchemaChange>().tag;
  if (!step.changes.empty() || !step.edit.annotations.empty() || !step.affected.empty() ||
      step.edit.placement) {
    CO_RETURN_IF_ERROR(co_await ExecuteStep(frame, &step));
    if (step.edit.new_body) CO_RETURN_IF_ERROR(CheckNewBody(frame, *step.edit.new_body));
    if (const auto& population = step.edit.population) {
      CO_ASSIGN_OR_RETURN(const uint64_t rows, co_await Populate(frame, population->insert.get()));
      if (population->reports_rows) tag = absl::StrCat("SELECT ", rows);
    }
  }
  if (HasTruncateTriggers(*frame, step.edit.truncated, Trigger::Timing::kAfter)) {
    CO_RETURN_IF_ERROR(
        co_await FireTruncateTriggers(frame, step.edit.truncated, Trigger::Timing::kAfter));
  }
  CO_RETURN_IF_ERROR(session.observer->AfterSchemaChange(*frame, step));
  if (const auto* const schema = syntax::CommandAs<syntax::CreateSchema>(*statement);
      schema != nullptr && !schema->elements.empty()) {
    CO_RETURN_IF_ERROR(
        co_await RunSchemaElements(frame, schema, step.changes.begin()->second.get()));
  }
  if (const auto* const install = syntax::CommandAs<syntax::InstallExtension>(*statement);
      install != nullptr && !step.edit.skips) {
    CO_RETURN_IF_ERROR(co_await RunInstallExtension(frame, install));
  }
  co_return co_await sink->Complete(std::move(tag));
}

}  // namespace

bool MayGoToCatalog(const Frame& frame) {
  const Route* const route = frame.session().route;
  const auto* const create = syntax::CommandAs<syntax::CreateTable>(*frame.statement().statement);
  if (route == nullptr || route->depth() != frame.depth() || create == nullptr || create->temporary)
    return false;
  const syntax::Name& name = create->table;
  const std::string schemas =
      name.size() > 1 ? name[name.size() - 2] : *frame.Setting("search_path");
  return !absl::StrContains(absl::AsciiStrToLower(schemas), "pg_temp");
}

Task<absl::Status> RunSchemaChange(const Portals* portals, Frame* frame, ResultSink* sink) {
  BlockStep step{.work = std::bind_front(&ChangeSchema, portals), .statement = &frame->statement()};
  return Transact(frame, std::move(step), /*writes=*/true, sink);
}

// Only CREATE TABLE AS can have parameters.
Task<absl::StatusOr<StatementDescription>> DescribeSchemaChange(Frame* frame) {
  const BoundStatement& bound = frame->statement();
  const auto* const create = syntax::CommandAs<syntax::CreateTableAs>(*bound.statement);
  if (create == nullptr || create->materialized_view || bound.statement->parameters == 0) {
    co_return StatementDescription();
  }
  CO_ASSIGN_OR_RETURN(const auto parsed, co_await ParseText(frame, create->query.text));
  BoundStatement query = BoundStatement::Of(parsed->front());
  query.types = bound.types;
  CO_ASSIGN_OR_RETURN(StatementDescription description, co_await DescribeStatement(frame, &query));
  description.columns.reset();
  co_return description;
}

}  // namespace sql
