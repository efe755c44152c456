#include "sql/services/backup/backup_job.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/backoff.h"
#include "runtime/base/status_macros.h"
#include "runtime/metrics/log.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/experiments.h"
#include "sql/engine/catalog/leases/versioned_catalog.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/frame/settings/exact_time.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/history/holds.h"
#include "sql/engine/jobs/job_rows.h"
#include "sql/engine/jobs/passing_error.h"
#include "sql/engine/types/error.h"
#include "sql/services/backup/beginning.h"
#include "sql/services/backup/catalog_history.h"
#include "sql/services/backup/chain.h"
#include "sql/services/backup/expiry.h"
#include "sql/services/backup/inspection.h"
#include "sql/services/backup/job_audit.h"
#include "sql/services/backup/known_place.h"
#include "sql/services/backup/reach.h"
#include "sql/services/backup/recount.h"
#include "sql/services/backup/rereading.h"
#include "sql/services/backup/selection.h"
#include "sql/services/backup/span_reads.h"
#include "sql/services/backup/system_rows.h"
#include "truetime/truetime.h"

namespace sql::backup {

using runtime::Task;
using runtime::Timestamp;

namespace {

// How often each node may find that it does not see the place, before the job fails.
constexpr int64_t kLooksPerNodeMax = 6;
// The nodes look for jobs at least this often.
constexpr runtime::Duration kTurnOfNodes = std::chrono::seconds(3);
// A bucket may throttle single files, so only a job that has waited long gives one up.
constexpr int64_t kRunsBeforeDoubt = 10;
// The listings of some stores lag behind their files.
constexpr int kListingsMax = 5;
constexpr runtime::Duration kFirstListingPause = std::chrono::milliseconds(200);
// An increment reads small files of its chain ahead of their turn, up to this part of a full file.
constexpr size_t kSamplesPerFile = 8;

std::string HoldOfJob(const JobRun& run) { return absl::StrCat("backup job ", run.id()); }

Task<absl::Status> DeleteSummaries(const std::vector<pb::Summary>* summaries,
                                   txn::Transaction* transaction) {
  for (const pb::Summary& summary : *summaries)
    CO_RETURN_IF_ERROR(transaction->Delete(SummaryKey(summary)));
  co_return absl::OkStatus();
}

// Below level 3, the next backup would know a renamed object only by its old name.
absl::Status RefuseRenamed(const ScopeFollower& followed, const Catalog& catalog) {
  ScopeFollower by_names(followed.scope(), {});
  by_names.Advance(catalog);
  const std::set<std::string> unused = by_names.Names(catalog, /*existing=*/false);
  for (const std::string& name : followed.Names(catalog, /*existing=*/true)) {
    if (!unused.contains(name)) continue;
    return SqlError(sqlstate::kNotInPrerequisiteState,
                    absl::StrCat(MentionName(followed.scope(), name),
                                 " has another name now, and a backup needs level 3 to follow it: "
                                 "run isochron finalize, or give it its name back"));
  }
  return absl::OkStatus();
}

bool IsErrorOfPlace(const absl::Status& error) {
  return IsLastingFault(error) || IsMarkedAsPassing(error);
}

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
  // Fails if this node does not see the place. Another node then gets the job.
  Task<absl::Status> FindPlace();
  // Writes the backup. It begins again with a full one if the chain or the history fails it.
  Task<absl::Status> Take();
  // Chooses a new head, and saves it. The arguments are those of BackupOrder.
  Task<absl::Status> ChooseHead(bool must_be_full, int64_t since_min);
  // Calls ChooseHead(). A full backup then reads the touched files of the place, and chooses again
  // if one is damaged, because it must start where the whole backups end.
  Task<absl::Status> Begin(bool must_be_full, int64_t since_min);
  Task<absl::Status> SaveHead(txn::Transaction* transaction);
  Task<absl::Status> Write();
  Task<absl::Status> Plan();
  void PlanScope(const ScopeFollower& scope, const CatalogHistory& catalog);
  void PlanSpan(ObjectId id, bool has_base);
  Task<absl::Status> ReadSpans();
  void AddResult(const pb::Read& read, const pb::StepResult& result);
  // Fails unless the store lists the backup with all its files. It records their stamps.
  Task<absl::Status> CheckListed();
  // Returns `found`, the result of reading the parent's chain. A fault of a file breaks the chain.
  absl::Status JudgeChain(absl::Status found);
  Task<absl::Status> Expire(const pb::Manifest* newest);
  // Renews the mark and expires old backups. If the place refuses that, the job only warns.
  Task<absl::Status> TidyUp();
  Task<absl::Status> WarnOfCatalog();
  // Warns if the chain before this full backup differs from the tables, and gives that chain up.
  Task<absl::Status> Recount();
  Task<absl::Status> DescribeSchedule(txn::Transaction* transaction);
  Task<absl::Status> Record(txn::Transaction* transaction);
  void Warn(const std::string& warning);
  bool is_scheduled() const { return !run_.record().schedule.empty(); }
  bool in_directory() const { return request_.place().url().starts_with('/'); }

