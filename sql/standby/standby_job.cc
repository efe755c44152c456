#include "sql/standby/standby_job.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/backoff.h"
#include "runtime/deadline.h"
#include "runtime/experiments.h"
#include "runtime/log.h"
#include "runtime/sleep.h"
#include "runtime/status_macros.h"
#include "runtime/task_scope.h"
#include "sql/changes/lsn.h"
#include "sql/migration/commits.h"
#include "sql/standby/first_copy.h"
#include "sql/standby/key_writer.h"
#include "sql/standby/source.h"
#include "sql/standby/standby_rows.h"
#include "sql/subscriptions/stream_reader.h"
#include "sql/types/error.h"

namespace sql::standby {

using runtime::Duration;
using runtime::Task;
using runtime::Timestamp;
using subscriptions::StreamReader;

namespace {

// Windows share a commit if they come within this wait, and up to this size.
constexpr Duration kNextWindowWait = std::chrono::milliseconds(1);
constexpr size_t kReceivedBytesMax = 2 << 20;
constexpr size_t kReceivedBatchesMax = 1000;
// Without changes, the position is stored this often.
constexpr Duration kIdlePositionEvery = std::chrono::milliseconds(500);

constexpr Duration kReconnectPauseMin = std::chrono::milliseconds(100);
constexpr Duration kReconnectPauseMax = std::chrono::seconds(3);
// The pause after an error that needs the operator.
constexpr Duration kLastingErrorPause = std::chrono::seconds(10);
// The views show an error that may pass only when it has lasted this long.
constexpr Duration kPassingErrorQuiet = std::chrono::seconds(5);

// Applies the stream of one connection.
class WindowFollower {
 public:
  WindowFollower(LoopShared* database, JobRun* run, subscriptions::Publisher* source,
                 changes::Lsn position)
      : database_(*database), run_(*run), reader_(source, position), position_(position) {}

  // Returns only with an error.
  Task<absl::Status> Run() {
    runtime::TaskScope beside(runtime::Executor::Current());
    beside.Spawn(reader_.KeepConfirming());
    absl::Status status;
    while (status.ok()) status = co_await FollowOneStep();
    co_await beside.Close();
    co_return status;
  }
  changes::Lsn position() const { return position_; }

 private:
  Task<absl::Status> FollowOneStep();
  Task<absl::Status> Hear();
  Task<absl::Status> Apply(TransactionCatalog* catalog, txn::Transaction* transaction);
  Task<absl::Status> MovePosition(txn::Transaction* transaction);

  LoopShared& database_;
  JobRun& run_;
  StreamReader reader_;
  changes::Lsn position_;  // As committed.
  runtime::MonotonicTime stored_ = runtime::Now() - kIdlePositionEvery;

  // What has come since the last commit.
  std::vector<Batch> batches_;
  size_t bytes_ = 0;
  bool in_window_ = false;
  changes::Lsn reached_ = position_;  // The end of the last whole window.
  Timestamp sent_ = Timestamp(0);
  std::optional<Timestamp> last_commit_;
  bool repeatable_ = true;  // No batch has left `batches_`.
};

Task<absl::Status> WindowFollower::Hear() {
  CO_ASSIGN_OR_RETURN(const StreamReader::Message message, co_await reader_.Next());
  sent_ = message.sent;
  if (!message.data) {
    if (!in_window_) reached_ = std::max(reached_, message.lsn);
    co_return absl::OkStatus();
  }
  CO_ASSIGN_OR_RETURN(Batch batch, ParseBatch(*message.data));
  in_window_ = !batch.ends_window();
  if (batch.ends_window()) reached_ = message.lsn;
  if (batch.writes().empty()) co_return absl::OkStatus();
  last_commit_ = std::max(last_commit_, std::optional(Timestamp(batch.last_commit())));
  bytes_ += message.data->size();
  batches_.push_back(std::move(batch));
  co_return absl::OkStatus();
}

Task<absl::Status> WindowFollower::FollowOneStep() {
  do {
    CO_RETURN_IF_ERROR(co_await Hear());
  } while (batches_.empty() && runtime::Now() < stored_ + kIdlePositionEvery);
  while (bytes_ < kReceivedBytesMax && batches_.size() < kReceivedBatchesMax) {
    const bool waits = in_window_;
    const absl::Status heard =
        co_await (waits ? Hear() : runtime::WithTimeout(kNextWindowWait, Hear()));
    if (!waits && absl::IsDeadlineExceeded(heard)) break;
    CO_RETURN_IF_ERROR(heard);
  }
  CO_RETURN_IF_ERROR(co_await RunChangeExactlyOnce(&database_.gateway(), &database_.catalogs(),
                                                   std::bind_front(&WindowFollower::Apply, this)));
  position_ = reached_;
  reader_.Confirm(position_);
  stored_ = runtime::Now();
  batches_.clear();
  bytes_ = 0;
  last_commit_.reset();
  repeatable_ = true;
  co_return absl::OkStatus();
}

Task<absl::Status> WindowFollower::Apply(TransactionCatalog* catalog,
                                         txn::Transaction* transaction) {
  if (!repeatable_) co_return absl::UnavailableError("a large window must be received again");
  KeyWriter writer(&database_);
  for (;;) {
    for (const Batch& batch : batches_)
      CO_RETURN_IF_ERROR(co_await writer.Write(&batch, transaction));
    if (!in_window_) break;
    repeatable_ = false;
    batches_.clear();
    CO_RETURN_IF_ERROR(co_await Hear());
    CO_RETURN_IF_ERROR(co_await runtime::Yield());
  }
  CO_RETURN_IF_ERROR(co_await MovePosition(transaction));
  if (!writer.has_definitions()) co_return absl::OkStatus();
  database_.world().experiments().Probe("standby.schema_changed");
  CO_RETURN_IF_ERROR(co_await catalog->Refresh());
  writer.ChangeCatalog(catalog);
  co_return (co_await catalog->PrepareCommit(transaction)).status();
}

// The position is the fence: another run or the promotion changes it under the same lock.
Task<absl::Status> WindowFollower::MovePosition(txn::Transaction* transaction) {
  CO_ASSIGN_OR_RETURN(subscriptions::Progress progress,
                      co_await subscriptions::LockProgress(kStandbyId, transaction));
  if (progress.position != position_ || progress.job != run_.id())
    co_return absl::UnavailableError("the position has moved meanwhile");
  progress.position = reached_;
  progress.error.clear();
  progress.sent = sent_;
  progress.heard = database_.Now();
  CO_RETURN_IF_ERROR(subscriptions::PutProgress(kStandbyId, progress, transaction));
  if (!last_commit_) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(StandbyRecord record, co_await LockUnpromoted(transaction));
  record.last_commit = last_commit_;
  co_return PutStandby(record, transaction);
}

class StandbyRun {
 public:
  StandbyRun(LoopShared* database, JobRun* run) : database_(*database), run_(*run) {}

