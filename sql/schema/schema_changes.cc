#include "sql/schema/schema_changes.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/check.h"
#include "runtime/random.h"
#include "runtime/sleep.h"
#include "runtime/status_macros.h"
#include "runtime/task_scope.h"
#include "sql/catalog/versioned_catalog.h"
#include "sql/expression/object_lookup.h"
#include "sql/schema/alter_table.h"
#include "sql/schema/claims.h"
#include "sql/schema/create_table.h"
#include "sql/schema/definitions.h"
#include "sql/schema/drop.h"
#include "sql/schema/relation_names.h"
#include "sql/schema/removal_worker.h"
#include "sql/schema/row_work.h"
#include "sql/schema/table_shards.h"
#include "sql/schema/tables_editor.h"
#include "truetime/truetime.h"
#include "txn/gateway/gateway.h"

namespace sql {

using runtime::Task;
using runtime::operator""ms;

namespace {

constexpr runtime::Duration kClaimPoll = 100ms;
constexpr runtime::Duration kRetryPause = 1000ms;

absl::Status TakenBack() {
  return SqlError(
      sqlstate::kNotInPrerequisiteState,
      "another node rolled back the schema change because this node stopped responding");
}

}  // namespace

class SchemaChanges::Core {
 public:
  Core(txn::Gateway* gateway, truetime::TrueTime* truetime, VersionedCatalog* catalogs,
       TableShards* shards)
      : gateway_(*gateway),
        truetime_(*truetime),
        catalogs_(*catalogs),
        shards_(shards),
        removals_(gateway, truetime),
        scope_(runtime::Executor::Current()) {
    removals_.Wake();
    scope_.Spawn(TakeBackOld());
  }

  Task<absl::StatusOr<Result>> Run(const syntax::Statement* statement, const SessionFacts* session);
  Task<void> Close();

 private:
  using Edit = std::function<absl::Status(TablesEditor*)>;

  // Commits an edit, after waiting for any pending change of the same table.
  Task<absl::StatusOr<CatalogLease>> Change(Edit edit);
  // Waits until no change is pending under this claim.
  Task<absl::Status> AwaitClaim(uint64_t claim);
  Task<absl::Status> TakeBackAll(uint64_t claim);
  // Runs TakeBackAll() in the background, for a cancelled caller that can no longer wait.
  Task<void> TakeBackLater(uint64_t claim);

  Task<absl::Status> Create(const syntax::CreateTable* written, Notices* notices);
  Task<absl::Status> Place(TableId table, const std::vector<syntax::StorageParameter>* storage);
  // Runs an ALTER TABLE ... SET (...) that sets shard placement. Returns nullopt for any other
  // ALTER.
  Task<std::optional<absl::Status>> AlterPlacement(const syntax::AlterTable* written);
  Task<absl::Status> CreateIndex(const syntax::CreateIndex* written, const SessionFacts* session,
                                 Notices* notices);
  Task<absl::Status> Alter(const syntax::AlterTable* written, const SessionFacts* session,
                           Notices* notices);

  // Scans the rows for the change that is pending under `claim`. On success, finalizes the change
  // and applies `end`. On failure, rolls it back.
  Task<absl::Status> Complete(TableId table, uint64_t claim, const SessionFacts* session, Edit end);
  Task<absl::Status> LookAtRows(TableId table, const SessionFacts* session);
  Task<void> KeepClaim(uint64_t claim);
  // Rolls back changes that were pending when this node started, unless another node finishes them.
  Task<void> TakeBackOld();

  txn::Gateway& gateway_;
  truetime::TrueTime& truetime_;
  VersionedCatalog& catalogs_;
  TableShards* const shards_;
  RemovalWorker removals_;
  runtime::TaskScope scope_;
};

// --- Changes of the catalog ---

Task<absl::StatusOr<CatalogLease>> SchemaChanges::Core::Change(Edit edit) {
  for (;;) {
    uint64_t waits_for = 0;
    absl::StatusOr<CatalogLease> changed =
        co_await catalogs_.Change([&edit, &waits_for](TablesEditor::Tables* tables) {
          TablesEditor editor(tables);
          const absl::Status edited = edit(&editor);
          waits_for = editor.waits_for();
          return edited;
        });
    if (changed.ok() || waits_for == 0) co_return changed;
    CO_RETURN_IF_ERROR(co_await AwaitClaim(waits_for));
  }
}

Task<absl::Status> SchemaChanges::Core::AwaitClaim(uint64_t claim) {
  for (;;) {
    CO_ASSIGN_OR_RETURN(const CatalogLease lease, co_await catalogs_.Newest());
    const auto& tables = lease.catalog->tables();
    if (std::none_of(tables.begin(), tables.end(),
                     [claim](const auto& table) { return table->pending.claim == claim; })) {
      co_return absl::OkStatus();
    }
    CO_ASSIGN_OR_RETURN(const bool claimed, co_await IsClaimed(&gateway_, &truetime_, claim));
    if (!claimed) co_return co_await TakeBackAll(claim);
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(kClaimPoll));
  }
}

