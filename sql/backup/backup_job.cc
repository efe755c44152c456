#include "sql/backup/backup_job.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/cluster_level.h"
#include "runtime/experiments.h"
#include "runtime/status_macros.h"
#include "sql/backup/catalog_history.h"
#include "sql/backup/chain.h"
#include "sql/backup/job_audit.h"
#include "sql/backup/selection.h"
#include "sql/backup/system_rows.h"
#include "sql/catalog/versioned_catalog.h"
#include "sql/frame/settings/exact_time.h"
#include "sql/history/holds.h"
#include "sql/types/error.h"
#include "truetime/truetime.h"

namespace sql::backup {

using runtime::Task;
using runtime::Timestamp;

namespace {

std::string HoldOfJob(const JobRun& run) { return absl::StrCat("backup job ", run.id()); }

class BackupJob {
 public:
  BackupJob(const JobBase* base, JobRun* run, pb::BackupRequest request, Archive archive)
      : base_(*base), run_(*run), request_(std::move(request)), archive_(std::move(archive)) {}

  static Task<absl::StatusOr<std::unique_ptr<BackupJob>>> Open(const JobBase* base, JobRun* run);
  Task<absl::StatusOr<std::string>> Run();
  Task<absl::Status> CleanUp() { return Discard(head_); }

 private:
  // Deletes the files, unless some run may have written the manifest.
  Task<absl::Status> Discard(pb::Manifest head);
  // Chooses the backup's times and its parent.
  Task<absl::Status> Begin(bool continues);
  Task<absl::Status> SaveHead(txn::Transaction* transaction);
  Task<absl::Status> Write();
  Task<absl::Status> Plan();
  void PlanSpan(ObjectId id, bool has_base);
  Task<absl::Status> ReadSpans();
  void AddResult(const pb::Read& read, const pb::StepResult& result);
  Task<absl::Status> Expire();
  Task<absl::Status> Record(txn::Transaction* transaction);

