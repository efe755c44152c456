#include "sql/engine/frame/query_run.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/admission/throttle.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/tasks/heap_limit.h"
#include "runtime/tasks/interrupt.h"
#include "runtime/tasks/pacer.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/network.h"
#include "sql/engine/catalog/features.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/objects/standby_errors.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/exec/trigger_call.h"
#include "sql/engine/expression/functions/objects/object_lookup.h"
#include "sql/engine/frame/features.h"
#include "sql/engine/frame/identity.h"
#include "sql/engine/frame/past_reads.h"
#include "sql/engine/frame/replayer.h"
#include "sql/engine/frame/routine_call.h"
#include "sql/engine/frame/transaction/readers/query_snapshot_reader.h"
#include "sql/engine/frame/transaction/transaction_block.h"
#include "sql/engine/migration/build_keys.h"
#include "sql/engine/migration/features.h"
#include "sql/engine/plan/bind/table_expression.h"
#include "sql/engine/plan/conditions/partition_tree.h"
#include "sql/engine/plan/estimates/table_sizes.h"
#include "sql/engine/types/altered_types.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/large_values.h"

namespace sql {

namespace {

absl::string_view CommandThatWrites(PlannedStatement::Kind kind) {
  switch (kind) {
    case PlannedStatement::Kind::kInsert:
      return "INSERT";
    case PlannedStatement::Kind::kUpdate:
      return "UPDATE";
    case PlannedStatement::Kind::kDelete:
      return "DELETE";
    case PlannedStatement::Kind::kMerge:
      return "MERGE";
    default:
      return "SELECT FOR UPDATE";
  }
}

// Whether the plan changes only temporary tables. One that changes none may lock any that it uses.
bool WritesOnlyTemporaryTables(const PlannedStatement& plan) {
  const std::vector<TableId>& tables = plan.changes_rows ? plan.targets : plan.relations;
  const auto is_temporary = [&plan](TableId id) {
    return plan.catalog->FindTable(id)->temporary();
  };
  return !tables.empty() && std::ranges::all_of(tables, is_temporary);
}

bool ReadsStoredRows(const PlannedStatement& plan) {
  const auto has_rows = [&plan](TableId id) {
    const Table& table = *plan.catalog->FindTable(id);
    return table.kind != Object::Kind::kSystemView || table.name.starts_with("pg_largeobject") ||
           table.name == "pg_sequences";
  };
  return std::ranges::any_of(plan.relations, has_rows);
}

absl::Status CheckParameterCount(const BoundStatement* query, size_t needed) {
  if (needed <= (query != nullptr ? query->parameters.size() : 0)) return absl::OkStatus();
  return SqlError(sqlstate::kUndefinedParameter, absl::StrCat("there is no parameter $", needed));
}

// The statistics keep no plan of a long text, whose constants may take too much memory.
bool MayKeepPlanOf(const BoundStatement& query) {
  constexpr size_t kPlannedTextMax = 8 << 10;
  return std::max(query.parsed->statement().text.size(), query.Text().size()) <= kPlannedTextMax;
}

// DROP DATABASE ... WITH (FORCE) leaves the sessions of other nodes to find out here.
absl::Status CheckDatabaseExists(const Frame& frame) {
  const SessionState& session = frame.session();
  const TableId database = session.scope.database();
  if (database.value() < kFirstTableId ||
      frame.stored_catalog()->FindDatabase(database) != nullptr ||
      session.ReadOptions().time.is_past()) {
    return absl::OkStatus();
  }
  session.record.terminate();
  return SqlError(sqlstate::kAdminShutdown, "the session's database was dropped");
}

bool NeedsRoles(const PlannedStatement& plan, const Frame& frame) {
  // UseRightsInForce() has supplied them, and another catalog would undo that.
  if (frame.stored_catalog()->enforces_rights() && frame.stored_catalog()->is_draft()) return false;
  if (plan.traits & kReadsRoles) return true;
  if (!(plan.traits & kReadsOwners) || frame.catalog().holds_roles()) return false;
  return frame.catalog().objects().FindIn(ObjectSet::List::All(), [&frame](const Object& object) {
    return !object.owner.name.empty() && object.owner.name != frame.user();
  }) != nullptr;
}

bool HasHiddenValues(const Table* table, const Rights& rights) {
  return table != nullptr &&
         (!(rights.On(*table) & privilege::kSelect) || rights.IsSubjectToPolicies(*table));
}

// The detail of a violated constraint shows values, which the user may have no right to read.
absl::Status WithoutHiddenValues(const absl::Status& error, const PlannedStatement& plan,
                                 const Frame& frame) {
  if (!plan.changes_rows || !frame.stored_catalog()->enforces_rights()) return error;
  ErrorReport report = ReportOf(error);
  if (!report.sqlstate.starts_with("23") && report.sqlstate != sqlstate::kCheckOptionViolation)
    return error;
  const Catalog& catalog = frame.catalog();
  const Rights rights(catalog);
  const auto is_hidden = [&rights](const Table* table) { return HasHiddenValues(table, rights); };
  if (!is_hidden(catalog.FindTable(report.schema, report.table)) &&
      std::ranges::none_of(plan.targets,
                           [&](TableId id) { return is_hidden(catalog.FindTable(id)); })) {
    return error;
  }
  report.detail.clear();
  return SqlError(std::move(report));
}

// Returns null unless the plan changes or locks rows at READ COMMITTED, in a cluster with marks.
TableLockWaits* TableLockWaitsFor(const PlannedStatement& plan, const Frame& frame) {
  SqlTransaction* const transaction = frame.transaction();
  if (!plan.writes || transaction->isolation() != Isolation::kReadCommitted ||
      !transaction->takes_snapshots() ||
      !frame.session().database.world().level().Allows(runtime::feature::kRowMarks)) {
    return nullptr;
  }
  return &static_cast<QuerySnapshotReader&>(transaction->reader()).table_lock_waits();
}

// Returns the cursor's next batch, which it computes under `scope`, once no holder of LOCK TABLE
// can have outdated it. A violated constraint may stem from such a holder too.
runtime::Task<absl::StatusOr<Batch>> AfterTableHolders(runtime::CancelScope* scope, Cursor* cursor,
                                                       TableLockWaits* waits,
                                                       TableLockWaits::Statement statement) {
  TableLockWaits::Statement* const outer = waits->Follow(&statement);
  absl::StatusOr<Batch> batch = co_await runtime::Under(scope, cursor->Next());
  runtime::ReturnToLoop();
  if (batch.ok() || ReportOf(batch.status()).sqlstate.starts_with("23")) {
    if (absl::Status held = co_await waits->Finish(); !held.ok()) batch = std::move(held);
  }
  waits->Follow(outer);
  co_return batch;
}

// Stands for the computing of a batch in the simulator, as a session thread would account for it.
class SimulatedWork {
 public:
  SimulatedWork(runtime::World* world, runtime::Duration time) {
    runtime::Account* const account = runtime::CurrentAccount();
    if (account == nullptr) return;
    runtime::Throttle& throttle = runtime::ThrottleOf(&world->blocking());
    throttle.Charge(account, time, runtime::Now());
    in_backlog_.emplace(&throttle, account);
  }