Task<absl::Status> SchemaChanges::Core::TakeBackAll(uint64_t claim) {
  const absl::Status taken_back = (co_await catalogs_.Change([claim](TablesEditor::Tables* tables) {
                                    TablesEditor editor(tables);
                                    std::vector<TableId> pending;
                                    for (const auto& table : *tables) {
                                      if (table->pending.claim == claim)
                                        pending.push_back(table->id);
                                    }
                                    for (const TableId table : pending)
                                      TakeBack(editor.Edit(table));
                                    return absl::OkStatus();
                                  })).status();
  removals_.Wake();
  co_return taken_back;
}

Task<void> SchemaChanges::Core::TakeBackLater(uint64_t claim) {
  while (!(co_await TakeBackAll(claim)).ok()) {
    if (!(co_await runtime::SleepFor(kRetryPause)).ok()) co_return;
  }
}

// --- Changes that scan rows ---

Task<void> SchemaChanges::Core::KeepClaim(uint64_t claim) {
  while ((co_await runtime::SleepFor(kClaimLength / 5)).ok()) {
    (co_await RenewClaim(&gateway_, &truetime_, claim)).IgnoreError();
  }
}

Task<absl::Status> SchemaChanges::Core::LookAtRows(TableId table, const SessionFacts* session) {
  CO_RETURN_IF_ERROR(co_await ValidateRows(&gateway_, &catalogs_, table, session));
  co_return co_await FillIndexes(&gateway_, &catalogs_, table);
}

Task<absl::Status> SchemaChanges::Core::Complete(TableId table, uint64_t claim,
                                                 const SessionFacts* session, Edit end) {
  absl::Status status;
  {
    runtime::TaskScope keeper(runtime::Executor::Current(), co_await runtime::CurrentCancelScope());
    keeper.Spawn(KeepClaim(claim));
    status = co_await LookAtRows(table, session);
    co_await keeper.Close();
  }
  if (status.ok()) {
    status = (co_await catalogs_.Change([table, claim, &end](TablesEditor::Tables* tables) {
               TablesEditor editor(tables);
               const Table* const now = editor.Find(table);
               if (now == nullptr || now->pending.claim != claim) return TakenBack();
               Finish(editor.Edit(table));
               return end(&editor);
             })).status();
  }
  if (!status.ok() && !(co_await TakeBackAll(claim)).ok() && !scope_.closed()) {
    scope_.Spawn(TakeBackLater(claim));
  }
  removals_.Wake();
  (co_await GiveUpClaim(&gateway_, claim)).IgnoreError();
  co_return status;
}

// --- Statements ---

Task<absl::Status> SchemaChanges::Core::Create(const syntax::CreateTable* written,
                                               Notices* notices) {
  const auto skips = [written, notices](const TablesEditor& tables) {
    const std::string& name = written->table.back();
    if (!written->if_not_exists || !tables.IsTaken(name)) return false;
    *notices = {};
    AddNotice(notices, absl::StrCat("relation \"", name, "\" already exists, skipping"),
              sqlstate::kDuplicateTable);
    return true;
  };
  CO_ASSIGN_OR_RETURN(const CatalogLease lease, co_await catalogs_.Newest());
  TablesEditor::Tables present = lease.catalog->tables();
  const TablesEditor before(&present);
  if (skips(before)) co_return absl::OkStatus();
  // Validate a draft first, so that an invalid statement uses up no table id.
  CO_ASSIGN_OR_RETURN(const Table draft, DefineTable(*written, TableId(), before, notices));
  const auto place = draft.split_at.empty() ? VersionedCatalog::Place::kAnyShard
                                            : VersionedCatalog::Place::kOwnShards;
  CO_ASSIGN_OR_RETURN(const TableId id, co_await catalogs_.NewTableId(place));
  CO_ASSIGN_OR_RETURN(const Table table, DefineTable(*written, id, before, notices));
  CO_ASSIGN_OR_RETURN(std::vector<storage::KeyRange> ranges, SplitRanges(*lease.catalog, table));
  if (!ranges.empty()) {
    if (shards_ == nullptr) co_return NotSupported("split_at", written->position);
    CO_RETURN_IF_ERROR(co_await shards_->Found(std::move(ranges)));
  }
  CO_RETURN_IF_ERROR(co_await Place(id, &written->storage));
  co_return (co_await Change([written, id, notices, &skips](TablesEditor* tables) {
    if (skips(*tables)) return absl::OkStatus();
    *notices = {};
    absl::StatusOr<Table> defined = DefineTable(*written, id, *tables, notices);
    if (!defined.ok()) return std::move(defined).status();
    tables->Add(*std::move(defined));
    return absl::OkStatus();
  })).status();
}

