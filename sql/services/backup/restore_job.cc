#include "sql/services/backup/restore_job.h"

#include <algorithm>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/admission/account.h"
#include "runtime/base/status_macros.h"
#include "runtime/world/experiments.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/leases/versioned_catalog.h"
#include "sql/engine/catalog/records/catalog_records.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/frame/settings/exact_time.h"
#include "sql/engine/migration/commits.h"
#include "sql/engine/migration/transaction_catalog.h"
#include "sql/engine/types/error.h"
#include "sql/services/backup/catalog_history.h"
#include "sql/services/backup/chain.h"
#include "sql/services/backup/inspection.h"
#include "sql/services/backup/job_audit.h"
#include "sql/services/backup/left_out.h"
#include "sql/services/backup/new_ids.h"
#include "sql/services/backup/pieces.h"
#include "sql/services/backup/reach.h"
#include "sql/services/backup/rebuild.h"
#include "sql/services/backup/restore_plan.h"
#include "sql/services/backup/selection.h"
#include "sql/services/backup/shared_sequences.h"
#include "sql/services/backup/span_reads.h"
#include "sql/services/backup/system_rows.h"
#include "truetime/foreign_time.h"
#include "truetime/truetime.h"

namespace sql::backup {

using runtime::Task;
using runtime::Timestamp;

namespace {

// Completes the request's scope from that of the backup, which has `catalog` at the time `at`.
absl::Status ResolveScope(const pb::Manifest& saved, const Catalog& catalog, Timestamp at,
                          pb::RestoreRequest* request, Notes* notes) {
  pb::Scope& scope = *request->mutable_scope();
  RETURN_IF_ERROR(CompleteScope(saved, catalog, at, &scope, notes));
  if (scope.database().empty() && !scope.tables().empty())
    scope.set_database(request->session_database());
  if (scope.database().empty() && !request->into_database().empty())
    return SqlError(sqlstate::kInvalidParameter, "name the database to restore into another one");
  if (scope.tables().empty() && !request->into_schema().empty())
    return SqlError(sqlstate::kInvalidParameter, "name the tables to restore into another schema");
  absl::Status found = CheckScope(catalog, scope);
  if (found.ok()) return found;
  std::string message = absl::StrCat(found.message(), " in the backup as of ", ExactText(at));
  for (const pb::LastCopy& copy : saved.last_copies()) {
    if (copy.last().empty()) continue;
    absl::StrAppend(&message, "; ", MentionName(saved.scope(), copy.name()),
                    " existed last in the time up to backup ", copy.last());
  }
  return SqlError(ReportOf(found).sqlstate, message);
}

class RestoreJob {
 public:
  RestoreJob(const JobBase* base, JobRun* run, pb::RestoreRequest request, Archive archive)
      : base_(*base), run_(*run), request_(std::move(request)), archive_(std::move(archive)) {}

  // Reads the checkpoint, the manifests and the backup's catalog.
  Task<absl::Status> Open();
  Task<absl::StatusOr<std::string>> Verify();
  Task<absl::StatusOr<std::string>> Restore();
  // Makes the next backup of the place find the damage that this job has met.
  Task<void> Report(absl::Status error);

 private:
  Task<absl::Status> ReadDrops();
  // Fails if the job's user is no longer a superuser.
  absl::StatusOr<RestorePlan> MakePlan(const Catalog* cluster) const;
  Task<absl::Status> Prepare();
  Task<absl::Status> SavePlan(const CatalogChanges* changes, txn::Transaction* transaction);
  // Returns the pieces of a span, which write the rows of `objects`.
  absl::StatusOr<std::vector<pb::Load>> PiecesOf(ObjectId span,
                                                 const std::vector<const Object*>& objects) const;
  Task<absl::Status> Load(std::vector<pb::Load> pieces);
  // Adds a piece's rows to `read`. After a span's last piece, it compares that and resets it.
  absl::Status Compare(const pb::Load& piece, const pb::StepResult& result,
                       pb::Checksum* read) const;
  Task<absl::Status> ReadBack();
  // `created` has the new ids, and `restored` is the cluster's catalog with them.
  StaleTables FindStale(const Catalog& restored, const CatalogChanges& created) const;
  Task<absl::Status> Rebuild();
  Task<absl::Status> CatchUpSequences(const RestorePlan* plan, const Catalog* cluster);
  Task<absl::Status> BeginRebuild();
  Task<absl::Status> SaveRebuild(txn::Transaction* transaction);
  Task<absl::Status> Publish(TransactionCatalog* catalog, txn::Transaction* transaction);
  Task<absl::Status> LoadLargeObjects(const Object* database, txn::Transaction* transaction);
  void DescribeResult(const RestorePlan& plan, const CatalogChanges& changes, Notes notes);
  void DescribeRebuild(const CatalogChanges& changes);
  Timestamp at() const { return Timestamp(state_.as_of()); }