  const JobBase& base_;
  JobRun& run_;
  txn::Gateway& gateway_ = base_.schema->gateway();
  const pb::BackupRequest request_;
  Archive archive_;
  // The job's checkpoint: a manifest without spans. It gets `catalog` once all files are written.
  pb::Manifest head_;
  pb::Manifest manifest_;
  std::string remark_;
  std::string result_;
};

Task<absl::StatusOr<std::unique_ptr<BackupJob>>> BackupJob::Open(const JobBase* base, JobRun* run) {
  CO_ASSIGN_OR_RETURN(const auto request, ParseMessage<pb::BackupRequest>(run->spec().arguments));
  CO_ASSIGN_OR_RETURN(Archive archive,
                      Archive::Open(base->world, base->options->open_store, request.place()));
  auto job = std::make_unique<BackupJob>(base, run, request, std::move(archive));
  CO_ASSIGN_OR_RETURN(const std::string checkpoint, co_await run->ReadCheckpoint());
  CO_ASSIGN_OR_RETURN(job->head_, ParseMessage<pb::Manifest>(checkpoint));
  co_return job;
}

Task<absl::StatusOr<std::string>> BackupJob::Run() {
  if (head_.name().empty()) CO_RETURN_IF_ERROR(co_await Begin(request_.incremental()));
  absl::Status written = co_await Write();
  if (absl::IsOutOfRange(written) && head_.since() < head_.as_of()) {
    remark_ = "; it is a full one, because the changes since the last backup are no longer kept";
    // Begin() is fenced, so a stale run does not delete what a later one has finished.
    const pb::Manifest abandoned = head_;
    CO_RETURN_IF_ERROR(co_await Begin(/*continues=*/false));
    CO_RETURN_IF_ERROR(co_await Discard(abandoned));
    written = co_await Write();
  }
  CO_RETURN_IF_ERROR(written);
  CO_RETURN_IF_ERROR(co_await archive_.Delete(head_.name() + kUnfinishedFile));
  if (request_.keep() > 0) CO_RETURN_IF_ERROR(co_await Expire());
  CO_RETURN_IF_ERROR((co_await gateway_.Run(std::bind_front(&BackupJob::Record, this))).status());
  base_.last_backup->Set(static_cast<double>(head_.as_of()) / 1e9);
  co_return result_;
}

Task<absl::Status> BackupJob::Begin(bool continues) {
  const auto last = co_await ReadPredecessor(&archive_, base_.cluster, request_.scope());
  // A damaged backup must not stand in the way of a full one.
  const bool damaged = !last.ok() && (absl::IsDataLoss(last.status()) ||
                                      HasState(last.status(), sqlstate::kUndefinedFile));
  if (continues || !damaged) CO_RETURN_IF_ERROR(last.status());
  CO_ASSIGN_OR_RETURN(const CatalogLease now, co_await base_.schema->catalogs().ReadNewest());
  const pb::Manifest* const before = continues && last->has_value() ? &**last : nullptr;
  // An increment still saves the last changes of what has been dropped.
  if (before == nullptr || before->spans().empty())
    CO_RETURN_IF_ERROR(CheckScope(*now.catalog, request_.scope()));
  const int64_t as_of =
      std::max(now.through.nanoseconds(), before != nullptr ? before->as_of() + 1 : 0);
  const bool full = before == nullptr || (request_.full_every() > 0 &&
                                          as_of - before->chain_start() >= request_.full_every());
  head_.Clear();
  head_.set_name(NameOfBackup(Timestamp(as_of), full));
  head_.set_parent(full ? "" : before->name());
  head_.set_chain_start(full ? as_of : before->chain_start());
  head_.set_cluster(base_.cluster);
  head_.set_level(runtime::NumberOf(base_.world->level().get()));
  *head_.mutable_scope() = request_.scope();
  // A full backup also starts where the last chain ends, so that no time lies between them.
  head_.set_since(before != nullptr ? before->as_of() : as_of);
  head_.set_as_of(as_of);
  co_return (co_await gateway_.Run(std::bind_front(&BackupJob::SaveHead, this))).status();
}

Task<absl::Status> BackupJob::SaveHead(txn::Transaction* transaction) {
  CO_RETURN_IF_ERROR(co_await run_.PutCheckpoint(head_.SerializeAsString(), transaction));
  co_return PutHold({HoldOfJob(run_), "backup", Timestamp(head_.since())}, transaction);
}

Task<absl::Status> BackupJob::Write() {
  auto saved = co_await archive_.ReadManifest(head_.name() + kManifestFile);
  const auto missing = [&saved] {
    return !saved.ok() && HasState(saved.status(), sqlstate::kUndefinedFile);
  };
  if (missing()) saved = co_await archive_.ReadManifest(head_.name() + kUnfinishedFile);
  if (missing() || (saved.ok() && !saved->has_catalog())) {
    CO_RETURN_IF_ERROR(co_await Plan());
  } else {
    CO_ASSIGN_OR_RETURN(manifest_, std::move(saved));
    base_.world->experiments().Probe("backup.backup_resumed");
  }
  CO_RETURN_IF_ERROR(co_await ReadSpans());
  *head_.mutable_catalog() = manifest_.catalog();
  CO_RETURN_IF_ERROR(co_await run_.SaveCheckpoint(head_.SerializeAsString()));
  co_return co_await archive_.WriteManifest(head_.name() + kManifestFile, &manifest_);
}

Task<absl::Status> BackupJob::Plan() {
  pb::Manifest parent;
  if (!head_.parent().empty()) {
    CO_ASSIGN_OR_RETURN(parent, co_await archive_.ReadManifest(head_.parent() + kManifestFile));
  }
  CO_ASSIGN_OR_RETURN(CatalogHistory catalog,
                      co_await ReadCatalogHistory(&gateway_, base_.builtins, &head_));
  manifest_ = head_;
  manifest_.clear_catalog();
  CO_RETURN_IF_ERROR(co_await archive_.EnsureKey(base_.cluster + head_.name()));
  CO_RETURN_IF_ERROR(co_await archive_.WriteManifest(head_.name() + kUnfinishedFile, &manifest_));
  manifest_.mutable_catalog()->set_folder(head_.name());
  CO_RETURN_IF_ERROR(
      co_await archive_.WriteData(std::move(catalog.versions), manifest_.mutable_catalog()));
  // BK-CHAIN: a span that is new to the chain may have older rows, such as those of a restore.
  for (const ObjectId id : catalog.spans) PlanSpan(id, FindSpan(parent, id.value()) == nullptr);
  co_return co_await archive_.WriteManifest(head_.name() + kUnfinishedFile, &manifest_);
}

void BackupJob::PlanSpan(ObjectId id, bool has_base) {
  pb::Span& span = *manifest_.add_spans();
  span.set_id(id.value());
  span.set_has_base(has_base);
  const auto add = [&](pb::Read::Kind kind, int64_t at) {
    pb::Read read;
    read.set_kind(kind);
    read.set_span(id.value());
    read.set_at(at);
    read.set_after(head_.since());
    for (pb::Read& part : ReadsByShard(gateway_.map(), read))
      *manifest_.add_unread() = std::move(part);
  };
  if (has_base) add(pb::Read::ROWS, head_.since());
  if (head_.since() == head_.as_of()) return;
  add(pb::Read::VERSIONS, head_.as_of());
  add(pb::Read::CHECKSUM, head_.as_of());
}

Task<absl::Status> BackupJob::ReadSpans() {
  Dispatcher dispatcher(&base_, /*gently=*/!request_.hurry());
  JobProgress& progress = run_.progress();
  progress.phase = "reading ranges";
  progress.total = std::max<int64_t>(progress.total, manifest_.unread_size());
  runtime::MonotonicTime saved = runtime::Now();
  while (!manifest_.unread().empty()) {
    std::vector<pb::Step> steps(std::min<size_t>(dispatcher.round_size(), manifest_.unread_size()));
    for (pb::Step& step : steps) {
      *step.mutable_place() = archive_.place();
      step.set_folder(head_.name());
      step.set_allocated_read(manifest_.mutable_unread()->ReleaseLast());
    }
    base_.world->experiments().Probe("backup.wait.reads");
    CO_ASSIGN_OR_RETURN(const auto results, co_await dispatcher.Run(steps));
    for (size_t i = 0; i < steps.size(); ++i) AddResult(steps[i].read(), results[i]);
    progress.done = progress.total - manifest_.unread_size();
    if (runtime::Now() < saved + base_.options->save_every) continue;
    CO_RETURN_IF_ERROR(co_await archive_.WriteManifest(head_.name() + kUnfinishedFile, &manifest_));
    saved = runtime::Now();
  }
  co_return absl::OkStatus();
}

void BackupJob::AddResult(const pb::Read& read, const pb::StepResult& result) {
  auto& spans = *manifest_.mutable_spans();
  pb::Span& span = *std::partition_point(spans.begin(), spans.end(), [&read](const pb::Span& each) {
    return each.id() < read.span();
  });
  if (result.has_file()) *span.add_files() = result.file();
  if (read.at() == head_.as_of()) AddChecksum(result.read(), span.mutable_checksum());
  if (result.has_rest()) *manifest_.add_unread() = result.rest();
}

Task<absl::Status> BackupJob::Expire() {
  const Timestamp kept = Timestamp(head_.as_of()) - runtime::Duration(request_.keep());
  CO_ASSIGN_OR_RETURN(const std::string oldest, co_await ExpireBackups(&archive_, kept));
  if (oldest.empty()) co_return absl::OkStatus();
  co_return co_await ForgetSummaries(&gateway_, NameOfPlace(request_.place()), oldest);
}

Task<absl::Status> BackupJob::Record(txn::Transaction* transaction) {
  const Timestamp as_of(head_.as_of());
  pb::Summary summary = Summarize(manifest_, request_.place());
  summary.set_finished(base_.schema->catalogs().truetime().Now().latest.nanoseconds());
  result_ = absl::StrCat("wrote backup ", summary.name(), " of ", summary.scope(), " as of ",
                         ExactText(as_of), ": ", summary.rows(), " rows, ", summary.files(),
                         " files, ", summary.bytes(), " bytes", remark_);
  CO_RETURN_IF_ERROR(transaction->Put(SummaryKey(as_of), summary.SerializeAsString()));
  CO_RETURN_IF_ERROR(DeleteHold(HoldOfJob(run_), transaction));
  if (request_.incremental())
    CO_RETURN_IF_ERROR(PutHold({summary.place(), "backup", as_of}, transaction));
  CO_RETURN_IF_ERROR(AuditJob(base_, run_, result_, transaction));
  co_return co_await run_.Succeed(result_, transaction);
}

Task<absl::Status> BackupJob::Discard(pb::Manifest head) {
  if (head.name().empty() || head.has_catalog()) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(const std::vector<std::string> files, co_await archive_.List(head.name()));
  if (files.empty()) co_return absl::OkStatus();
  CO_RETURN_IF_ERROR(co_await archive_.EnsureKey(base_.cluster + head.name()));
  co_return co_await EmptyBackup(&archive_, head.name());
}

}  // namespace

Task<absl::StatusOr<std::optional<pb::Manifest>>> ReadPredecessor(Archive* archive,
                                                                  std::string cluster,
                                                                  pb::Scope scope) {
  CO_ASSIGN_OR_RETURN(std::optional<pb::Manifest> last, co_await ReadNewest(archive));
  if (!last || (last->cluster() == cluster && DescribeScope(last->scope()) == DescribeScope(scope)))
    co_return last;
  const std::string other = last->cluster() != cluster
                                ? "another cluster"
                                : "another scope (" + DescribeScope(last->scope()) + ")";
  co_return archive->Refuse(sqlstate::kInvalidParameter, last->name() + kManifestFile,
                            absl::StrCat("belongs to ", other, ": choose another place"));
}

Task<absl::StatusOr<std::string>> RunBackup(const JobBase* base, JobRun* run) {
  CO_ASSIGN_OR_RETURN(const auto job, co_await BackupJob::Open(base, run));
  co_return co_await job->Run();
}

Task<absl::Status> CleanUpBackup(const JobBase* base, JobRun* run) {
  CO_RETURN_IF_ERROR(co_await ReleaseHold(&base->schema->gateway(), HoldOfJob(*run)));
  CO_ASSIGN_OR_RETURN(const auto job, co_await BackupJob::Open(base, run));
  // The store may be why the job has failed. The files of an unfinished backup only take space.
  (co_await job->CleanUp()).IgnoreError();
  co_return absl::OkStatus();
}

}  // namespace sql::backup
