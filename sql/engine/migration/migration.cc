#include "sql/engine/migration/migration.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "runtime/base/random.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/world/world.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/layout/inheritance.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/catalog/records/removals.h"
#include "sql/engine/migration/build_keys.h"
#include "sql/engine/migration/new_row_notes.h"
#include "sql/engine/migration/peer_job.h"
#include "sql/engine/migration/table_shards.h"
#include "sql/engine/plan/definitions/key_libraries.h"
#include "sql/engine/rows/row_codec.h"
#include "sql/engine/types/internal_error.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace sql {

using runtime::Task;

namespace {

// The parts of a foreign key that matter to a writer of the referenced table.
bool IsSameReference(const ForeignKey& a, const ForeignKey& b) {
  return a.oid == b.oid && a.columns == b.columns && a.referenced_table == b.referenced_table &&
         a.referenced_columns == b.referenced_columns && a.on_update == b.on_update &&
         a.on_delete == b.on_delete && a.deferral == b.deferral && a.validated == b.validated &&
         a.referenced_side_enabled == b.referenced_side_enabled && a.parent == b.parent;
}

// SC-PARTITION: a table changes with its partitions and its descendants.
void AddAncestors(const Catalog& catalog, const Table* table, std::set<TableId>* affected) {
  if (table == nullptr) return;
  for (const Table* ancestor : AncestorsOf(catalog, *table)) affected->insert(ancestor->id);
  while ((table = catalog.ParentOf(*table)) != nullptr) affected->insert(table->id);
}

void AddReferenced(const Catalog& catalog, const ForeignKey& key, std::set<TableId>* affected) {
  const Table* const referenced = catalog.FindTable(key.referenced_table);
  if (referenced == nullptr) return;  // The statement creates it.
  affected->insert(referenced->id);
  AddAncestors(catalog, referenced, affected);
  if (!key.parent.empty()) return;
  for (const Table* partition : catalog.TreeOf(*referenced)) affected->insert(partition->id);
}

// `old` or `table` is null if the table is created or dropped.
void AddAffected(const Catalog& before, const Table* old, const Table* table,
                 std::set<TableId>* affected) {
  if (old == nullptr && table == nullptr) return;  // The object is of another kind.
  const Table& any = old != nullptr ? *old : *table;
  if (const Table* const parent =
          any.interleave_in ? before.FindTable(*any.interleave_in) : nullptr) {
    affected->insert(RootOf(before, *parent).id);
  }
  for (const Table* version : {old, table}) AddAncestors(before, version, affected);
  if (table == nullptr) return;
  // A transaction that deleted a referenced row did not know of the new key, so it must not commit.
  for (const ForeignKey& key : table->foreign_keys) {
    if (old == nullptr ||
        std::ranges::none_of(old->foreign_keys, std::bind_front(IsSameReference, std::cref(key)))) {
      AddReferenced(before, key, affected);
    }
  }
}

bool Rewrites(const RowJob& job) {
  return std::ranges::count(job.outputs(), job.inputs().front()->primary().id) > 0;
}

IndexProgress InitialProgress(const RowJob& job) {
  const Table& table = *job.inputs().front();
  const std::vector<IndexId> indexes = job.outputs();
  if (indexes.empty()) return {};
  return {.table = OidOf(table),
          .index = indexes.size() == 1 ? OidOf(table, *table.FindIndex(indexes.front())) : 0};
}

// `object` is the new definition of `old`, or null.
std::vector<IndexId> DroppedIndexes(const Object& old, const Object* object) {
  // A sequence has its counter under its id, and a database its large objects.
  if (old.kind == Object::Kind::kSequence || old.kind == Object::Kind::kDatabase) {
    return object == nullptr ? std::vector{kNoIndex} : std::vector<IndexId>();
  }
  std::vector<IndexId> gone;
  if (old.kind != Object::Kind::kStored) return gone;
  const Table* const table = ObjectAs<Table>(object);
  for (const Index& index : old.As<Table>()->indexes) {
    if (table == nullptr || table->FindIndex(index.id) == nullptr) gone.push_back(index.id);
  }
  return gone;
}

// Adds the tables as they are in `catalog`, so that they get new revisions.
void AddUnchanged(const Catalog& catalog, const std::set<TableId>& ids, CatalogChanges* changes) {
  for (const TableId id : ids) {
    const Table* const table = catalog.FindTable(id);
    if (table != nullptr) changes->try_emplace(id, std::make_shared<const Table>(*table));
  }
}

// A sequence that keeps its id must not find the counter that the aborted attempt has used.
void RenewCounters(const std::vector<TableId>& kept, const EditContext& context,
                   CatalogChanges* changes) {
  for (const TableId id : kept) {
    const auto change = changes->find(id);
    if (change == changes->end()) continue;
    const Table* const table = ObjectAs<Table>(change->second.get());
    if (table == nullptr || !table->sequence) continue;
    auto renewed = std::make_shared<Table>(*table);
    renewed->sequence->generation =
        static_cast<uint32_t>(context.session->random().Uniform(1, INT32_MAX));
    change->second = std::move(renewed);
  }
}

}  // namespace