Task<absl::Status> SchemaChanges::Core::Place(
    TableId table, const std::vector<syntax::StorageParameter>* storage) {
  Notices ignored;
  CO_ASSIGN_OR_RETURN(StorageOptions options, ReadStorage(*storage, &ignored));
  if (options.placement.empty()) co_return absl::OkStatus();
  if (shards_ == nullptr) co_return NotSupported("placing a table");
  co_return co_await shards_->Place(table, std::move(options.placement));
}

Task<std::optional<absl::Status>> SchemaChanges::Core::AlterPlacement(
    const syntax::AlterTable* written) {
  const std::vector<syntax::StorageParameter>* storage = nullptr;
  for (const syntax::AlterTable::Action& action : written->actions) {
    const auto* const set = std::get_if<syntax::AlterTable::SetStorage>(&action);
    if (set == nullptr) continue;
    Notices ignored;
    const absl::StatusOr<StorageOptions> options = ReadStorage(set->storage, &ignored);
    if (!options.ok()) co_return options.status();
    // TableAlteration rejects split_at and interleave_in.
    if (!options->split_at.empty() || !options->interleave_in.empty()) co_return std::nullopt;
    if (!options->placement.empty()) storage = &set->storage;
  }
  if (storage == nullptr) co_return std::nullopt;
  // Placement is not atomic with other actions, so an error would leave the statement half done.
  if (written->actions.size() > 1) {
    co_return NotSupported("placing a table together with other changes", written->position);
  }
  const absl::StatusOr<CatalogLease> lease = co_await catalogs_.Newest();
  if (!lease.ok()) co_return lease.status();
  TablesEditor::Tables present = lease->catalog->tables();
  const TablesEditor tables(&present);
  const absl::StatusOr<const Table*> table = tables.Require(written->table, written->position);
  // The ordinary ALTER TABLE path handles a missing table.
  if (!table.ok()) co_return std::nullopt;
  if ((*table)->interleave_in) {
    co_return SqlError(
        sqlstate::kWrongObjectType,
        absl::StrCat("cannot set the placement of interleaved table \"", (*table)->name,
                     "\": set it on \"", tables.Find(*(*table)->interleave_in)->name, "\""),
        written->position);
  }
  co_return co_await Place((*table)->id, storage);
}

Task<absl::Status> SchemaChanges::Core::CreateIndex(const syntax::CreateIndex* written,
                                                    const SessionFacts* session, Notices* notices) {
  const uint64_t claim = session->random().Next() | 1;
  CO_RETURN_IF_ERROR(co_await RenewClaim(&gateway_, &truetime_, claim));
  std::optional<TableId> changed;
  const absl::Status begun =
      (co_await Change([written, claim, notices, &changed](TablesEditor* tables) {
        *notices = {};
        changed.reset();
        if (written->if_not_exists && !written->name.empty() && tables->IsTaken(written->name)) {
          AddNotice(notices,
                    absl::StrCat("relation \"", written->name, "\" already exists, skipping"),
                    sqlstate::kDuplicateTable);
          return absl::OkStatus();
        }
        ASSIGN_OR_RETURN(const Table* const found,
                         tables->Require(written->table, written->position));
        RETURN_IF_ERROR(tables->RequireIdle(*found));
        for (const syntax::StorageParameter& hint : written->storage) {
          AddNotice(notices, absl::StrCat("storage parameter \"", hint.name, "\" has no effect"));
        }
        Table* const table = tables->Edit(found->id);
        ASSIGN_OR_RETURN(Index index, DefineIndex(*written, *tables, table));
        index.state = Index::State::kFilling;
        table->indexes.push_back(std::move(index));
        table->pending.claim = claim;
        changed = table->id;
        return absl::OkStatus();
      })).status();
  if (begun.ok() && changed) {
    co_return co_await Complete(*changed, claim, session,
                                [](TablesEditor*) { return absl::OkStatus(); });
  }
  (co_await GiveUpClaim(&gateway_, claim)).IgnoreError();
  co_return begun;
}