  const JobBase& base_;
  JobRun& run_;
  txn::Gateway& gateway_ = base_.schema->gateway();
  const pb::BackupRequest request_;
  Archive archive_;
  // The job's checkpoint: a manifest without spans. It gets `catalog` once all files are written.
  pb::Manifest head_;
  pb::Manifest manifest_;
  KnownPlace known_;
  std::vector<pb::Summary> lost_;
  std::optional<RereadFiles> reread_;
  bool chain_is_broken_ = false;
  bool expiry_failed_ = false;
  std::vector<std::string> warnings_;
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
  warnings_.assign(head_.warnings().begin(), head_.warnings().end());
  const PlaceSearch search{base_.world, &base_.database->core().jobs(), base_.options};
  CO_ASSIGN_OR_RETURN(known_, co_await RecognizePlace(search, &archive_));
  CO_RETURN_IF_ERROR(co_await FindPlace());
  if (in_directory() || run_.record().run > kRunsBeforeDoubt) archive_.DoubtUnreadableFiles();
  const absl::Status taken = co_await Take();
  // The schedule's old backups may be what fills the place.
  if (IsFaultOfFile(taken) && !head_.name().empty()) (co_await Expire(&head_)).IgnoreError();
  CO_RETURN_IF_ERROR(taken);
  CO_RETURN_IF_ERROR(co_await WarnOfCatalog());
  CO_RETURN_IF_ERROR(co_await Recount());
  CO_RETURN_IF_ERROR(co_await TidyUp());
  CO_RETURN_IF_ERROR((co_await gateway_.Run(std::bind_front(&BackupJob::Record, this))).status());
  base_.last_backup->Set(static_cast<double>(head_.as_of()) / 1e9);
  co_return result_;
}

void BackupJob::Warn(const std::string& warning) {
  if (std::ranges::count(warnings_, warning) > 0) return;
  warnings_.push_back(warning);
  base_.world->log().Write(
      runtime::Severity::kWarning, "backup.warning",
      {{"job", absl::StrCat(run_.id())}, {"place", known_.name}, {"why", warning}});
}

Task<absl::Status> BackupJob::FindPlace() {
  CO_ASSIGN_OR_RETURN(bool sees, co_await SeesPlace(&archive_, &known_));
  const bool was_used = !head_.parent().empty() || run_.progress().total > 0;
  if (!known_.schedule && in_directory() && was_used) {
    CO_ASSIGN_OR_RETURN(const std::vector<BackupName> names, co_await ListBackups(&archive_));
    sees = !names.empty();
  }
  if (sees) co_return absl::OkStatus();
  base_.world->experiments().Probe("backup.place_not_seen");
  const absl::Status unseen = SqlError(
      sqlstate::kUndefinedFile,
      absl::StrCat("node ", base_.world->node().value(), " does not see the backups in \"",
                   known_.name, "\": mount the directory there",
                   known_.schedule ? ", or create the schedule again if they are lost" : ""));
  // One survey may be wrong, so even a lone node looks twice.
  const Survey survey = co_await base_.survey();
  const bool alone = survey.nodes == std::vector{base_.world->node()} && run_.record().run > 1;
  const int64_t nodes = std::max<int64_t>(std::ssize(survey.nodes), 3);
  if (alone || run_.record().run > kLooksPerNodeMax * nodes) co_return unseen;
  // Without a random pause, this node could be the first to look for jobs every time.
  CO_RETURN_IF_ERROR(co_await runtime::SleepFor(
      base_.world->random().Uniform(runtime::Duration(0), kTurnOfNodes)));
  co_return MarkAsPassing(unseen);
}

Task<absl::Status> BackupJob::Take() {
  if (head_.name().empty()) CO_RETURN_IF_ERROR(co_await Begin(/*must_be_full=*/false, 0));
  for (;;) {
    const absl::Status written = co_await Write();
    const bool lacks_history = absl::IsOutOfRange(written) && head_.since() < head_.as_of();
    if (!std::exchange(chain_is_broken_, false) && !lacks_history) co_return written;
    const pb::Manifest abandoned = head_;
    if (!lacks_history) {
      base_.world->experiments().Probe("backup.chain_broken");
      Warn(absl::StrCat(kBrokenChain, written.message()));
    } else if (!head_.parent().empty()) {
      Warn("it is a full one, because the changes since the last backup are no longer kept");
    } else {
      Warn("the changes right after " + ExactText(Timestamp(head_.since())) +
           " are no longer kept, so it starts later");
    }
    // Begin() is fenced, so a stale run does not delete what a later one has finished.
    CO_RETURN_IF_ERROR(
        co_await Begin(/*must_be_full=*/true, lacks_history ? head_.since() + 1 : 0));
    const absl::Status discarded = co_await Discard(abandoned);
    if (!IsErrorOfPlace(discarded)) CO_RETURN_IF_ERROR(discarded);
  }
}

Task<absl::Status> BackupJob::Begin(bool must_be_full, int64_t since_min) {
  CO_RETURN_IF_ERROR(co_await ChooseHead(must_be_full, since_min));
  if (reread_ || !head_.parent().empty() || known_.backups.empty()) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(reread_, co_await RereadPlace(&archive_));
  if (!reread_->found_damage) co_return absl::OkStatus();
  co_return co_await ChooseHead(/*must_be_full=*/true, since_min);
}

Task<absl::Status> BackupJob::ChooseHead(bool must_be_full, int64_t since_min) {
  const BackupOrder order{&request_, &known_, is_scheduled(), must_be_full, since_min};
  CO_ASSIGN_OR_RETURN(Beginning beginning, co_await ChooseBeginning(&base_, &archive_, order));
  for (const std::string& warning : beginning.warnings) Warn(warning);
  head_ = std::move(beginning.head);
  lost_ = std::move(beginning.lost);
  if (FollowsObjects(head_)) head_.mutable_warnings()->Add(warnings_.begin(), warnings_.end());
  co_return (co_await gateway_.Run(std::bind_front(&BackupJob::SaveHead, this))).status();
}

Task<absl::Status> BackupJob::SaveHead(txn::Transaction* transaction) {
  CO_RETURN_IF_ERROR(co_await run_.PutCheckpoint(head_.SerializeAsString(), transaction));
  CO_RETURN_IF_ERROR(co_await DeleteSummaries(&lost_, transaction));
  co_return PutHold({HoldOfJob(run_), "backup", Timestamp(head_.since())}, transaction);
}

Task<absl::Status> BackupJob::Write() {
  auto saved = co_await archive_.ReadManifest(head_.name() + kManifestFile);
  const auto missing = [&saved] { return IsFaultOfFile(saved.status()); };
  if (missing()) saved = co_await archive_.ReadManifest(head_.name() + kUnfinishedFile);
  if (missing() || (saved.ok() && !saved->has_catalog())) {
    CO_RETURN_IF_ERROR(co_await Plan());
  } else {
    CO_ASSIGN_OR_RETURN(manifest_, std::move(saved));
    base_.world->experiments().Probe("backup.backup_resumed");
  }
  CO_RETURN_IF_ERROR(co_await ReadSpans());
  CO_RETURN_IF_ERROR(co_await CheckListed());
  const uint64_t sample_bytes = base_.options->file_bytes / kSamplesPerFile;
  if (!head_.parent().empty())
    CO_RETURN_IF_ERROR(JudgeChain(co_await RereadChain(&archive_, sample_bytes, &manifest_)));
  *head_.mutable_catalog() = manifest_.catalog();
  CO_RETURN_IF_ERROR(co_await run_.SaveCheckpoint(head_.SerializeAsString()));
  CO_RETURN_IF_ERROR(co_await archive_.WriteManifest(head_.name() + kManifestFile, &manifest_));
  co_return (co_await archive_.ReadManifest(head_.name() + kManifestFile)).status();
}

// A restore finds a backup only through the listings.
Task<absl::Status> BackupJob::CheckListed() {
  runtime::Backoff backoff(kFirstListingPause, runtime::Duration::max());
  for (int tries = 1;; ++tries) {
    CO_ASSIGN_OR_RETURN(const std::vector<BackupName> names, co_await ListBackups(&archive_));
    absl::StatusOr<std::vector<FoundFile>> listed =
        archive_.Refuse(sqlstate::kUndefinedFile, head_.name() + kUnfinishedFile,
                        "was written, but the store does not list its folder");
    if (std::ranges::count(names, head_.name(), &BackupName::text) > 0)
      listed = co_await LookUpFiles(&archive_, &manifest_);
    // An earlier run's stamps stay, because the files may have been touched since.
    if (listed.ok() && FollowsObjects(head_) && manifest_.stamps().empty()) {
      for (const FoundFile& found : *listed) manifest_.add_stamps(found.stamp);
      if (reread_) manifest_.mutable_stamps()->Add(reread_->intact.begin(), reread_->intact.end());
    }
    if (!HasState(listed.status(), sqlstate::kUndefinedFile) || tries == kListingsMax)
      co_return listed.status();
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(backoff.Next()));
  }
}