// --- Definitions ---

Task<absl::StatusOr<SchemaStep>> Migration::Define(const syntax::Statement* statement,
                                                   EditContext context, std::vector<TableId> kept) {
  // An edit cannot wait for an id, so it is repeated with more until it has enough. Only one of the
  // first few can be for a table with its own shards. After those, their number doubles.
  constexpr size_t kSingleIds = 8;
  std::vector<TableId> ids;
  size_t used = 0;
  std::vector<TableId> given;
  std::optional<bool> wants_own_shards;
  context.new_id = [&](bool own_shards) -> absl::StatusOr<TableId> {
    const TableId old = given.size() < kept.size() ? kept[given.size()] : TableId();
    if (old != TableId() && !own_shards) return given.emplace_back(old);
    if (used < ids.size()) return given.emplace_back(ids[used++]);
    if (!wants_own_shards.has_value()) wants_own_shards = own_shards;
    return absl::UnavailableError("no table id is reserved");
  };
  std::set<uint32_t> role_oids = {0};
  uint32_t wanted_role_oid = 0;
  context.new_role_oid = [&](uint32_t least) -> absl::StatusOr<uint32_t> {
    if (least <= *role_oids.rbegin()) return *role_oids.lower_bound(least);
    wanted_role_oid = least;
    return absl::UnavailableError("no OID is reserved");
  };
  context.level = service_.catalogs().world().level().get();
  const auto run = [&] { return EditSchema(*statement, context); };
  absl::StatusOr<SchemaEdit> edit = Guarded(run);
  while (wants_own_shards.has_value() || *role_oids.rbegin() < wanted_role_oid) {
    if (wants_own_shards.has_value()) {
      for (size_t more = ids.size() < kSingleIds ? 1 : ids.size(); more > 0; --more) {
        CO_ASSIGN_OR_RETURN(
            const TableId id,
            co_await service_.table_ids().Take(context.catalog, context.catalog->scope().database,
                                               *wants_own_shards));
        ids.push_back(id);
      }
    } else {
      CO_ASSIGN_OR_RETURN(const uint32_t oid,
                          co_await service_.table_ids().TakeRoleOid(wanted_role_oid));
      role_oids.insert(oid);
    }
    used = 0;
    given.clear();
    wants_own_shards.reset();
    edit = Guarded(run);
  }
  for (; ids.size() > used; ids.pop_back()) service_.table_ids().GiveBack(ids.back());
  if (edit.ok() && edit->need.level > context.level) {
    const absl::Status allowed =
        co_await service_.catalogs().world().level().Require(edit->need.level, edit->need.what);
    if (!allowed.ok()) edit = allowed;
  }
  if (!edit.ok()) {
    for (; !ids.empty(); ids.pop_back()) service_.table_ids().GiveBack(ids.back());
    co_return edit.status();
  }
  RenewCounters(kept, context, &edit->changes);
  SchemaStep step = StepOf(std::move(edit->changes));
  step.edit = *std::move(edit);
  step.new_ids = std::move(ids);
  const auto has_shards = [](TableId id) { return id.value() / kIdsPerPart == kOwnShardsPart; };
  std::ranges::replace_if(given, has_shards, TableId());
  step.ids_to_keep = std::move(given);
  for (const RowWork& work : step.edit.row_work) step.affected.insert(work.table);
  co_return step;
}

SchemaStep Migration::StepOf(CatalogChanges changes) const {
  SchemaStep step{.before = catalog_.current(), .edit = {}, .changes = std::move(changes)};
  for (const auto& [id, object] : step.changes) {
    AddAffected(*step.before, step.before->FindTable(id), ObjectAs<Table>(object.get()),
                &step.affected);
  }
  return step;
}

const Table* Migration::FindBusyTable(const SchemaStep& step) {
  std::set<TableId> ids = step.affected;
  for (const auto& [id, object] : step.changes) ids.insert(id);
  for (const TableId id : ids) {
    const Table* const table = catalog_.committed()->FindTable(id);
    if (table == nullptr || table->build_claim == 0 || table->build_claim == builds_.claim())
      continue;
    service_.Supervise(table->build_claim);
    return table;
  }
  return nullptr;
}

void Migration::Discard(const SchemaStep& step) {
  for (const TableId id : step.new_ids) service_.table_ids().GiveBack(id);
}

void Migration::Apply(const SchemaStep& step) {
  CatalogChanges changes = step.changes;
  AddUnchanged(*step.before, step.affected, &changes);
  catalog_.Change(changes);
  catalog_.Annotate(step.edit.annotations);
}

