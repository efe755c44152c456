#include "sql/services/flashback/recover_tables.h"

#include <memory>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/objects/standby_errors.h"
#include "sql/engine/expression/functions/objects/object_lookup.h"
#include "sql/engine/frame/session_sequences.h"
#include "sql/engine/frame/settings/exact_time.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/frame/transaction/sql_transaction.h"
#include "sql/engine/migration/peer_job.h"
#include "sql/services/backup/catalog_history.h"
#include "sql/services/backup/new_ids.h"
#include "sql/services/flashback/recovery_plan.h"
#include "sql/services/flashback/row_rewind.h"

namespace sql::flashback {

using runtime::Task;

namespace {

absl::StatusOr<std::vector<const Table*>> FindOldTables(const Catalog& then,
                                                        const RecoveryRequest& request) {
  std::vector<const Table*> tables;
  for (const auto& [schema, name] : request.tables) {
    const Table* const table = tables.emplace_back(then.FindTable(schema, name));
    if (table == nullptr) {
      return SqlError(
          sqlstate::kUndefinedTable,
          absl::StrCat("table \"", name, "\" did not exist at ", ExactText(request.at)));
    }
    if (table->kind != Object::Kind::kStored || table->temporary()) {
      return SqlError(sqlstate::kWrongObjectType,
                      absl::StrCat("\"", name, "\" is not a permanent table"));
    }
  }
  return tables;
}

absl::Status CheckTargetSchema(const Catalog& catalog, const std::string& name) {
  RETURN_IF_ERROR(RequireSchema(name, catalog));
  if (name == "public" || (OidOfSchema(name) == 0 && !name.starts_with("pg_")))
    return absl::OkStatus();
  return SqlError(sqlstate::kInsufficientPrivilege,
                  absl::StrCat("cannot recover into the system schema \"", name, "\""));
}

// Returns the last records of the objects that were dropped since `at`, also by this transaction.
Task<absl::StatusOr<CatalogChanges>> FindDropped(Frame* frame, const Catalog* then,
                                                 runtime::Timestamp at) {
  // NOLINTNEXTLINE(performance-unnecessary-copy-initialization): it must last through the waits.
  const std::shared_ptr<const Catalog> now = frame->visible_catalog();
  if (!now->enforces_rights()) co_return CatalogChanges();
  LoopShared& node = frame->session().database;
  CO_ASSIGN_OR_RETURN(CatalogChanges dropped,
                      co_await backup::ReadDroppedRecords(&node.gateway(), then, at,
                                                          node.catalogs().truetime().Now().latest));
  const Catalog& committed = *frame->transaction()->migration().catalog().committed();
  for (const auto& [id, object] : now->objects().ChangesSince(committed.objects())) {
    if (object == nullptr) dropped[id] = committed.Share(id);
  }
  co_return dropped;
}

Task<absl::Status> ChangeDefinitions(Frame* frame, CatalogChanges changes) {
  if (changes.empty()) co_return absl::OkStatus();
  Migration& migration = frame->transaction()->migration();
  const SchemaStep step = migration.StepOf(std::move(changes));
  if (const Table* const busy = migration.FindBusyTable(step)) {
    co_return SqlError(sqlstate::kObjectInUse,
                       absl::StrCat("another transaction is changing table \"", busy->name, "\""));
  }
  CatalogChanges created = step.changes;
  std::erase_if(created,
                [&step](const auto& one) { return step.before->Find(one.first) != nullptr; });
  CO_RETURN_IF_ERROR(co_await backup::FoundShards(&created, &frame->session().database.schema()));
  migration.Apply(step);
  frame->UseCatalog(migration.catalog().current());
  co_return absl::OkStatus();
}

// A sequence that was dropped or restarted must not repeat the values of the recovered rows. It
// never moves back.
Task<absl::Status> AdvanceSequence(Frame* frame, const Table* old, const Table* present,
                                   RowAccess* past) {
  if (present == nullptr) co_return absl::OkStatus();
  const SequenceRules rules = RulesOfSequence(*present);
  const txn::Key old_key = RulesOfSequence(*old).key;
  if (old_key == rules.key) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(const txn::Values found, co_await past->Get({old_key}, RowLock::kShared));
  if (!found.front()) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(const SequenceCounter counter, DecodeCounter(*found.front()));
  Sequences& sequences = frame->session().database.coordination().sequences();
  CO_ASSIGN_OR_RETURN(const SequencePosition now, co_await sequences.Read(rules));
  const int64_t reached = counter.position.value;
  if (rules.increment > 0 ? now.value > reached : now.value < reached) co_return absl::OkStatus();
  co_return co_await sequences.Set(rules, counter.position);
}

// The table's owner has chosen the functions that its rows are given to.
std::shared_ptr<Frame> FrameOfOwner(Frame* frame, const Table& table) {
  auto owner = std::make_shared<Frame>(frame, nullptr, frame->transaction());
  owner->RestrictToOwnerOf(table);
  return owner;
}

// Validates the constraints that tie the recovered rows to those of other tables.
Task<absl::Status> CheckAgainstOthers(Frame* frame, std::set<TableId> recovered,
                                      RowJobContext context) {
  for (const TableId id : recovered) {
    const Table* const table = context.after->FindTable(id);
    RowJobContext own = context;
    own.session = FrameOfOwner(frame, *table);
    CO_RETURN_IF_ERROR(co_await CompareWithPeers(table, std::move(own), frame->transaction()));
  }
  co_return co_await CheckForeignKeys(std::move(recovered), context, frame->transaction());
}

}  // namespace

Task<absl::StatusOr<int64_t>> RecoverTables(Frame* frame, RecoveryRequest request) {
  LoopShared& node = frame->session().database;
  SqlTransaction* const transaction = frame->transaction();
  const std::unique_ptr<txn::ReadOnly> snapshot =
      node.gateway().BeginReadOnly(txn::ReadBound::At(request.at));
  SnapshotRows past(snapshot.get());
  transaction->Begin();
  CO_RETURN_IF_ERROR(co_await frame->UseCatalogOfTransaction());
  CO_RETURN_IF_ERROR(co_await frame->UseCatalogWithRoles());
  const std::shared_ptr<const Catalog> now = frame->visible_catalog();
  CO_ASSIGN_OR_RETURN(std::shared_ptr<const Catalog> then, co_await node.catalogs().At(request.at));
  CO_RETURN_IF_ERROR(CheckNotCopying(*then));
  then =
      std::make_shared<Catalog>(*then, NameScope{now->scope().database, now->scope().search_path});
  CO_ASSIGN_OR_RETURN(const std::vector<const Table*> named, FindOldTables(*then, request));
  if (!request.into_schema.empty())
    CO_RETURN_IF_ERROR(CheckTargetSchema(*now, request.into_schema));

  CO_ASSIGN_OR_RETURN(const CatalogChanges dropped,
                      co_await FindDropped(frame, then.get(), request.at));
  RecoveryPlan plan(then.get(), now.get(), &dropped, request.into_schema);
  CO_RETURN_IF_ERROR(plan.Make(named));
  CO_ASSIGN_OR_RETURN(
      const backup::Renumbering ids,
      co_await backup::TakeNewIds(&plan.created(), plan.kept(), now, &node.schema()));
  CO_ASSIGN_OR_RETURN(CatalogChanges changes, plan.Changes(ids));
  CO_RETURN_IF_ERROR(co_await ChangeDefinitions(frame, std::move(changes)));

  RowJobContext context{
      .before = then, .after = frame->visible_catalog(), .memory = frame->memory_limits()};
  frame->NoteSchemaChange();
  std::set<TableId> recovered;
  int64_t rows = 0;
  for (const TableId old : plan.tables()) {
    const Table& table = *context.after->FindTable(ids.Map(old));
    if (frame->IsUsedByCaller(table.id) || frame->IsOpenedByCaller(table.id) ||
        transaction->pending_checks()->Concerns(table.id)) {
      co_return SqlError(
          sqlstate::kObjectInUse,
          absl::StrCat("cannot recover \"", table.name,
                       "\" because a query or a deferred check of this session uses it"));
    }
    transaction->Use(table.id);
    if (table.partitioning) continue;
    context.session = FrameOfOwner(frame, table);
    context.source = old;
    CO_ASSIGN_OR_RETURN(const int64_t count,
                        co_await RewindRows(table.id, context, &past, transaction));
    rows += count;
    recovered.insert(table.id);
  }
  CO_RETURN_IF_ERROR(co_await CheckAgainstOthers(frame, std::move(recovered), context));
  for (const TableId old : plan.sequences()) {
    CO_RETURN_IF_ERROR(co_await AdvanceSequence(frame, then->FindTable(old),
                                                context.after->FindTable(ids.Map(old)), &past));
  }
  for (const std::string& omission : plan.omissions()) frame->Warn(sqlstate::kWarning, omission);
  co_return rows;
}

}  // namespace sql::flashback