 private:
  std::optional<runtime::Throttle::InBacklog> in_backlog_;
};

// Gives the planner the same estimates, and keeps it to primary indexes.
class PrimaryIndexesOnly final : public TableSizes {
 public:
  explicit PrimaryIndexesOnly(TableSizes* sizes) : sizes_(*sizes) {}

  std::optional<double> RowsOf(TableId table) override { return sizes_.RowsOf(table); }
  StatisticsPtr StatisticsOf(TableId table) override { return sizes_.StatisticsOf(table); }
  bool AllowsSecondaryIndexes() override { return false; }
  uint64_t version() override { return sizes_.version(); }

 private:
  TableSizes& sizes_;
};

}  // namespace

absl::Status CheckRightsOf(const PlannedStatement& plan, const Frame& frame) {
  if (!frame.stored_catalog()->enforces_rights()) return absl::OkStatus();
  if (frame.stored_catalog()->snapshot_rights() != nullptr) {
    for (const Need& need : plan.needs) RETURN_IF_ERROR(CheckOldCode(frame, need.object));
    for (const ObjectId inlined : plan.routines) RETURN_IF_ERROR(CheckOldCode(frame, inlined));
  }
  return CheckRights(plan, frame.catalog(), frame.settings().effects().row_security);
}

void HideValuesOfPendingChecks(const Frame& frame) {
  PendingChecks& pending = *frame.transaction()->pending_checks();
  if (pending.empty() || !frame.stored_catalog()->enforces_rights()) return;
  const Catalog& catalog = frame.catalog();
  for (const Rights& rights : {Rights(catalog), Rights(catalog, frame.settings().effects().user)}) {
    for (const TableId id : pending.violated_tables()) {
      const Table* const table = catalog.FindTable(id);
      if (table == nullptr) continue;
      if (HasHiddenValues(table, rights) || HasHiddenValues(&RootOf(catalog, *table), rights))
        pending.HideValues();
    }
  }
}

QueryRun::QueryRun(Frame* caller, const BoundStatement* query)
    : frame_(caller, query, caller->transaction()),
      transaction_(*caller->transaction()),
      written_(query != nullptr ? query->written : nullptr) {
  ++caller->session().query_runs;
  if (query == nullptr) return;
  // An earlier request may have made these values.
  for (const Datum& parameter : query->parameters) NoteValueBytes(parameter.bytes(), 4);
}

QueryRun::~QueryRun() {
  --frame_.session().query_runs;
  if (!may_keep_) return;
  const runtime::OnLoop on_loop;
  Execution::Keep(std::move(execution_));
}

runtime::Task<absl::StatusOr<std::unique_ptr<QueryRun>>> QueryRun::Open(Frame* caller,
                                                                        const BoundStatement* query,
                                                                        QueryOptions options) {
  SessionState& session = caller->session();
  SqlTransaction& transaction = *caller->transaction();
  auto run = std::make_unique<QueryRun>(caller, query);
  transaction.SetLockTimeout(session.settings.effects().lock_timeout);
  // TX-GIVE-WAY: a write must not be planned with the catalog of an old snapshot.
  if (transaction.may_give_way() && query != nullptr && query->IsWrite())
    CO_RETURN_IF_ERROR(transaction.KeepLocks());
  if (transaction.reader().wants_tables()) run->AnnounceTables(options);
  CO_ASSIGN_OR_RETURN(std::shared_ptr<const Catalog> catalog, co_await transaction.BeginQuery());
  const absl::Status copied = CheckNotCopying(*catalog);
  run->frame_.UseCatalog(std::move(catalog));
  const Frame* const calling = run->frame_.CallingQuery();
  run->frame_.snapshot_ =
      calling != nullptr ? calling->snapshot_ : transaction.reader().query_snapshot();
  if (calling != nullptr) run->frame_.read_point_ = calling->read_point_;
  if (transaction.reader().has_old_catalog())
    CO_RETURN_IF_ERROR(co_await UseRightsInForce(&run->frame_));
  CO_RETURN_IF_ERROR(run->MakePlan(options));
  CountedTables& sizes = session.database.sizes();
  if (!sizes.AreSettled(run->plan().decisive_tables) && !session.ReadOptions().time.is_past()) {
    CO_RETURN_IF_ERROR(co_await sizes.Settle(run->plan().decisive_tables));
    CO_RETURN_IF_ERROR(run->MakePlan(options));
  }
  CO_RETURN_IF_ERROR(run->BeginExecution(options));

  const PlannedStatement& plan = run->plan();
  if (plan.writes && caller->in_stable_routine())
    co_return WriteInStableRoutine(CommandThatWrites(plan.kind));
  if (plan.writes && transaction.read_only() &&
      (transaction.is_snapshot() || !WritesOnlyTemporaryTables(plan))) {
    co_return ReadOnlyViolation(CommandThatWrites(plan.kind));
  }
  // Transact() then starts again with a read-write transaction, before any row has been sent.
  const bool may_restart = !session.read_only() && !session.block.is_one_query();
  if (transaction.read_only() && may_restart && CallsWriter(plan, run->frame_))
    co_return ReadOnlyViolation("a function that writes");
  CO_RETURN_IF_ERROR(run->CheckRightsOnce());
  if (!copied.ok() && ReadsStoredRows(plan)) co_return copied;
  CO_RETURN_IF_ERROR(co_await transaction.reader().Admit(&plan));
  NoteReadOfPresent(plan, *caller);
  if (TableLockWaits* const waits = TableLockWaitsFor(plan, *caller)) {
    CO_ASSIGN_OR_RETURN(const bool needs_new_snapshot, co_await waits->LockFirst(&plan));
    if (needs_new_snapshot) co_return co_await Open(caller, query, std::move(options));
  }
  CO_RETURN_IF_ERROR(transaction.stamps().Admit(plan, *run->frame_.stored_catalog()));
  if (!plan.stamped_columns.empty()) {
    CO_RETURN_IF_ERROR(
        co_await session.database.world().level().Require(runtime::feature::kStamps));
  }
  if (plan.changes_rows) {
    session.commands->BeforeWrite(caller);
    run->frame_.HideWritesFromCallers();
    if (plan.needs_read_point) run->frame_.read_point_ = transaction.TakeReadPoint();
  }
  if (auto admission = session.observer->AdmitPlan(&run->frame_, &plan))
    CO_RETURN_IF_ERROR(co_await *std::move(admission));
  if (NeedsRoles(plan, run->frame_)) {
    CO_RETURN_IF_ERROR(co_await run->frame_.UseCatalogWithRoles());
  }
  if (plan.single_read && !session.block.open()) transaction.ExpectOneRead();
  session.replayer.NotePlan(plan);
  if (session.replayer.MayFollow(query)) run->rows_.ShowOnly(plan.update_masks.shown);

  if (options.measure) run->Measure();
  CO_RETURN_IF_ERROR(run->execution_->Open(std::move(options.source)));
  co_return run;
}

absl::Status QueryRun::PlanAndCheck(const QueryOptions& options) {
  const BoundStatement* const query = frame_.statement_;
  ++frame_.session().database.statements().counts().checks;
  const int64_t heap_before = runtime::ThreadHeapBytes();
  const auto plan_with = [&](TableSizes* sizes) -> absl::StatusOr<PlannedPtr> {
    if (!options.planner) {
      return query->Plan(frame_.visible_catalog(), sizes, transaction_.isolation_of_plans(),
                         &frame_, &literals_);
    }
    ASSIGN_OR_RETURN(PlannedStatement plan, options.planner(frame_, sizes));
    RETURN_IF_ERROR(CheckParameterCount(query, plan.parameters.size()));
    return std::make_shared<const PlannedStatement>(std::move(plan));
  };
  ASSIGN_OR_RETURN(plan_, plan_with(&frame_.session().database.sizes()));
  if (transaction_.reader().HasUnfitIndexes(plan_->relations)) {
    PrimaryIndexesOnly sizes(&frame_.session().database.sizes());
    ASSIGN_OR_RETURN(plan_, plan_with(&sizes));
  }
  // A new plan counts against the memory limit until the query ends, apart from its large values.
  const int64_t bytes =
      runtime::ThreadHeapBytes() - heap_before - static_cast<int64_t>(large_value_room);
  plan_bytes_ += static_cast<size_t>(std::max<int64_t>(bytes, 0));
  return absl::OkStatus();
}

absl::Status QueryRun::CheckRightsOnce() {
  if (is_checked_) return absl::OkStatus();
  RETURN_IF_ERROR(CheckRightsOf(*plan_, frame_));
  const BoundStatement* const query = frame_.statement_;
  if (query != nullptr && query->parsed != nullptr) query->parsed->NoteChecked(plan_, stamp_);
  return absl::OkStatus();
}

absl::Status QueryRun::MakePlan(const QueryOptions& options) {
  const BoundStatement* const query = frame_.statement_;
  Validity& validity = frame_.session().validity;
  stamp_ = validity.StampOf(frame_);
  if (stamp_ == 0) {
    RETURN_IF_ERROR(CheckIdentity(frame_));
    RETURN_IF_ERROR(CheckDatabaseExists(frame_));
    stamp_ = validity.Renew(frame_);
  }
  if (!options.planner) {
    RETURN_IF_ERROR(CheckParameterCount(query, static_cast<size_t>(query->statement->parameters)));
    plan_ = query->CheckedPlan(stamp_, transaction_.isolation_of_plans(), &frame_, &literals_);
  }
  is_checked_ = !options.planner && plan_ != nullptr &&
                !transaction_.reader().HasUnfitIndexes(plan_->relations);
  if (!is_checked_) RETURN_IF_ERROR(PlanAndCheck(options));
  frame_.set_plan(plan_.get());
  StatementTally& tally = frame_.session().tally;
  if (query != nullptr && tally.running != nullptr && query->parsed.get() == tally.running &&
      MayKeepPlanOf(*query)) {
    tally.plan = plan_;
  }
  return absl::OkStatus();
}

absl::Status QueryRun::BeginExecution(const QueryOptions& options) {
  const BoundStatement* const query = frame_.statement_;
  LoopShared& database = frame_.session().database;
  may_keep_ = !options.planner && options.source == nullptr && !options.measure;
  execution_ = Execution::For(plan_.get(), /*reuses=*/may_keep_, frame_.memory_limits());
  if (!execution_->is_open()) ++database.statements().counts().executions;
  ExecutionContext& context = execution_->context();
  context.rows = &rows_;
  context.writes = &newest_rows_;
  context.links = links_.ForPlan();
  context.session = &frame_;
  // Only a node with peers has measured a round trip.
  context.reads_ahead = database.world().network().round_trip() > runtime::Duration(0);
  context.scans_by_column = database.world().level().Allows(runtime::feature::kColumnScans);
  context.bounds_entries = database.world().level().Allows(runtime::feature::kEntryBounds);
  frame_.partitions_ = &execution_->partitions();
  if (written_ != nullptr && !options.planner) {
    context.parameters.swap(literals_);
  } else if (query != nullptr) {
    context.parameters = query->parameters;
  }
  if (plan_bytes_ > 0) RETURN_IF_ERROR(execution_->ChargePlan(plan_bytes_));
  if (!plan_->transition_tables.empty()) {
    transition_tables_ = frame_.trigger_->transition_tables;
    context.transition_tables = transition_tables_.lock().get();
  }
  // A type may have been altered since the parameters were read.
  return UpdateValues(plan_->parameters, &context.parameters);
}

// The catalog depends on the timestamp, so the tables come from a plan with the last known one.
void QueryRun::AnnounceTables(const QueryOptions& options) {
  const BoundStatement* const query = frame_.statement_;
  if (options.planner) return;
  LoopShared& database = frame_.session().database;
  frame_.UseCatalog(database.catalogs().LastKnown());
  const absl::StatusOr<PlannedPtr> plan = query->Plan(frame_.visible_catalog(), &database.sizes(),
                                                      transaction_.isolation_of_plans(), &frame_);
  const auto is_routine = [](const Function* called) { return called->routine != nullptr; };
  if (plan.ok() && std::ranges::none_of((*plan)->called, is_routine))
    transaction_.reader().ExpectTables((*plan)->relations);
}

void QueryRun::Measure() {
  figures_.resize(plan_->steps);
  context().figures = &figures_;
  LoopShared& database = frame_.session().database;
  const bool shards_tally = database.world().level().Allows(runtime::feature::kScanOutputs);
  for (LoopRows* const rows : {&rows_, &newest_rows_})
    rows->Measure(&context(), &database.gateway().map(), shards_tally);
}

void QueryRun::NoteChanges() {
  const auto rows = static_cast<double>(rows_changed());
  const double sign = plan_->kind == PlannedStatement::Kind::kInsert   ? 1
                      : plan_->kind == PlannedStatement::Kind::kDelete ? -1
                                                                       : 0;
  for (const TableId id : plan_->targets) {
    // As for partitions, only a large write through the parent counts for its children.
    if (id != plan_->targets.front() && rows < kLargeTableRows &&
        !plan_->catalog->FindTable(id)->parents.empty())
      continue;
    transaction_.changes().Add(id, {rows, sign * rows});
    if (rows < kLargeTableRows) continue;
    const Table& table = *plan_->catalog->FindTable(id);
    if (!table.partitioning) continue;
    const PartitionTree* const tree = PartitionTreeOf(*plan_->catalog, table).value_or(nullptr);
    if (tree == nullptr) continue;
    // Any partition may have got all the rows, so each is counted again.
    const double average = rows / static_cast<double>(tree->leaves().size());
    for (const PartitionTree::Leaf& leaf : tree->leaves())
      transaction_.changes().Add(leaf.table->id, {average, sign * rows});
  }
}

void QueryRun::Resume(Frame* caller, const txn::ReadPoint& point) {
  if (frame_.read_point_ == nullptr) frame_.read_point_ = point;
  frame_.parent_ = caller;
  frame_.depth_ = caller->depth_;
  frame_.statement_ = caller->statement_;
  // The caller's catalog may lack the roles.
  if (!(plan_->traits & (kReadsRoles | kReadsOwners))) frame_.catalog_ = caller->stored_catalog();
  frame_.notices_ = caller->notices_;
  frame_.trigger_ = nullptr;
  frame_.trigger_depth_ = caller->trigger_depth_;
  frame_.contained_ = caller->contained_;
}

runtime::Task<absl::StatusOr<Batch>> QueryRun::Next() {
  const bool first = !std::exchange(started_, true);
  const bool may_keep = std::exchange(may_keep_, false);
  if (context().transition_tables != nullptr && transition_tables_.expired()) {
    co_return SqlError(sqlstate::kNotInPrerequisiteState,
                       "the cursor reads a transition table of a statement that has ended");
  }
  if (const auto& compute_time = frame_.session().database.options().compute_time) {
    const runtime::Duration time = compute_time();
    const SimulatedWork work(&frame_.session().database.world(), time);
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(time));
  }
  const runtime::Timestamp outer = transaction_.reader().UseSnapshot(frame_.snapshot_);
  runtime::CancelScope scope(co_await runtime::CurrentCancelScope());
  scope.MarkSelfContained();
  const bool refused = transaction_.pending_checks()->RefuseTriggers(frame_.is_restricted());
  TableLockWaits* const waits = TableLockWaitsFor(*plan_, frame_);
  absl::StatusOr<Batch> batch;
  if (waits == nullptr) {
    batch = co_await runtime::Under(&scope, cursor().Next());
  } else {
    TableLockWaits::Statement statement{plan_.get(), frame_.snapshot_, /*has_read=*/!first};
    batch = co_await AfterTableHolders(&scope, &cursor(), waits, std::move(statement));
  }
  runtime::ReturnToLoop();
  transaction_.pending_checks()->RefuseTriggers(refused);
  if (plan_->changes_rows) HideValuesOfPendingChecks(frame_);
  transaction_.reader().UseSnapshot(outer);
  // Interrupted code may have stopped early without an error.
  if (!batch.ok()) co_return Reported(batch.status());
  CO_RETURN_IF_ERROR(runtime::CheckInterrupt());
  if (first && rows_changed() > 0) NoteChanges();
  may_keep_ = may_keep;
  co_return batch;
}

absl::Status QueryRun::Reported(const absl::Status& error) const {
  absl::Status shown = WithoutHiddenValues(error, *plan_, frame_);
  return written_ != nullptr ? written_->WithOwnPosition(std::move(shown)) : shown;
}

std::string QueryRun::Tag(uint64_t rows_given) const {
  switch (plan_->kind) {
    case PlannedStatement::Kind::kInsert:
      return absl::StrCat("INSERT 0 ", rows_changed());
    case PlannedStatement::Kind::kUpdate:
      return absl::StrCat("UPDATE ", rows_changed());
    case PlannedStatement::Kind::kDelete:
      return absl::StrCat("DELETE ", rows_changed());
    case PlannedStatement::Kind::kMerge:
      return absl::StrCat("MERGE ", rows_changed());
    case PlannedStatement::Kind::kSelect:
      break;
  }
  return absl::StrCat("SELECT ", rows_given);
}

}  // namespace sql