Task<absl::Status> Migration::Execute(const SchemaStep* step, RowJobContext context,
                                      size_t online_rows) {
  CO_RETURN_IF_ERROR(co_await CreateShards(step));
  CO_RETURN_IF_ERROR(co_await WorkOnRows(step, &context, online_rows));
  co_return RecordRemovals(*step);
}

Task<absl::Status> Migration::CreateShards(const SchemaStep* step) {
  const SchemaEdit& edit = step->edit;
  if (!edit.new_shards.empty()) {
    if (service_.shards() == nullptr) co_return NotSupported("split_at");
    CO_RETURN_IF_ERROR(co_await service_.shards()->Found(edit.new_shards));
  }
  if (edit.placement) {
    if (service_.shards() == nullptr) co_return NotSupported("placing a table");
    state_.placements.push_back(*edit.placement);
  }
  co_return absl::OkStatus();
}

// --- Rows ---

bool Migration::HasWritten(const Table& table) {
  return catalog_.Use(table.id).written ||
         catalog_.Use(RootOf(*catalog_.current(), table).id).written;
}

// A table that this transaction has created is empty until the transaction writes it.
bool Migration::IsNewAndEmpty(const Table& table) {
  return !catalog_.Use(table.id).revision && !HasWritten(table);
}

Task<absl::Status> Migration::WorkOnRows(const SchemaStep* step, const RowJobContext* context,
                                         size_t online_rows) {
  std::vector<PeerComparison> comparisons =
      ComparisonsAfter(step->changes, *step->before, *context->after);
  // No job can compare online with entries that are in this transaction. So if one of the leaves is
  // large, the small ones are built online too.
  for (size_t i = 0; i < comparisons.size() && online_rows > 0; ++i) {
    const Table& leaf = *comparisons[i].own.table;
    txn::KeyRange rows = IndexCodec(*context->after, leaf, leaf.primary()).All();
    CO_ASSIGN_OR_RETURN(const bool large, co_await HasRows(std::move(rows), online_rows));
    if (large) online_rows = 0;
  }
  std::vector<std::unique_ptr<RowJob>> references;
  for (const RowWork& work : step->edit.row_work) {
    const Table* const table = context->after->FindTable(work.table);
    if (table == nullptr || step->before->FindTable(work.table) == nullptr) continue;
    if (IsNewAndEmpty(*table)) continue;
    RowJobContext own = *context;
    CO_ASSIGN_OR_RETURN(own.session, context->session_for(*table, nullptr));
    CO_ASSIGN_OR_RETURN(std::unique_ptr<RowJob> job, MakeTableJob(work, own));
    if (job != nullptr) CO_RETURN_IF_ERROR(co_await RunJob(std::move(job), context, online_rows));
    for (const ForeignKey& key : table->foreign_keys) {
      if (std::ranges::count(work.foreign_keys, key.name) == 0) continue;
      references.push_back(MakeForeignKeyJob(table, &key, work.detached, own));
    }
  }
  for (PeerComparison& comparison : comparisons)
    CO_RETURN_IF_ERROR(co_await ComparePeers(std::move(comparison), context, online_rows));
  // Foreign keys come last, because their validation reads the indexes of both tables.
  for (std::unique_ptr<RowJob>& job : references) {
    for (const Table* input : job->inputs()) {
      if (builds_.IsFilling(input->id)) CO_RETURN_IF_ERROR(co_await builds_.Finish());
    }
    CO_RETURN_IF_ERROR(co_await RunJob(std::move(job), context, online_rows));
  }
  if (builds_.MustFinishWithStatement()) co_return co_await builds_.Finish();
  co_return absl::OkStatus();
}

Task<absl::Status> Migration::ComparePeers(PeerComparison comparison, const RowJobContext* context,
                                           size_t online_rows) {
  const Table& leaf = *comparison.own.table;
  std::erase_if(comparison.peers,
                [this](const TableIndex& peer) { return IsNewAndEmpty(*peer.table); });
  if (comparison.peers.empty() || IsNewAndEmpty(leaf)) co_return absl::OkStatus();
  CO_RETURN_IF_ERROR(CheckKeysAreCurrent(leaf, *comparison.own.index));
  RowJobContext own = *context;
  CO_ASSIGN_OR_RETURN(own.session, context->session_for(leaf, comparison.own.index));
  CO_ASSIGN_OR_RETURN(std::unique_ptr<RowJob> job,
                      MakePeerJob(comparison, own, &service_.gateway()));
  CO_ASSIGN_OR_RETURN(const bool online, co_await SuitsOnlineBuild(job.get(), online_rows));
  for (const Table* input : job->inputs()) {
    if (!online && builds_.IsFilling(input->id)) CO_RETURN_IF_ERROR(co_await builds_.Finish());
  }
  co_return co_await RunJob(std::move(job), context, online ? 0 : online_rows);
}