  Task<absl::StatusOr<std::string>> Run();

 private:
  // Returns OK if the standby no longer needs this job.
  Task<absl::Status> Try(size_t host);
  Task<absl::Status> Follow(subscriptions::PublisherAddress address, const StandbyState* state);
  Task<absl::Status> StoreError(std::string text, txn::Transaction* transaction);

  LoopShared& database_;
  JobRun& run_;
  bool has_advanced_ = false;  // In the last try.
};

Task<absl::StatusOr<std::string>> StandbyRun::Run() {
  runtime::Backoff backoff(kReconnectPauseMin, kReconnectPauseMax);
  runtime::MonotonicTime failing_since = runtime::Now();
  // Each try begins at the next host, because the last one may answer without being of use.
  for (size_t host = 0;; ++host) {
    const absl::Status error = co_await Try(host);
    if (error.ok()) co_return "";
    CO_RETURN_IF_ERROR(co_await runtime::Yield());
    if (std::exchange(has_advanced_, false)) {
      backoff.Reset();
      failing_since = runtime::Now();
    }
    const bool passing = subscriptions::IsPassing(error);
    if (!passing || runtime::Now() > failing_since + kPassingErrorQuiet) {
      const ErrorReport report = ReportOf(error);
      const std::string text =
          absl::StrCat(report.message, report.detail.empty() ? "" : ": ", report.detail);
      const txn::Gateway::Body store = std::bind_front(&StandbyRun::StoreError, this, text);
      (co_await database_.gateway().Run(store)).status().IgnoreError();
    }
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(passing ? backoff.Next() : kLastingErrorPause));
  }
}

Task<absl::Status> StandbyRun::Try(size_t host) {
  for (;;) {
    CO_ASSIGN_OR_RETURN(const std::optional<StandbyState> state,
                        co_await ReadStandby(&database_.gateway()));
    if (!state || state->progress.job != run_.id()) co_return absl::OkStatus();
    CO_ASSIGN_OR_RETURN(subscriptions::PublisherAddress address,
                        AddressOfSource(&database_, state->record.connection));
    address.first_host = host;
    if (state->as_of()) co_return co_await Follow(std::move(address), &*state);
    CO_RETURN_IF_ERROR(co_await CompleteFirstCopy(&database_, &run_, std::move(address)));
    has_advanced_ = true;
  }
}

Task<absl::Status> StandbyRun::Follow(subscriptions::PublisherAddress address,
                                      const StandbyState* state) {
  run_.progress() = {"following"};
  const changes::Lsn position = state->progress.position;
  CO_ASSIGN_OR_RETURN(const Source source, co_await ConnectToSource(std::move(address)));
  CO_RETURN_IF_ERROR(CheckSameSource(source, state->record.source));
  CO_RETURN_IF_ERROR(co_await source.connection->BeginCopy(absl::StrCat(
      "START_REPLICATION SLOT ", state->record.slot, " LOGICAL ", changes::LsnText(position))));
  WindowFollower follower(&database_, &run_, source.connection.get(), position);
  const absl::Status error = co_await follower.Run();
  has_advanced_ |= follower.position() != position;
  database_.world().experiments().Probe("standby.stream_broken");
  co_return error;
}

Task<absl::Status> StandbyRun::StoreError(std::string text, txn::Transaction* transaction) {
  CO_ASSIGN_OR_RETURN(subscriptions::Progress progress,
                      co_await subscriptions::LockProgress(kStandbyId, transaction));
  if (progress.job != run_.id() || progress.error == text) co_return absl::OkStatus();
  CO_RETURN_IF_ERROR(co_await run_.Fence(transaction));
  database_.world().log().Write(runtime::Severity::kWarning, "sql.standby_failing",
                                {{"error", text}});
  progress.error = std::move(text);
  co_return subscriptions::PutProgress(kStandbyId, progress, transaction);
}

Task<absl::StatusOr<std::string>> RunStandbyJob(LoopShared* database, JobRun* run) {
  StandbyRun standby(database, run);
  co_return co_await standby.Run();
}

}  // namespace

void RegisterStandbyJob(LoopShared* database) {
  database->job_runner()->Register(kStandbyJob, {.run = std::bind_front(RunStandbyJob, database)});
}

}  // namespace sql::standby