absl::Status BackupJob::JudgeChain(absl::Status found) {
  chain_is_broken_ = IsFaultOfFile(found);
  return found;
}

Task<absl::Status> BackupJob::Plan() {
  pb::Manifest parent;
  if (!head_.parent().empty()) {
    auto read = co_await archive_.ReadManifest(head_.parent() + kManifestFile);
    CO_RETURN_IF_ERROR(JudgeChain(read.status()));
    parent = *std::move(read);
  }
  ScopeFollower scope(head_);
  CO_ASSIGN_OR_RETURN(CatalogHistory catalog,
                      co_await ReadCatalogHistory(&gateway_, base_.builtins, &head_, &scope));
  if (!FollowsObjects(head_)) CO_RETURN_IF_ERROR(RefuseRenamed(scope, *catalog.last));
  manifest_ = head_;
  manifest_.clear_catalog();
  if (!head_.reaches().empty()) PlanScope(scope, catalog);
  CO_RETURN_IF_ERROR(co_await archive_.EnsureKey(base_.cluster + head_.name()));
  CO_RETURN_IF_ERROR(co_await archive_.WriteManifest(head_.name() + kUnfinishedFile, &manifest_));
  manifest_.mutable_catalog()->set_folder(head_.name());
  CO_RETURN_IF_ERROR(
      co_await archive_.WriteData(std::move(catalog.versions), manifest_.mutable_catalog()));
  // BK-CHAIN: a span that is new to the chain may have older rows, such as those of a restore.
  for (const ObjectId id : catalog.spans) PlanSpan(id, FindSpan(parent, id.value()) == nullptr);
  CO_RETURN_IF_ERROR(co_await PlanReads(&gateway_, &parent, &manifest_));
  co_return co_await archive_.WriteManifest(head_.name() + kUnfinishedFile, &manifest_);
}