Task<absl::Status> Migration::RunJob(std::unique_ptr<RowJob> job, const RowJobContext* context,
                                     size_t online_rows) {
  *context->progress = InitialProgress(*job);
  const absl::Cleanup ended = [progress = context->progress] { *progress = {}; };
  CO_ASSIGN_OR_RETURN(const bool online, co_await SuitsOnlineBuild(job.get(), online_rows));
  if (!online) co_return co_await RunInTransaction(job.get());
  const bool rewrites = Rewrites(*job);
  runtime::Random* const random = &job->context().session->random();
  CO_RETURN_IF_ERROR(co_await builds_.Start(std::move(job), random));
  state_.builds = builds_.started();
  // The values of a rewrite can depend on this statement's settings, and later jobs read them.
  if (rewrites) co_return co_await builds_.Finish();
  co_return absl::OkStatus();
}

Task<absl::StatusOr<bool>> Migration::SuitsOnlineBuild(const RowJob* job, size_t online_rows) {
  // A snapshot would lack the transaction's own writes.
  for (const Table* input : job->inputs()) {
    if (HasWritten(*input) || !catalog_.Use(input->id).revision) co_return false;
  }
  // The build's steps would wait for the locks that the transaction may hold among those rows.
  const TableId root = RootOf(*catalog_.current(), *job->inputs().front()).id;
  if (job->SharesRange() && (Rewrites(*job) || catalog_.Use(root).read)) co_return false;
  co_return co_await HasRows(job->range(), online_rows);
}

// Whether a snapshot has at least `count` rows in the range.
Task<absl::StatusOr<bool>> Migration::HasRows(txn::KeyRange range, size_t count) {
  const std::unique_ptr<txn::ReadOnly> snapshot = service_.gateway().BeginReadOnly({});
  txn::RangeReader rows(snapshot.get(), {.range = std::move(range), .rows_max = count});
  rows.Limit(count);
  CO_ASSIGN_OR_RETURN(const size_t found, co_await rows.Count());
  co_return found == count;
}

Task<absl::Status> Migration::RunInTransaction(RowJob* job) {
  IndexProgress& progress = *job->context().progress;
  progress.Enter(IndexProgress::Phase::kScanning, 0);
  std::optional<NewRowNotes> notes;
  if (Rewrites(*job) && HasWritten(*job->inputs().front())) notes.emplace(*job, &rows_);
  txn::RangeReader reader(&rows_, {.range = job->range()}, RowLock::kShared);
  while (!reader.done()) {
    CO_ASSIGN_OR_RETURN(std::vector<txn::ScannedRow> page, co_await reader.Next());
    progress.done += std::ssize(page);
    if (notes) CO_RETURN_IF_ERROR(co_await notes->Take(&page));
    for (size_t next = 0; next < page.size();) {
      CO_ASSIGN_OR_RETURN(const RowJob::Entries entries,
                          co_await AddSomeRows(job, &rows_, &page, &next));
      CO_RETURN_IF_ERROR(co_await job->Store(&rows_, &entries));
      if (notes) CO_RETURN_IF_ERROR(notes->Mark(entries));
    }
  }
  co_return absl::OkStatus();
}

absl::Status Migration::RecordRemovals(const SchemaStep& step) {
  for (const auto& [id, object] : step.changes) {
    const Object* const old = step.before->Find(id);
    if (old == nullptr) continue;
    for (const IndexId index : DroppedIndexes(*old, object.get())) {
      const RemovedIndex removal = RemovalOf(*step.before, *old, index);
      RETURN_IF_ERROR(rows_.Put(RemovalKey(removal), EncodeRemoved(removal)));
      has_removals_ = true;
    }
  }
  return absl::OkStatus();
}

// --- The end of the transaction ---

void Migration::RollBackTo(const Saved& saved) {
  state_ = Unpack<State>(saved);
  builds_.RollBackTo(state_.builds);
}

Task<absl::Status> Migration::DoCommitWork(CommitStage, CommitContext*) {
  CO_RETURN_IF_ERROR(co_await builds_.Finish());
  CatalogChanges unclaimed;
  AddUnchanged(*catalog_.current(), builds_.claimed(), &unclaimed);
  catalog_.Change(unclaimed);
  for (const auto& [table, placement] : state_.placements) {
    if (catalog_.current()->FindTable(table) == nullptr) continue;
    CO_RETURN_IF_ERROR(co_await service_.shards()->Place(table, placement));
  }
  co_return absl::OkStatus();
}

void Migration::AfterCommit(const absl::StatusOr<runtime::Timestamp>& committed) {
  builds_.EndJobs(committed.status());
  if (has_removals_) service_.removals().Wake();
}

}  // namespace sql
