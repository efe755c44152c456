#include "sql/engine/migration/transaction_catalog.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/world/world.h"
#include "sql/engine/catalog/builtins/former_results.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/leases/homes.h"
#include "sql/engine/catalog/objects/client_write_id.h"
#include "sql/engine/catalog/objects/comments.h"
#include "sql/engine/catalog/objects/standby_errors.h"
#include "sql/engine/catalog/objects/standby_id.h"
#include "sql/engine/catalog/records/record_level.h"
#include "sql/engine/catalog/rights/privileges.h"
#include "sql/engine/define/dependencies.h"
#include "sql/engine/define/features.h"
#include "sql/engine/migration/expiry_schedules.h"
#include "txn/gateway/writes/write_buffer.h"

namespace sql {

using runtime::Task;
using runtime::Timestamp;

namespace {

// A larger commit might outlast the schema lease.
constexpr size_t kLeasedBytesMax = 256 << 10;
// A transaction that has missed the deadline of a lease this often locks its definitions instead.
constexpr int kLeasedCommitsMax = 2;

std::optional<uint64_t> RevisionIn(const Catalog& catalog, TableId id) {
  const Object* const object = catalog.Find(id);
  if (object == nullptr) return std::nullopt;
  return object->revision;
}

// Returns `edited`, which was made from `base`, as if it had been made from `stored`. These two
// have the same revision, unless a build of this transaction has claimed the table.
std::shared_ptr<const Object> Rebased(const Object& edited, const Object& base,
                                      const Object& stored) {
  const std::shared_ptr<Object> object = CopyObject(edited);
  MergeComments(base.comments, stored.comments, &object->comments);
  if (object->owner == base.owner) object->owner = stored.owner;  // A takeover gives it an id.
  if (object->acls == base.acls) object->acls = stored.acls;
  if (Table* const table = object->As<Table>()) {
    DropOrphanedComments(table);
    DropOrphanedAcls(table);
    // A build that was rolled back has left entries under the index ids that it reserved.
    table->next_index = std::max(table->next_index, stored.As<Table>()->next_index);
  }
  return object;
}

// Returns the records that replace the legacy rows, which `catalog` includes.
CatalogChanges RecordsOfTakeover(const Catalog& catalog) {
  CatalogChanges records;
  for (const Object* old : catalog.objects().Listed()) {
    const Role* const owner = catalog.FindRole(old->owner);
    if (old->kind != Object::Kind::kRole && old->comments.empty() && owner == nullptr) continue;
    const std::shared_ptr<Object> object = CopyObject(*old);
    if (owner != nullptr) object->owner = {.id = owner->id};
    records[object->id] = object;
  }
  return records;
}

// The lock on the version row protects this record, so concurrent first changes do not conflict.
absl::Status WriteMarkOfTakeover(txn::Transaction* transaction, Announcement* change) {
  const std::string record = EncodeObject(
      Role{{.id = kBuiltInOwner, .schema = "", .name = "", .kind = Object::Kind::kRole}});
  change->definitions[kBuiltInOwner] = record;
  return transaction->Put(DefinitionKey(kBuiltInOwner), record);
}

// Returns the records that only the catalog of version 0 has (DatabasesOfNewCluster()). The first
// change stores them, unless it writes them anyway.
ChangedRecords FirstRecordsOf(const Catalog& committed, const ChangedRecords& written) {
  ChangedRecords records;
  if (committed.version() != 0) return records;
  for (const DatabaseDefinition* const database : committed.databases()) {
    if (!ResultsOf(*database).former && !written.contains(database->id))
      records[database->id] = EncodeObject(*database);
  }
  return records;
}

bool HasRecords(const Catalog& catalog, const ChangedRecords& records) {
  return std::ranges::all_of(records, [&catalog](const auto& record) {
    const Object* const object = catalog.Find(record.first);
    return object != nullptr && EncodeObject(*object) == record.second;
  });
}

// The next read then takes the locks of a small change too, which saves a round trip.
void ForeseeRecords(const ChangedRecords& records, txn::Transaction* transaction) {
  constexpr size_t kForeseenMax = 64;
  if (records.size() > kForeseenMax) return;
  std::vector<txn::Lock> locks;
  for (const auto& [id, record] : records) {
    locks.push_back({txn::PointRange(DefinitionKey(id)),
                     record ? txn::LockMode::kExclusive : txn::LockMode::kDelete});
  }
  transaction->Foresee(std::move(locks));
}

// Refuses a record that another node may be unable to read (UP-LEVEL). This node may not know the
// cluster's level yet, but what is committed already shows a level that the cluster has reached.
absl::Status CheckLevel(const std::string& record, const Object* old, const Catalog& committed,
                        runtime::Level level) {
  if (level >= runtime::kNewestLevel) return absl::OkStatus();
  if (committed.holds_roles()) level = std::max(level, runtime::feature::kRolesInRecords.level);
  if (old != nullptr) level = std::max(level, NeedOfRecord(EncodeObject(*old)).level);
  const LevelNeed need = NeedOfRecord(record);
  return need.level <= level ? absl::OkStatus() : runtime::LevelTooLow(need.level, need.what);
}

}  // namespace

TransactionCatalog::~TransactionCatalog() {
  if (announced_ != nullptr) AfterCommit(absl::UnknownError("the commit was abandoned"));
}

TransactionCatalog::Usage& TransactionCatalog::Use(TableId id) {
  Usage& usage = Watch(id);
  usage.relied_on = true;
  return usage;
}

TransactionCatalog::Usage& TransactionCatalog::Watch(TableId id) {
  auto* const found = std::ranges::lower_bound(uses_, id, {}, &Usage::id);
  if (found != uses_.end() && found->id == id) return *found;
  Usage usage{.id = id};
  if (const Object* const object = committed_->Find(id)) {
    usage.revision = object->revision;
    if (const Table* const table = object->As<Table>()) usage.build_claim = table->build_claim;
  }
  return *uses_.insert(found, usage);
}

void TransactionCatalog::UseNames(ObjectId database, std::set<std::string> names) {
  database_of_names_ = database;
  used_names_.merge(names);
}

absl::Status TransactionCatalog::CheckUsesAgainst(const Catalog& newest) const {
  for (const Usage& usage : uses_) {
    if (RevisionIn(newest, usage.id) != usage.revision) return Changed(usage.id);
  }
  return uses_names() ? CheckNamesAgainst(newest) : absl::OkStatus();
}

absl::Status TransactionCatalog::CheckNamesAgainst(const Catalog& newest) const {
  const auto is_used = [this](const ObjectName& name) {
    return (name.database == ObjectId() || name.database == database_of_names_) &&
           (name.schema.empty() || used_names_.contains(std::string(name.schema))) &&
           used_names_.contains(std::string(name.name));
  };
  for (const auto& [id, object] : newest.objects().ChangesSince(committed_->objects())) {
    // The revision of a used object has been checked. This transaction's build may have raised it.
    if (RevisionIn(*committed_, id) == RevisionIn(newest, id) ||
        std::ranges::binary_search(uses_, id, {}, &Usage::id)) {
      continue;
    }
    for (const Object* version : {committed_->Find(id), object.get()}) {
      if (version == nullptr || std::ranges::none_of(NamesOf(*version), is_used)) continue;
      return absl::AbortedError(
          absl::StrCat("another transaction changed the definition of \"", version->name, "\""));
    }
  }
  return absl::OkStatus();
}

absl::Status TransactionCatalog::Changed(TableId id) const {
  const Object* const object = committed_->Find(id);
  return absl::AbortedError(
      absl::StrCat("another transaction changed the definition of \"",
                   object != nullptr ? object->name : absl::StrCat(id.value()), "\""));
}

Task<absl::Status> TransactionCatalog::Refresh() {
  CO_ASSIGN_OR_RETURN(CatalogLease newest, co_await catalogs_.Newest());
  co_return Advance(std::move(newest.catalog));
}

absl::Status TransactionCatalog::Advance(std::shared_ptr<const Catalog> newest) {
  if (committed_ != nullptr && newest->version() <= committed_->version()) return absl::OkStatus();
  advanced_ = committed_ != nullptr;
  return Rebase(std::move(newest));
}

Task<absl::Status> TransactionCatalog::LoadLegacyRows() {
  if (committed_->holds_roles()) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(std::optional<LegacyRows> rows, co_await catalogs_.NewestLegacyRows());
  if (!rows) co_return co_await Refresh();
  if (rows == legacy_rows_) co_return absl::OkStatus();
  legacy_rows_ = std::move(rows);
  co_return Rebase(committed_);
}

absl::Status TransactionCatalog::Rebase(std::shared_ptr<const Catalog> newest) {
  if (legacy_rows_ && !newest->holds_roles()) {
    ASSIGN_OR_RETURN(newest, WithLegacyRows(*newest, *legacy_rows_));
  }
  RETURN_IF_ERROR(CheckUsesAgainst(*newest));
  if (!edited_ids_.empty()) RETURN_IF_ERROR(CheckEditsAgainst(*newest));
  if (!edited_ids_.empty() || !regranted_ids_.empty()) RETURN_IF_ERROR(CheckAclsAgainst(*newest));
  const Edits edits{committed_, edited_};
  committed_ = std::move(newest);
  Restore(edits);
  return absl::OkStatus();
}

// --- Own changes ---

// Relations, indexes and types exclude each other's names, so the name space is left out.
std::set<TransactionCatalog::Name> TransactionCatalog::TakenNames(const Object& object) {
  std::set<Name> names;
  for (const ObjectName& name : NamesOf(object))
    names.emplace(name.database, name.schema, name.name);
  return names;
}

// An edit also relies on the absence of other objects: of namesakes and of further dependents.
absl::Status TransactionCatalog::CheckEditsAgainst(const Catalog& newest) const {
  for (const auto& [id, object] : newest.objects().ChangesSince(committed_->objects())) {
    if (object == nullptr || RevisionIn(*committed_, id) == object->revision ||
        std::ranges::binary_search(uses_, id, {}, &Usage::id)) {
      continue;
    }
    for (const Name& name : TakenNames(*object)) {
      if (!edited_names_.contains(name)) continue;
      return absl::AbortedError(
          absl::StrCat("another transaction took the name \"", std::get<2>(name), "\""));
    }
    for (const TableId needed : DependenciesOf(newest, *object)) {
      if (!edited_ids_.contains(needed)) continue;
      return absl::AbortedError(
          absl::StrCat("another transaction defined \"", object->name,
                       "\", which depends on an object that this transaction changes"));
    }
  }
  return absl::OkStatus();
}

// ACLs change without a new revision, so the checks above miss them.
absl::Status TransactionCatalog::CheckAclsAgainst(const Catalog& newest) const {
  for (const auto& [id, object] : newest.objects().ChangesSince(committed_->objects())) {
    const Object* const old = committed_->Find(id);
    if (object == nullptr || old == nullptr || old->acls == object->acls) continue;
    if (regranted_ids_.contains(id)) return Changed(id);
    for (const ObjectId role : RolesNamedBy(*object)) {
      if (edited_ids_.contains(role) && current()->Find(role) == nullptr) return Changed(id);
    }
  }
  return absl::OkStatus();
}

CatalogChanges TransactionCatalog::changes() const {
  return current()->objects().ChangesSince(committed_->objects());
}

bool TransactionCatalog::HasChanged(ObjectId id) const {
  return has_changes() && edited_ids_.contains(id) && edited_->Find(id) != committed_->Find(id);
}

void TransactionCatalog::Annotate(const CatalogChanges& changes) {
  if (changes.empty()) return;
  for (const auto& [id, object] : changes) {
    Use(id);
    const Object* const old = current()->Find(id);
    if (old == nullptr || object == nullptr ||
        (old->acls == object->acls && old->owner == object->owner))
      continue;
    regranted_ids_.insert(id);
    for (const ObjectId role : RolesNamedBy(*object)) Use(role);
  }
  edited_ = current()->With(catalogs_.NewDraftVersion(), changes);
}

void TransactionCatalog::Change(const CatalogChanges& changes) {
  Annotate(changes);
  for (const auto& [id, object] : changes) {
    edited_ids_.insert(id);
    if (object == nullptr) continue;
    edited_names_.merge(TakenNames(*object));
    for (const TableId needed : DependenciesOf(*edited_, *object)) Use(needed);
  }
}

void TransactionCatalog::Restore(const Edits& edits) {
  edited_ = edits.edited;
  if (edits.edited == nullptr || edits.base == committed_) return;
  CatalogChanges changes = edits.edited->objects().ChangesSince(edits.base->objects());
  for (auto& [id, object] : changes) {
    const Object* const base = edits.base->Find(id);
    const Object* const stored = committed_->Find(id);
    if (object == nullptr || base == nullptr || stored == nullptr || base == stored) continue;
    object = Rebased(*object, *base, *stored);
  }
  edited_ = committed_->With(catalogs_.NewDraftVersion(), changes);
}

// --- Commits ---

Task<absl::Status> TransactionCatalog::DoCommitWork(CommitStage, CommitContext* commit) {
  CO_ASSIGN_OR_RETURN(const Timestamp lease, co_await PrepareCommit(commit->transaction));
  commit->latest = std::min(commit->latest, lease);
  co_return absl::OkStatus();
}

// SB-READ-ONLY. A session refuses such a transaction earlier, unless its node was out of touch.
absl::Status TransactionCatalog::CheckStandby() const {
  const auto writes = [](const Usage& usage) {
    return usage.written || usage.id == kClientWriteId;
  };
  if (allowed_on_standby_ || committed_ == nullptr || !committed_->is_standby() ||
      (!has_changes() && std::ranges::none_of(uses_, writes)) ||
      std::ranges::binary_search(uses_, kStandbyId, {}, &Usage::id)) {
    return absl::OkStatus();
  }
  return RefusedOnStandby("COMMIT");
}

Task<absl::StatusOr<Timestamp>> TransactionCatalog::PrepareCommit(txn::Transaction* transaction,
                                                                  uint64_t build_claim) {
  // A reopened change has written its rows already, and holds their locks again.
  if (announced_ != nullptr) co_return Timestamp::Max();
  CO_RETURN_IF_ERROR(CheckStandby());
  if (has_changes() && !changes().empty()) {
    const absl::Status written = co_await WriteChanges(transaction, build_claim);
    if (written.ok()) co_return Timestamp::Max();
    AfterCommit(absl::AbortedError("the commit was not requested"));
    co_return written;
  }
  AfterCommit(absl::AbortedError("the transaction was reopened"));
  if (uses_.empty() && !uses_names()) co_return Timestamp::Max();
  // TX-NO-WRITES: the timestamp may be in the past, but not before a definition that was used.
  if (advanced_ && transaction->writes().empty() && !transaction->may_give_way()) {
    CO_RETURN_IF_ERROR(co_await transaction->HoldLocksThrough(catalogs_.truetime().Now().latest));
  }
  co_return co_await KeepDefinitions(transaction);
}

void TransactionCatalog::AfterCommit(const absl::StatusOr<Timestamp>& committed) {
  if (in_flight_ != nullptr && !absl::IsUnknown(committed.status())) in_flight_->Ended();
  in_flight_.reset();
  if (announced_ != nullptr) catalogs_.announcer().Settle(*announced_, committed);
  announced_.reset();
}

Task<absl::StatusOr<Timestamp>> TransactionCatalog::KeepDefinitions(txn::Transaction* transaction) {
  LoopLease::ObjectIds objects;
  bool logs_changes = false;
  // SB-READ-ONLY: the initial database has the mark of a standby. A cluster with objects other than
  // roles is not new, and so cannot get that mark any more.
  const auto is_of_used_cluster = [](const Usage& usage) {
    return usage.id.value() >= kFirstTableId && usage.id < IdOfRole(0);
  };
  const bool watches_mark = std::ranges::binary_search(uses_, kClientWriteId, {}, &Usage::id) &&
                            std::ranges::none_of(uses_, is_of_used_cluster);
  if (watches_mark) objects.push_back(kInitialDatabase);
  for (const Usage& usage : uses_) {
    if (usage.id != kClientWriteId) objects.push_back(usage.id);
    logs_changes = logs_changes || (usage.written && usage.build_claim != 0);
  }
  // A build locks its log and then waits for the commits under a lease, so these must not wait too.
  CO_RETURN_IF_ERROR(co_await (logs_changes ? transaction->LockWrites() : transaction->Flush()));
  std::optional<CommitLease> lease;
  if (std::optional<CatalogLease> kept = catalogs_.Kept()) {  // SC-REGION
    for (const Usage& usage : uses_) {
      if (usage.relied_on && usage.id != kClientWriteId)
        CO_RETURN_IF_ERROR(kept->CheckKeeps(usage.id));
    }
    lease = CommitLease{std::move(kept->catalog), kept->through};
  } else if (!uses_names() && transaction->writes().bytes() <= kLeasedBytesMax &&
             leased_commits_++ < kLeasedCommitsMax) {
    lease = catalogs_.LeaseCommit(objects);
  }
  if (transaction->may_give_way())
    co_return co_await KeepDefinitionsOfReader(transaction, std::move(lease));
  if (!lease) {
    CO_RETURN_IF_ERROR(co_await LockDefinitions(transaction));
    // A database that the cluster starts with may have no record to lock.
    const bool uses_first_database = std::ranges::any_of(uses_, [](const Usage& usage) {
      return usage.id == kInitialDatabase || usage.id == kPostgresDatabase;
    });
    if (uses_names() || watches_mark || uses_first_database)
      CO_RETURN_IF_ERROR(co_await LockNames(transaction));
    CO_RETURN_IF_ERROR(CheckStandby());
    co_return Timestamp::Max();
  }
  in_flight_ = std::move(lease->in_flight);
  absl::Status unchanged = Advance(std::move(lease->catalog));
  unchanged.Update(CheckStandby());
  if (unchanged.ok()) co_return lease->deadline;
  AfterCommit(absl::AbortedError("the commit was not requested"));
  co_return unchanged;
}

// Without a lease, read locks keep the used definitions in force until the commit.
Task<absl::Status> TransactionCatalog::LockDefinitions(txn::Transaction* transaction) {
  std::vector<Usage> stored;
  std::vector<txn::Key> keys;
  for (const Usage& usage : uses_) {
    if (!usage.revision || usage.id.value() < kFirstTableId) continue;
    stored.push_back(usage);
    keys.push_back(DefinitionKey(usage.id));
  }
  if (keys.empty()) co_return absl::OkStatus();
  // A build's claim waits for these locks, so their holder must not wait for the build's client.
  CO_RETURN_IF_ERROR(co_await transaction->LockWrites());
  CO_ASSIGN_OR_RETURN(const txn::Values records,
                      co_await transaction->Get(std::move(keys), txn::LockMode::kShared));
  for (size_t i = 0; i < stored.size(); ++i) {
    if (!records[i]) co_return Changed(stored[i].id);
    CO_ASSIGN_OR_RETURN(const std::shared_ptr<Object> object, DecodeObject(*records[i]));
    if (object->revision != stored[i].revision) co_return Changed(stored[i].id);
  }
  co_return absl::OkStatus();
}

// A lease protects only objects that exist. The lock of the version row keeps a name free too.
Task<absl::Status> TransactionCatalog::LockNames(txn::Transaction* transaction) {
  CO_RETURN_IF_ERROR(co_await transaction->LockWrites());
  CO_ASSIGN_OR_RETURN(const CatalogVersion last,
                      co_await LockVersion(transaction, txn::LockMode::kShared));
  if (last.version != committed_->version()) CO_RETURN_IF_ERROR(co_await Refresh());
  if (last.version == committed_->version()) co_return absl::OkStatus();
  co_return absl::AbortedError("the catalog changed during the commit");
}

// SC-TAKEOVER. Below level 2 it only checks a change of roles against the newest rows.
Task<absl::Status> TransactionCatalog::LockAndTakeOver(txn::Transaction* transaction,
                                                       bool takes_over) {
  const auto is_role = [](const auto& change) { return change.first >= IdOfRole(0); };
  if (!takes_over && std::ranges::none_of(changes(), is_role)) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(const LegacyRows rows, co_await LockLegacyRows(transaction));
  CO_RETURN_IF_ERROR(co_await Refresh());
  if (committed_->holds_roles()) co_return absl::OkStatus();
  legacy_rows_ = rows;
  CO_RETURN_IF_ERROR(Rebase(committed_));
  if (!takes_over) co_return absl::OkStatus();
  Annotate(RecordsOfTakeover(*current()));
  co_return WriteLegacyRows(transaction, rows, {});
}

absl::Status TransactionCatalog::WriteRecords(txn::Transaction* transaction, uint64_t build_claim,
                                              bool uses_legacy_rows, Announcement* change) {
  LegacyRows rows_before;
  LegacyRows rows_after;
  for (const auto& [id, object] : changes()) {
    const Object* const old = committed_->Find(id);
    const bool redefined = edited_ids_.contains(id);
    if (uses_legacy_rows) {
      if (old != nullptr) AddLegacyRows(*old, &rows_before);
      if (object != nullptr) AddLegacyRows(*object, &rows_after);
      if (!redefined || id >= IdOfRole(0)) continue;
    }
    std::optional<std::string>& encoded = change->definitions[id];
    if (object == nullptr) {
      RETURN_IF_ERROR(transaction->Delete(DefinitionKey(id)));
      continue;
    }
    const std::shared_ptr<Object> record = CopyObject(*object);
    if (redefined) {
      record->revision = Use(id).revision.value_or(0) + 1;
      if (Table* const table = record->As<Table>()) table->build_claim = build_claim;
    }
    encoded = uses_legacy_rows ? EncodeDefinition(*record) : EncodeObject(*record);
    RETURN_IF_ERROR(CheckLevel(*encoded, old, *committed_, catalogs_.world().level().get()));
    RETURN_IF_ERROR(transaction->Put(DefinitionKey(id), *encoded));
  }
  return WriteLegacyRows(transaction, rows_before, rows_after);
}

Task<absl::Status> TransactionCatalog::WriteChanges(txn::Transaction* transaction,
                                                    uint64_t build_claim) {
  const bool may_take_over = catalogs_.world().level().Allows(runtime::feature::kRolesInRecords);
  if (!committed_->holds_roles()) {
    CO_RETURN_IF_ERROR(co_await LockAndTakeOver(transaction, may_take_over));
  }
  const bool uses_legacy_rows = !may_take_over && !committed_->holds_roles();
  Announcement change;
  CO_RETURN_IF_ERROR(WriteRecords(transaction, build_claim, uses_legacy_rows, &change));
  const ChangedRecords first = FirstRecordsOf(*committed_, change.definitions);
  for (const auto& [id, record] : first) {
    change.definitions[id] = record;
    CO_RETURN_IF_ERROR(transaction->Put(DefinitionKey(id), *record));
  }
  if (!current()->is_standby()) {  // The first cluster deletes the expired rows of a standby.
    CO_RETURN_IF_ERROR(co_await WriteExpirySchedules(
        committed_, changes(), catalogs_.truetime().Now().middle(), transaction));
  }
  truetime::TrueTime& truetime = catalogs_.truetime();
  HomeFence fence;
  if (may_take_over) {  // SC-REGION
    ForeseeRecords(change.definitions, transaction);
    CO_RETURN_IF_ERROR(
        co_await fence.Raise(transaction, &truetime, committed_.get(), current().get()));
  }
  CO_RETURN_IF_ERROR(co_await transaction->LockWrites());
  // From here to the commit, no other change commits and no lease is extended.
  CO_ASSIGN_OR_RETURN(const CatalogVersion last,
                      co_await LockVersionAndLeases(transaction, &change.holders));
  const bool overtaken = last.version != committed_->version();
  // A staged transaction takes only one more buffer. Its next attempt writes the records once.
  const auto or_abort = [overtaken](absl::Status written) {
    if (!overtaken || !absl::IsResourceExhausted(written)) return written;
    return absl::AbortedError("the catalog changed during the commit");
  };
  if (overtaken) {
    CO_RETURN_IF_ERROR(co_await Refresh());
    CO_RETURN_IF_ERROR(CheckStandby());
    if (last.version != committed_->version() || (uses_legacy_rows && committed_->holds_roles()) ||
        !fence.Covers(*committed_, *current()) || !HasRecords(*committed_, first)) {
      co_return absl::AbortedError("the catalog changed during the commit");
    }
    // SC-COMMENT: the records now have the comments that others have committed meanwhile.
    CO_RETURN_IF_ERROR(or_abort(WriteRecords(transaction, build_claim, uses_legacy_rows, &change)));
  }
  if (may_take_over && !committed_->holds_roles()) {
    CO_RETURN_IF_ERROR(WriteMarkOfTakeover(transaction, &change));
  }
  CO_RETURN_IF_ERROR(co_await truetime.WaitUntilAfter(last.frozen_through));  // SC-SHORT-LEASE
  change.version = last.version + 1;
  CO_RETURN_IF_ERROR(or_abort(fence.Write(transaction, change.version)));
  announced_ = std::make_unique<Announcement>(std::move(change));
  CO_RETURN_IF_ERROR(co_await catalogs_.announcer().Announce(announced_.get()));  // SC-LEASE
  CO_RETURN_IF_ERROR(
      or_abort(WriteChangeList(transaction, last.version + 1, announced_->definitions)));
  co_return or_abort(WriteVersion(
      transaction, {.version = last.version + 1, .in_force_from = truetime.Now().earliest}));
}

}  // namespace sql