void BackupJob::PlanScope(const ScopeFollower& scope, const CatalogHistory& catalog) {
  manifest_.mutable_reaches()->Assign(catalog.reaches.begin(), catalog.reaches.end());
  scope.SavePartitions(&manifest_);
  manifest_.set_contents(DescribeParts(scope.Parts(*catalog.last)));
  manifest_.clear_last_copies();
  for (const std::string& name : scope.Names(*catalog.last, /*existing=*/false)) {
    pb::LastCopy& copy = *manifest_.add_last_copies();
    copy.set_name(name);
    const auto earlier = std::ranges::find(head_.last_copies(), name, &pb::LastCopy::name);
    if (catalog.names_seen.contains(name)) {
      copy.set_first(NameOfBackup(Timestamp(head_.chain_start()), /*full=*/true));
      copy.set_last(head_.name());
    } else if (earlier != head_.last_copies().end()) {
      copy = *earlier;
    }
  }
}

void BackupJob::PlanSpan(ObjectId id, bool has_base) {
  pb::Span& span = *manifest_.add_spans();
  span.set_id(id.value());
  span.set_has_base(has_base);
  if (FollowsObjects(head_) && head_.parent().empty() && head_.since() < head_.as_of())
    *span.mutable_base_checksum() = pb::Checksum();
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
  if (read.at() == head_.since() && span.has_base_checksum())
    AddChecksum(result.read(), span.mutable_base_checksum());
  if (result.has_rest()) *manifest_.add_unread() = result.rest();
}