Task<absl::Status> SchemaChanges::Core::Alter(const syntax::AlterTable* written,
                                              const SessionFacts* session, Notices* notices) {
  if (std::optional<absl::Status> placed = co_await AlterPlacement(written)) {
    co_return *std::move(placed);
  }
  const uint64_t claim = session->random().Next() | 1;
  const TableAlteration alteration(written, session, claim);
  CO_RETURN_IF_ERROR(co_await RenewClaim(&gateway_, &truetime_, claim));
  TableId id;
  bool pending = false;
  const absl::Status begun =
      (co_await Change([&](TablesEditor* tables) {
        *notices = {};
        pending = false;
        const absl::StatusOr<const Table*> table =
            tables->Require(written->table, written->position);
        if (!table.ok() && written->if_exists &&
            HasState(table.status(), sqlstate::kUndefinedTable)) {
          AddNotice(notices, absl::StrCat(table.status().message(), ", skipping"));
          return absl::OkStatus();
        }
        RETURN_IF_ERROR(table.status());
        RETURN_IF_ERROR(tables->RequireIdle(**table));
        id = (*table)->id;
        RETURN_IF_ERROR(alteration.Begin(id, tables, notices));
        pending = tables->Find(id)->pending.claim == claim;
        return absl::OkStatus();
      })).status();
  if (begun.ok() && pending) {
    co_return co_await Complete(id, claim, session,
                                [&alteration, id, notices](TablesEditor* tables) {
                                  return alteration.End(id, tables, notices);
                                });
  }
  (co_await GiveUpClaim(&gateway_, claim)).IgnoreError();
  removals_.Wake();
  co_return begun;
}

Task<absl::StatusOr<SchemaChanges::Result>> SchemaChanges::Core::Run(
    const syntax::Statement* statement, const SessionFacts* session) {
  for (const std::string& function : statement->functions) {
    if (!NeedsRolesOrComments(function)) continue;
    co_return NotSupported(absl::StrCat(function, "() in a default or a check constraint"));
  }
  Result result;
  absl::Status status;
  if (const auto* const create = syntax::CommandAs<syntax::CreateTable>(*statement)) {
    result.tag = "CREATE TABLE";
    status = co_await Create(create, &result.notices);
  } else if (const auto* const index = syntax::CommandAs<syntax::CreateIndex>(*statement)) {
    result.tag = "CREATE INDEX";
    status = co_await CreateIndex(index, session, &result.notices);
  } else if (const auto* const alter = syntax::CommandAs<syntax::AlterTable>(*statement)) {
    result.tag = "ALTER TABLE";
    status = co_await Alter(alter, session, &result.notices);
  } else if (const auto* const drop = syntax::CommandAs<syntax::Drop>(*statement)) {
    result.tag = std::get<syntax::SchemaChange>(statement->node).tag;
    status = (co_await Change([drop, &result](TablesEditor* tables) {
               result.notices = {};
               return DropRelations(*drop, tables, &result.notices);
             })).status();
    removals_.Wake();
  } else {
    const auto* const truncate = syntax::CommandAs<syntax::Truncate>(*statement);
    CHECK(truncate != nullptr) << "the statement does not change the schema";
    result.tag = "TRUNCATE TABLE";
    status = (co_await Change([truncate](TablesEditor* tables) {
               return Truncate(*truncate, tables);
             })).status();
    removals_.Wake();
  }
  CO_RETURN_IF_ERROR(status);
  co_return result;
}

// --- Startup and shutdown ---

Task<void> SchemaChanges::Core::TakeBackOld() {
  absl::StatusOr<CatalogLease> lease = co_await catalogs_.Newest();
  while (!lease.ok()) {  // The initial shards may not exist yet.
    if (!(co_await runtime::SleepFor(kRetryPause)).ok()) co_return;
    lease = co_await catalogs_.Newest();
  }
  for (const auto& table : lease->catalog->tables()) {
    if (table->pending.claim != 0) (co_await AwaitClaim(table->pending.claim)).IgnoreError();
  }
}

Task<void> SchemaChanges::Core::Close() {
  co_await scope_.Close();
  co_await removals_.Close();
}

// --- SchemaChanges ---

SchemaChanges::SchemaChanges(txn::Gateway* gateway, truetime::TrueTime* truetime,
                             VersionedCatalog* catalogs, TableShards* shards)
    : core_(std::make_unique<Core>(gateway, truetime, catalogs, shards)) {}

SchemaChanges::~SchemaChanges() = default;

Task<absl::StatusOr<SchemaChanges::Result>> SchemaChanges::Run(const syntax::Statement* statement,
                                                               const SessionFacts* session) {
  return core_->Run(statement, session);
}

Task<void> SchemaChanges::Close() { return core_->Close(); }

}  // namespace sql