  const JobBase& base_;
  JobRun& run_;
  txn::Gateway& gateway_ = base_.schema->gateway();
  pb::RestoreRequest request_;
  Archive archive_;
  Dispatcher dispatcher_{&base_, /*gently=*/true};
  pb::RestoreProgress state_;  // The job's checkpoint.
  pb::Manifest chain_;
  // A backup that may lack changes can still be the best copy, so a restore only names this error.
  absl::Status doubt_;
  std::shared_ptr<const Catalog> backup_;
  CatalogChanges dropped_;  // See Timeline.
  Notes left_out_;          // These name the missing parts of the backup's scope.
  Renumbering ids_;
  bool resumes_rebuild_ = false;
  StaleTables rebuilt_;
  Notes of_sequences_;
  std::string result_;
};

Task<absl::Status> RestoreJob::Open() {
  CO_ASSIGN_OR_RETURN(const std::string checkpoint, co_await run_.ReadCheckpoint());
  CO_ASSIGN_OR_RETURN(state_, ParseMessage<pb::RestoreProgress>(checkpoint));
  if (state_.pieces_done() > 0) base_.world->experiments().Probe("backup.restore_resumed");
  if (state_.backup().empty()) {
    std::optional<Timestamp> wanted;
    if (request_.has_as_of()) wanted = Timestamp(request_.as_of());
    CO_ASSIGN_OR_RETURN(const pb::Manifest found, co_await FindBackup(&archive_, wanted));
    state_.set_backup(found.name());
    state_.set_as_of(
        std::clamp(wanted.value_or(Timestamp::Max()).nanoseconds(), found.since(), found.as_of()));
    state_.set_piece_bytes(base_.options->file_bytes);
  }
  CO_ASSIGN_OR_RETURN(chain_, co_await ReadChain(&archive_, state_.backup()));
  CO_ASSIGN_OR_RETURN(const std::string versions, co_await archive_.ReadData(&chain_.catalog()));
  CO_ASSIGN_OR_RETURN(backup_, CatalogAt(versions, at(), base_.builtins));
  if (backup_->standby_phase() == StandbyPhase::kCopying) {
    co_return SqlError(sqlstate::kNotInPrerequisiteState,
                       "at that time the backup's cluster was a standby without a complete copy");
  }
  CO_ASSIGN_OR_RETURN(const std::vector<std::string> files, co_await archive_.List(chain_.name()));
  if (std::ranges::binary_search(files, std::string(kDoubtedFile).substr(1)))
    doubt_ = RefuseDoubted(archive_, chain_.name());
  co_return absl::OkStatus();
}

Task<absl::StatusOr<std::string>> RestoreJob::Verify() {
  CO_RETURN_IF_ERROR(doubt_);
  state_.set_as_of(chain_.as_of());  // The manifest has the checksums for this time.
  std::vector<pb::Load> pieces;
  uint64_t rows = 0;
  for (const pb::Span& span : chain_.spans()) {
    rows += span.checksum().rows();
    for (pb::Load& piece : CutIntoPieces(span, at(), state_.piece_bytes()))
      pieces.push_back(std::move(piece));
  }
  CO_RETURN_IF_ERROR(co_await Load(std::move(pieces)));
  for (const pb::File& file : chain_.earlier_files())
    CO_RETURN_IF_ERROR((co_await archive_.ReadData(&file)).status());
  co_return absl::StrCat("verified backup ", chain_.name(), " of ", DescribeContents(chain_),
                         " as of ", ExactText(at()), ": all files are intact, and the checksum of ",
                         rows, " rows matches");
}

Task<absl::StatusOr<std::string>> RestoreJob::Restore() {
  CO_RETURN_IF_ERROR(ResolveScope(chain_, *backup_, at(), &request_, &left_out_));
  CO_RETURN_IF_ERROR(co_await ReadDrops());
  if (!state_.has_ids()) CO_RETURN_IF_ERROR(co_await Prepare());
  ids_ = Renumbering(state_.ids());
  std::map<ObjectId, std::vector<const Object*>> spans;
  for (const uint64_t id : state_.loaded()) {
    const Object* const object = backup_->Find(ObjectId(id));
    for (const ObjectId span : SpansOf(*backup_, *object)) spans[span].push_back(object);
    // The index entries of an interleaved table lead to keys with the ids of its ancestors.
    for (const Table* table = object->As<Table>(); table != nullptr && table->interleave_in;) {
      table = backup_->FindTable(*table->interleave_in);
      spans[object->id].push_back(table);
    }
  }
  std::vector<pb::Load> pieces;
  for (const auto& [span, objects] : spans) {
    CO_ASSIGN_OR_RETURN(std::vector<pb::Load> more, PiecesOf(span, objects));
    for (pb::Load& piece : more) pieces.push_back(std::move(piece));
  }
  CO_RETURN_IF_ERROR(co_await Load(std::move(pieces)));
  resumes_rebuild_ = state_.rebuilds();
  if (!resumes_rebuild_) CO_RETURN_IF_ERROR(co_await ReadBack());
  CO_RETURN_IF_ERROR(co_await Rebuild());
  CO_RETURN_IF_ERROR(
      co_await truetime::WaitForForeignTime(&base_.schema->catalogs().truetime(), at()));
  base_.world->experiments().Probe("backup.wait.publish");
  // Clients may wait for the locks of this transaction, so it must not rest as the job does.
  CO_RETURN_IF_ERROR(co_await runtime::OnAccount(
      nullptr, RunChangeExactlyOnce(&gateway_, &base_.schema->catalogs(),
                                    std::bind_front(&RestoreJob::Publish, this))));
  co_return result_;
}

Task<void> RestoreJob::Report(absl::Status error) {
  if (IsFaultOfFile(error) && chain_.cluster() == base_.cluster)
    co_await NoteDamage(&archive_, &chain_, std::move(error));
}

Task<absl::Status> RestoreJob::ReadDrops() {
  if (chain_.cluster() != base_.cluster) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(const CatalogLease newest, co_await base_.schema->catalogs().Newest());
  if (!newest.catalog->enforces_rights()) co_return absl::OkStatus();
  const Timestamp now = base_.schema->catalogs().truetime().Now().latest;
  CO_ASSIGN_OR_RETURN(dropped_, co_await ReadDroppedRecords(&gateway_, backup_.get(), at(), now));
  co_return absl::OkStatus();
}

absl::StatusOr<RestorePlan> RestoreJob::MakePlan(const Catalog* cluster) const {
  RETURN_IF_ERROR(Rights(*cluster, run_.spec().user).RequireSuperuser("finish a restore"));
  return RestorePlan::Make(backup_.get(), cluster,
                           chain_.cluster() == base_.cluster ? &dropped_ : nullptr, request_);
}

Task<absl::Status> RestoreJob::Prepare() {
  TransactionCatalog catalog(&base_.schema->catalogs());
  CO_RETURN_IF_ERROR(co_await catalog.Refresh());
  CO_RETURN_IF_ERROR(co_await catalog.LoadLegacyRows());
  CO_ASSIGN_OR_RETURN(const RestorePlan plan, MakePlan(catalog.current().get()));
  CO_ASSIGN_OR_RETURN(const Renumbering ids, co_await TakeNewIds(&plan.created(), plan.reused(),
                                                                 catalog.current(), base_.schema));
  CO_ASSIGN_OR_RETURN(const CatalogChanges changes, plan.Changes(ids));
  *state_.mutable_ids() = ids.Encode();
  const Catalog restored(0, ObjectSet().With(changes));
  for (const auto& [id, object] : plan.created()) {
    const bool only_a_frame =
        object->kind == Object::Kind::kDatabase && !request_.scope().tables().empty();
    if (only_a_frame || SpansOf(*backup_, *object).empty()) continue;
    state_.add_loaded(id.value());
    if (SpansOf(restored, *changes.at(ids.Map(id))).contains(ids.Map(id)))
      state_.add_new_spans(ids.Map(id).value());
  }
  CO_RETURN_IF_ERROR(co_await FoundShards(&changes, base_.schema));
  co_return (co_await gateway_.Run(std::bind_front(&RestoreJob::SavePlan, this, &changes)))
      .status();
}

Task<absl::Status> RestoreJob::SavePlan(const CatalogChanges* changes,
                                        txn::Transaction* transaction) {
  CO_RETURN_IF_ERROR(co_await run_.PutCheckpoint(state_.SerializeAsString(), transaction));
  std::vector<const Object*> loading;
  for (const uint64_t id : state_.new_spans()) loading.push_back(changes->at(ObjectId(id)).get());
  co_return OpenFence(transaction, run_.id(), loading);
}

absl::StatusOr<std::vector<pb::Load>> RestoreJob::PiecesOf(
    ObjectId span, const std::vector<const Object*>& objects) const {
  const pb::Span* const saved = FindSpan(chain_, span.value());
  if (saved == nullptr) {
    return archive_.Refuse(sqlstate::kUndefinedTable, chain_.name() + kManifestFile,
                           absl::StrCat("lacks the rows of \"", objects.front()->name, "\""));
  }
  pb::Load target;
  target.set_job(run_.id());
  Renumbering own;
  bool needs_all = false;
  for (const Object* object : objects) {
    target.add_objects(EncodeObject(*object));
    own.Add(object->id, ids_.Map(object->id));
    const Table* const table = object->As<Table>();
    needs_all |= table == nullptr || std::ranges::any_of(table->columns, HoldsOids, &Column::type);
  }
  *target.mutable_ids() = needs_all ? state_.ids() : own.Encode();
  std::vector<pb::Load> pieces = CutIntoPieces(*saved, at(), state_.piece_bytes());
  for (pb::Load& piece : pieces) piece.MergeFrom(target);
  return pieces;
}

Task<absl::Status> RestoreJob::Load(std::vector<pb::Load> pieces) {
  for (;;) {
    size_t done = state_.pieces_done();
    run_.progress() = {"reading files", static_cast<int64_t>(done), std::ssize(pieces)};
    if (done >= pieces.size()) co_return absl::OkStatus();
    std::vector<pb::Step> steps(std::min(dispatcher_.round_size(), pieces.size() - done));
    for (size_t i = 0; i < steps.size(); ++i) {
      *steps[i].mutable_place() = archive_.place();
      *steps[i].mutable_load() = pieces[done + i];
    }
    base_.world->experiments().Probe("backup.wait.loads");
    CO_ASSIGN_OR_RETURN(const auto results, co_await dispatcher_.Run(std::move(steps)));
    for (const pb::StepResult& result : results) {
      CO_RETURN_IF_ERROR(Compare(pieces[done++], result, state_.mutable_read()));
      AddChecksum(result.written(), state_.mutable_written());
    }
    state_.set_pieces_done(done);
    CO_RETURN_IF_ERROR(co_await run_.SaveCheckpoint(state_.SerializeAsString()));
  }
}

absl::Status RestoreJob::Compare(const pb::Load& piece, const pb::StepResult& result,
                                 pb::Checksum* read) const {
  AddChecksum(result.read(), read);
  if (piece.end() != TableRange(ObjectId(piece.span())).end) return absl::OkStatus();
  const pb::Checksum found = std::exchange(*read, {});
  const pb::Checksum& expected = FindSpan(chain_, piece.span())->checksum();
  if (state_.as_of() != chain_.as_of() || SameRows(found, expected)) return absl::OkStatus();
  return archive_.Refuse(
      sqlstate::kDataCorrupted, chain_.name() + kManifestFile,
      absl::StrCat("has a checksum of ", expected.rows(), " rows for object ", piece.span(),
                   ", which the ", found.rows(), " rows in the files do not match"));
}

Task<absl::Status> RestoreJob::ReadBack() {
  run_.progress().phase = "comparing checksums";
  const Timestamp now = base_.schema->catalogs().truetime().Now().latest;
  const auto holds_history = gateway_.BeginReadOnly(txn::ReadBound::At(now));
  std::vector<pb::Read> unread;
  for (const uint64_t span : state_.new_spans()) {
    pb::Read read;
    read.set_span(span);
    read.set_at(now.nanoseconds());
    for (pb::Read& part : ReadsByShard(gateway_.map(), read)) unread.push_back(std::move(part));
  }
  pb::Checksum found;
  while (!unread.empty()) {
    std::vector<pb::Step> steps(std::min(dispatcher_.round_size(), unread.size()));
    for (pb::Step& step : steps) {
      *step.mutable_place() = archive_.place();
      *step.mutable_read() = std::move(unread.back());
      unread.pop_back();
    }
    const auto results = co_await dispatcher_.Run(std::move(steps));
    // The job's next run reads at a later time.
    if (absl::IsOutOfRange(results.status()))
      co_return absl::AbortedError(results.status().message());
    CO_RETURN_IF_ERROR(results.status());
    for (const pb::StepResult& result : *results) {
      AddChecksum(result.read(), &found);
      if (result.has_rest()) unread.push_back(result.rest());
    }
  }
  if (SameRows(found, state_.written())) co_return absl::OkStatus();
  co_return SqlError(sqlstate::kDataCorrupted,
                     absl::StrCat("the checksum of the ", found.rows(),
                                  " restored rows does not match that of the ",
                                  state_.written().rows(), " rows in the backup"));
}

StaleTables RestoreJob::FindStale(const Catalog& restored, const CatalogChanges& created) const {
  // The cause of an earlier run's work may be gone, so a later run trusts nothing.
  const bool compares = chain_.cluster() == base_.cluster && !resumes_rebuild_;
  return FindStaleTables(
      {&restored, &created, compares ? backup_.get() : nullptr, !resumes_rebuild_});
}

Task<absl::Status> RestoreJob::Rebuild() {
  TransactionCatalog catalog(&base_.schema->catalogs());
  CO_RETURN_IF_ERROR(co_await catalog.Refresh());
  CO_RETURN_IF_ERROR(co_await catalog.LoadLegacyRows());
  const std::shared_ptr<const Catalog> cluster = catalog.current();
  CO_ASSIGN_OR_RETURN(const RestorePlan plan, MakePlan(cluster.get()));
  CO_ASSIGN_OR_RETURN(const CatalogChanges changes, plan.Changes(ids_));
  const std::shared_ptr<const Catalog> restored =
      cluster->With(base_.schema->catalogs().NewDraftVersion(), changes);
  rebuilt_ = FindStale(*restored, changes);
  if (!rebuilt_.tables.empty()) {
    CO_RETURN_IF_ERROR(co_await RebuildTables(base_.database, &run_, restored, &rebuilt_,
                                              std::bind_front(&RestoreJob::BeginRebuild, this)));
  }
  co_return co_await CatchUpSequences(&plan, cluster.get());
}

Task<absl::Status> RestoreJob::CatchUpSequences(const RestorePlan* plan, const Catalog* cluster) {
  const pb::Ids shared = plan->reused().Encode();
  for (int i = 0; i < shared.from_size(); ++i) {
    const Table* const saved = backup_->FindTable(TableId(shared.from(i)));
    if (saved == nullptr || !saved->sequence) continue;
    // A copy is made to rescue rows, and must not disturb the original.
    const SharedSequence sequence{
        .saved = saved,
        .present = cluster->FindTable(TableId(shared.to(i))),
        .span = FindSpan(chain_, SpansOf(*backup_, *saved).begin()->value()),
        .at = at(),
        .may_move = request_.into_schema().empty()};
    CO_RETURN_IF_ERROR(
        co_await CatchUpSequence(base_.database, &archive_, sequence, &of_sequences_));
  }
  co_return absl::OkStatus();
}

Task<absl::Status> RestoreJob::BeginRebuild() {
  if (state_.rebuilds()) co_return absl::OkStatus();
  state_.set_rebuilds(true);
  co_return (co_await gateway_.Run(std::bind_front(&RestoreJob::SaveRebuild, this))).status();
}

// A late step of the load would write the backup's entries again.
Task<absl::Status> RestoreJob::SaveRebuild(txn::Transaction* transaction) {
  CO_RETURN_IF_ERROR(co_await run_.PutCheckpoint(state_.SerializeAsString(), transaction));
  co_return EndLoading(transaction, run_.id());
}

Task<absl::Status> RestoreJob::Publish(TransactionCatalog* catalog, txn::Transaction* transaction) {
  CO_RETURN_IF_ERROR(co_await catalog->Refresh());
  CO_RETURN_IF_ERROR(co_await catalog->LoadLegacyRows());
  const std::shared_ptr<const Catalog> cluster = catalog->current();
  CO_ASSIGN_OR_RETURN(const RestorePlan plan, MakePlan(cluster.get()));
  Notes notes;
  CO_ASSIGN_OR_RETURN(CatalogChanges changes, plan.Changes(ids_, &notes));
  const std::set<uint64_t> loaded(state_.loaded().begin(), state_.loaded().end());
  for (const auto& [id, object] : plan.created()) {
    if (object->kind != Object::Kind::kStored || loaded.contains(id.value())) continue;
    co_return SqlError(sqlstate::kObjectInUse,
                       absl::StrCat("\"", object->name, "\" was dropped during the restore"));
  }
  if (FindStale(*cluster->With(Catalog::kFirstDraft, changes), changes).revisions !=
      rebuilt_.revisions) {
    // The job's next run rebuilds with the new definition.
    co_return absl::UnavailableError("a function or a type has changed during the restore");
  }
  for (const Object* database : backup_->databases()) {
    if (!plan.reused().Has(database->id) || !request_.scope().tables().empty()) continue;
    CO_RETURN_IF_ERROR(co_await LoadLargeObjects(database, transaction));
  }
  MarkBrokenParts(rebuilt_, &changes);
  DescribeResult(plan, changes, std::move(notes));
  CO_RETURN_IF_ERROR(co_await CloseFence(transaction, run_.id(), /*discard=*/false));
  CO_RETURN_IF_ERROR(AuditJob(base_, run_, result_, transaction));
  CO_RETURN_IF_ERROR(co_await run_.Succeed(result_, transaction));
  catalog->Change(changes);
  co_return (co_await catalog->PrepareCommit(transaction)).status();
}

void RestoreJob::DescribeResult(const RestorePlan& plan, const CatalogChanges& changes,
                                Notes notes) {
  result_ = absl::StrCat("restored ", DescribeScope(request_.scope()), " as of ", ExactText(at()),
                         ": the checksum of ", state_.written().rows(), " rows matches");
  result_ += truetime::WarningOfForeignTime(base_.schema->catalogs().truetime(), at());
  if (!doubt_.ok()) absl::StrAppend(&result_, "; ", doubt_.message());
  if (!plan.dropped_keys().empty())
    absl::StrAppend(&result_, "; left out the foreign keys to other tables: ",
                    absl::StrJoin(plan.dropped_keys(), ", "));
  for (const Object* database : backup_->databases()) {
    const pb::Span* const span = FindSpan(chain_, database->id.value());
    const bool returns = ids_.Has(database->id) && request_.scope().tables().empty();
    // Their owners and privileges are in their rows, where no plan sees them.
    if (!returns || span == nullptr || span->files().empty() || !backup_->enforces_rights() ||
        (request_.scope().database().empty() && chain_.cluster() != base_.cluster))
      continue;
    notes.push_back(absl::StrCat("the large objects of database \"", database->name,
                                 "\" have the privileges of that time, except for missing roles"));
  }
  NameLeftOut(*backup_, plan, request_.scope(), &notes);
  if (!request_.scope().tables().empty() &&
      (chain_.cluster() != base_.cluster || !request_.into_database().empty()))
    NameLooseOids(*backup_, plan, &notes);
  notes.insert(notes.end(), of_sequences_.begin(), of_sequences_.end());
  notes.insert(notes.begin(), left_out_.begin(), left_out_.end());
  for (const std::string& note : notes) absl::StrAppend(&result_, "; ", note);
  DescribeRebuild(changes);
}

void RestoreJob::DescribeRebuild(const CatalogChanges& changes) {
  std::vector<std::string> renumbered;
  std::vector<std::string> not_valid;
  std::vector<std::string> broken;
  std::vector<std::string> unbuilt;
  std::vector<std::string> redefined;
  for (const auto& [id, stale] : rebuilt_.tables) {
    const std::string& name = changes.at(id)->name;
    (stale.cause.empty() ? renumbered : redefined).push_back(name);
    if (stale.unbuilt && !stale.indexes.empty()) unbuilt.push_back(name);
    for (const std::string& constraint : stale.broken_constraints)
      not_valid.push_back(absl::StrCat(constraint, " of ", name));
    for (const std::string& part : stale.broken_parts)
      broken.push_back(absl::StrCat(part, " of ", name));
  }
  const auto list = [this](const char* start, const std::vector<std::string>& names) {
    if (!names.empty()) absl::StrAppend(&result_, "; ", start, ": ", absl::StrJoin(names, ", "));
  };
  list("rebuilt or validated with the new OIDs", renumbered);
  list("some rows now break these constraints, which are NOT VALID", not_valid);
  list("isochron.check() lists the rows that now break these", broken);
  list("these tables take no writes until REINDEX, because a rebuild has failed", unbuilt);
  list("rebuilt or validated with the present functions and types", redefined);
}

// The large objects of an existing database would be visible at once, so they come last.
Task<absl::Status> RestoreJob::LoadLargeObjects(const Object* database,
                                                txn::Transaction* transaction) {
  CO_ASSIGN_OR_RETURN(const std::vector<pb::Load> pieces, PiecesOf(database->id, {database}));
  if (pieces.front().files().empty()) co_return absl::OkStatus();
  const txn::ScanQuery any{.range = TableRange(ids_.Map(database->id)), .rows_max = 1};
  CO_ASSIGN_OR_RETURN(const txn::ScanPage present,
                      co_await transaction->Scan(any, txn::LockMode::kExclusive));
  if (!present.rows.empty()) {
    co_return SqlError(sqlstate::kDuplicateObject,
                       "the database has large objects already: restore into another one");
  }
  const LoadTarget target{base_.world, &gateway_, base_.options->file_bytes, transaction};
  pb::Checksum read;
  for (const pb::Load& piece : pieces) {
    CO_ASSIGN_OR_RETURN(const pb::StepResult result, co_await LoadPiece(&piece, &archive_, target));
    CO_RETURN_IF_ERROR(Compare(piece, result, &read));
  }
  co_return absl::OkStatus();
}

}  // namespace

Task<absl::StatusOr<std::string>> RunRestore(const JobBase* base, RestoreMode mode, JobRun* run) {
  CO_ASSIGN_OR_RETURN(const auto request, ParseMessage<pb::RestoreRequest>(run->spec().arguments));
  CO_ASSIGN_OR_RETURN(Archive archive,
                      Archive::Open(base->world, base->options->open_store, request.place()));
  RestoreJob job(base, run, request, std::move(archive));
  absl::StatusOr<std::string> result;
  if (const absl::Status opened = co_await job.Open(); opened.ok()) {
    result = co_await (mode == RestoreMode::kVerify ? job.Verify() : job.Restore());
  } else {
    result = opened;
  }
  co_await job.Report(result.status());
  co_return result;
}

Task<absl::Status> CleanUpRestore(const JobBase* base, JobRun* run) {
  const txn::Gateway::Body discard = [run](txn::Transaction* transaction) {
    return CloseFence(transaction, run->id(), /*discard=*/true);
  };
  CO_RETURN_IF_ERROR((co_await base->schema->gateway().Run(discard)).status());
  base->schema->removals().Wake();
  co_return absl::OkStatus();
}

}  // namespace sql::backup