Task<absl::Status> BackupJob::Expire(const pb::Manifest* newest) {
  if (request_.keep() == 0) co_return absl::OkStatus();
  if (!FollowsObjects(head_)) {
    // Below level 3, nothing records which backup has the last copy of a missing object.
    CO_ASSIGN_OR_RETURN(const CatalogLease now, co_await base_.schema->catalogs().Newest());
    if (!CheckScope(*now.catalog, head_.scope()).ok()) co_return absl::OkStatus();
  }
  const Timestamp kept = Timestamp(head_.as_of()) - runtime::Duration(request_.keep());
  CO_ASSIGN_OR_RETURN(const Expired expired, co_await FindExpired(&archive_, kept, newest));
  if (expired.names.empty()) co_return expired.obstacle;
  base_.world->experiments().Probe("backup.expired");
  // The rows go first, so that isochron.backups never lists a deleted backup.
  const std::set<std::string> names(expired.names.begin(), expired.names.end());
  std::vector<pb::Summary> rows = known_.backups;
  std::erase_if(rows, [&names](const pb::Summary& row) { return !names.contains(row.name()); });
  const txn::Gateway::Body forget = std::bind_front(DeleteSummaries, &rows);
  CO_RETURN_IF_ERROR((co_await gateway_.Run(forget)).status());
  CO_RETURN_IF_ERROR(co_await archive_.EnsureKey(base_.cluster + head_.name()));
  absl::Status failure = expired.obstacle;
  for (const std::string& name : expired.names) {
    absl::Status deleted = co_await EmptyBackup(&archive_, name);
    if (deleted.ok()) deleted = co_await archive_.Delete(name + kUnfinishedFile);
    // One file that cannot be deleted must not keep all older ones.
    if (!IsFaultOfFile(deleted)) CO_RETURN_IF_ERROR(deleted);
    failure.Update(deleted);
  }
  co_return failure;
}

Task<absl::Status> BackupJob::TidyUp() {
  // UNFINISHED means nothing beside a manifest, so a key that may not delete can leave it there.
  const absl::Status unmarked = co_await archive_.Delete(head_.name() + kUnfinishedFile);
  if (!IsErrorOfPlace(unmarked)) CO_RETURN_IF_ERROR(unmarked);
  if (known_.schedule && in_directory()) {
    // A rule that deletes old files then spares the mark.
    const absl::Status marked = co_await MarkPlace(&archive_, known_.schedule->marked());
    if (!marked.ok()) Warn(absl::StrCat("the place has no fresh mark: ", marked.message()));
  }
  const absl::Status expired = co_await Expire(&manifest_);
  if (!IsErrorOfPlace(expired)) co_return expired;
  expiry_failed_ = true;
  base_.failed_expiries->Add();
  Warn(absl::StrCat("old backups have not expired: ", expired.message()));
  co_return absl::OkStatus();
}

Task<absl::Status> BackupJob::WarnOfCatalog() {
  for (const pb::LastCopy& copy : manifest_.last_copies()) {
    Warn(absl::StrCat(MentionName(head_.scope(), copy.name()), " no longer exists",
                      copy.last().empty() ? "" : ", so the backups up to ", copy.last(),
                      copy.last().empty() ? "" : " keep its last copy"));
  }
  CO_ASSIGN_OR_RETURN(const CatalogLease now, co_await base_.schema->catalogs().Newest());
  const absl::Status found = CheckScope(*now.catalog, head_.scope());
  if (!FollowsObjects(head_) && !found.ok())
    Warn(absl::StrCat(found.message(), ", so later backups lack it and none expires"));
  if (is_scheduled() && !Rights(*now.catalog, run_.spec().user).is_superuser()) {
    Warn(absl::StrCat("role \"", run_.spec().user,
                      "\" made this schedule and is no longer a superuser, but chose its place"));
  }
  co_return absl::OkStatus();
}

Task<absl::Status> BackupJob::Recount() {
  CO_ASSIGN_OR_RETURN(const auto doubted, co_await RecountChain(&archive_, &manifest_));
  if (doubted.empty()) co_return absl::OkStatus();
  Warn(absl::StrCat("backup ", doubted.front(), " differs from the tables at its time, so the ",
                    "increments from ", doubted.back(), " on may lack changes"));
  for (const pb::Summary& backup : known_.backups) {
    if (std::ranges::count(doubted, backup.name()) > 0) lost_.push_back(backup);
  }
  co_return absl::OkStatus();
}

// Gives the job's schedule the present names of its objects, unless it has been replaced.
Task<absl::Status> BackupJob::DescribeSchedule(txn::Transaction* transaction) {
  if (!is_scheduled() || manifest_.contents().empty()) co_return absl::OkStatus();
  const std::string name = run_.record().schedule;
  const std::string description = absl::StrCat(manifest_.contents(), " to ", name);
  if (description == run_.spec().description) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(const txn::Values found,
                      co_await transaction->Get({JobScheduleKey(name)}, txn::LockMode::kExclusive));
  const std::optional<std::string>& stored = found.front();
  if (!stored) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(JobSchedule schedule, DecodeJobSchedule(*stored));
  if (schedule.spec.arguments != run_.spec().arguments) co_return absl::OkStatus();
  schedule.spec.description = description;
  co_return PutJobSchedule(schedule, transaction);
}

Task<absl::Status> BackupJob::Record(txn::Transaction* transaction) {
  CO_RETURN_IF_ERROR(co_await DescribeSchedule(transaction));
  const Timestamp as_of(head_.as_of());
  pb::Summary summary = Summarize(manifest_, request_.place());
  summary.set_place(known_.name);
  summary.set_finished(base_.schema->catalogs().truetime().Now().latest.nanoseconds());
  if (FollowsObjects(head_)) {
    summary.set_endpoint(known_.endpoint);
    summary.set_warning(absl::StrJoin(warnings_, "; "));
    summary.set_expiry_failed(expiry_failed_);
  }
  if (!manifest_.reaches().empty()) {
    *summary.mutable_names() = manifest_.scope();
    *summary.mutable_reach() = *manifest_.reaches().rbegin();
  }
  result_ = absl::StrCat("wrote backup ", summary.name(), " of ", summary.scope(), " as of ",
                         ExactText(as_of), ": ", summary.rows(), " rows, ", summary.files(),
                         " files, ", summary.bytes(), " bytes");
  for (const std::string& warning : warnings_) absl::StrAppend(&result_, kWarningInResult, warning);
  CO_RETURN_IF_ERROR(transaction->Put(SummaryKey(summary), summary.SerializeAsString()));
  CO_RETURN_IF_ERROR(co_await DeleteSummaries(&lost_, transaction));
  CO_RETURN_IF_ERROR(DeleteHold(HoldOfJob(run_), transaction));
  if (request_.incremental() || known_.held)
    CO_RETURN_IF_ERROR(PutHold({known_.name, "backup", as_of}, transaction));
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
