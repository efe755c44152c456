#include "sql/services/subscriptions/apply/subscription_job.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "runtime/base/backoff.h"
#include "runtime/base/status_macros.h"
#include "runtime/metrics/log.h"
#include "runtime/metrics/metrics.h"
#include "runtime/tasks/sleep.h"
#include "runtime/tasks/task_scope.h"
#include "sql/engine/catalog/objects/standby_id.h"
#include "sql/engine/catalog/rights/privileges.h"
#include "sql/engine/frame/results/first_value.h"
#include "sql/engine/print/names.h"
#include "sql/engine/types/numbers/unsigned_value.h"
#include "sql/services/subscriptions/apply/follower.h"
#include "sql/services/subscriptions/apply/subscription_metrics.h"
#include "sql/services/subscriptions/apply/table_applier.h"
#include "sql/services/subscriptions/stream_reader.h"

namespace sql::subscriptions {

using runtime::Task;

namespace {

constexpr runtime::Duration kRetryPauseMin = std::chrono::milliseconds(100);
constexpr runtime::Duration kRetryPauseMax = std::chrono::seconds(3);
// The views show an error that may pass only when it has lasted this long.
constexpr runtime::Duration kQuietFor = std::chrono::seconds(5);
constexpr runtime::Duration kShowLagEvery = std::chrono::seconds(1);

std::string DescribeTrouble(const absl::Status& error, const std::string& name, Lsn conflict) {
  const ErrorReport report = ReportOf(error);
  std::string text = report.message;
  if (!report.context.empty())
    absl::StrAppend(&text, " (", absl::StrReplaceAll(report.context, {{"\n", "; "}}), ")");
  text += ".";
  for (const std::string* const more : {&report.detail, &report.hint}) {
    if (!more->empty()) absl::StrAppend(&text, " ", *more);
  }
  if (conflict == 0) return text;
  return absl::StrCat("the transaction at ", LsnText(conflict), " cannot be applied: ", text,
                      " Mend the table, or leave the transaction out with ALTER SUBSCRIPTION ",
                      QuoteIdentifier(name), " SKIP (lsn = '", LsnText(conflict), "').");
}

class SubscriptionRun {
 public:
  SubscriptionRun(Database* database, JobRun* run, FollowerKind kind)
      : database_(*database), run_(*run), kind_(std::move(kind)) {}

  // Returns OK if the subscription is gone, and otherwise only when the run must stop.
  Task<absl::Status> Run() {
    runtime::TaskScope beside(runtime::Executor::Current());
    beside.Spawn(KeepShowingLag());
    const absl::Status status = co_await TryForever();
    co_await beside.Close();
    if (lag_ != nullptr) lag_->Set(0);
    co_return status;
  }

 private:
  Task<absl::Status> TryForever() {
    runtime::Backoff backoff(kRetryPauseMin, kRetryPauseMax);
    runtime::MonotonicTime failing_since = runtime::Now();
    // Each try begins at the next host, because the last one may answer without being of use.
    for (size_t host = 0;; ++host) {
      const runtime::MonotonicTime began = runtime::Now();
      const absl::Status error = co_await Try(host);
      if (error.ok()) co_return error;
      CO_RETURN_IF_ERROR(co_await runtime::Yield());
      if (host == 0 || (has_advanced_ && runtime::Now() > began + kRetryPauseMax)) {
        backoff.Reset();
        failing_since = runtime::Now();
      }
      if (following_ && (!IsPassing(error) || runtime::Now() > failing_since + kQuietFor))
        std::ignore = co_await Tell(error);
      CO_RETURN_IF_ERROR(co_await runtime::SleepFor(backoff.Next()));
    }
  }

  Task<absl::Status> Try(size_t host) {
    has_advanced_ = false;
    conflict_ = 0;
    CO_ASSIGN_OR_RETURN(const std::shared_ptr<const Catalog> catalog,
                        co_await database_.NewestCatalog());
    const std::optional<Subscription> subscription = kind_.find(*catalog);
    if (!subscription) co_return absl::OkStatus();
    CO_RETURN_IF_ERROR(co_await LoadProgress());
    CO_RETURN_IF_ERROR(Adopt(*catalog, *subscription, host));
    const std::unique_ptr<Applier> applier = kind_.make_applier(&*following_);
    CO_RETURN_IF_ERROR(co_await applier->Prepare());
    CO_RETURN_IF_ERROR(co_await LoadProgress());
    run_.progress().phase = "following";
    const runtime::Timestamp heard = progress_.heard;
    const absl::Status error = co_await Follow(&*following_, applier.get(), &progress_, &conflict_);
    has_advanced_ = progress_.heard != heard;
    co_return error;
  }

  absl::Status Adopt(const Catalog& catalog, const Subscription& subscription, size_t host) {
    runtime::World& world = database_.core().world();
    std::string owner = OwnerNameOf(catalog, subscription);
    if (owner.empty()) owner = SessionOptions().user;
    ASSIGN_OR_RETURN(PublisherAddress address,
                     AddressOf(&world, database_.options().dial, subscription.connection, owner,
                               subscription.name));
    address.first_host = host;
    following_ = Following{&database_, &run_, subscription, std::move(owner), std::move(address)};
    if (lag_ != nullptr) lag_->Set(0);
    const SubscriptionMetrics metrics = MetricsOfSubscription(&world.metrics(), subscription.name);
    lag_ = metrics.lag;
    errors_ = metrics.errors;
    ShowLag();
    return absl::OkStatus();
  }

  Task<absl::Status> LoadProgress() {
    const std::unique_ptr<txn::ReadOnly> snapshot = database_.core().gateway().BeginReadOnly({});
    CO_ASSIGN_OR_RETURN(progress_, co_await ReadProgress(kind_.id, snapshot.get()));
    co_return absl::OkStatus();
  }

  void ShowLag() {
    if (lag_ == nullptr || progress_.current_as_of == runtime::Timestamp(0)) return;
    const std::chrono::duration<double> lag = database_.core().Now() - progress_.current_as_of;
    lag_->Set(std::max(lag.count(), 0.0));
  }

  Task<void> KeepShowingLag() {
    while ((co_await runtime::SleepFor(kShowLagEvery)).ok()) ShowLag();
  }

  Task<absl::Status> TryStoreError(std::string text, bool may_pass, txn::Transaction* transaction) {
    CO_ASSIGN_OR_RETURN(Progress progress, co_await LockProgress(kind_.id, transaction));
    CO_RETURN_IF_ERROR(co_await run_.Fence(transaction));
    progress.error = std::move(text);
    progress.error_may_pass = may_pass;
    progress.process_id = 0;
    if (conflict_ != 0) progress.conflict = conflict_;
    co_return PutProgress(kind_.id, progress, transaction);
  }

  // Reports an error to the views, the metrics and the log, and carries out disable_on_error.
  Task<absl::Status> Tell(absl::Status error) {
    const Subscription& subscription = following_->subscription;
    // A standby cannot skip a transaction.
    const std::string text =
        DescribeTrouble(error, subscription.name, kind_.id == kStandbyId ? 0 : conflict_);
    const txn::Gateway::Body store =
        std::bind_front(&SubscriptionRun::TryStoreError, this, text, IsPassing(error));
    CO_RETURN_IF_ERROR((co_await database_.core().gateway().Run(store)).status());
    errors_->Add(1);
    // The log gets no values of rows, which a message or its detail may hold.
    if (text != progress_.error) {
      following_->world().log().Write(runtime::Severity::kWarning, "sql.subscription_failing",
                                      {{"subscription", subscription.name},
                                       {"sqlstate", ReportOf(error).sqlstate},
                                       {"conflict", LsnText(conflict_)}});
    }
    if (!subscription.disable_on_error || IsPassing(error)) co_return absl::OkStatus();
    CO_ASSIGN_OR_RETURN(const std::unique_ptr<Session> session, co_await following_->OpenSession());
    FirstValue unread;
    co_return co_await session->Run(
        absl::StrCat("ALTER SUBSCRIPTION ", QuoteName(subscription.name), " DISABLE"), &unread);
  }

  Database& database_;
  JobRun& run_;
  const FollowerKind kind_;
  // Adopt() sets the next three members.
  std::optional<Following> following_;
  runtime::Gauge* lag_ = nullptr;
  runtime::Counter* errors_ = nullptr;
  Progress progress_;
  // The last try has ended at this conflict, if any, and has or has not heard the publisher.
  Lsn conflict_ = 0;
  bool has_advanced_ = false;
};

std::optional<Subscription> CopyOfSubscription(ObjectId id, const Catalog& catalog) {
  const auto* const found = ObjectAs<Subscription>(catalog.Find(id));
  return found == nullptr ? std::nullopt : std::optional(*found);
}

std::unique_ptr<Applier> MakeTableApplier(const Following* following) {
  return std::make_unique<TableApplier>(following);
}

Task<absl::StatusOr<std::string>> RunSubscriptionJob(Database* database, JobRun* run) {
  uint64_t id = 0;
  if (!absl::SimpleAtoi(run->spec().arguments, &id))
    co_return absl::DataLossError("the arguments of a job are damaged");
  const FollowerKind kind{ObjectId(id), std::bind_front(CopyOfSubscription, ObjectId(id)),
                          MakeTableApplier};
  CO_RETURN_IF_ERROR(co_await KeepFollowing(database, run, kind));
  co_return std::string();
}

}  // namespace

Task<absl::Status> KeepFollowing(Database* database, JobRun* run, FollowerKind kind) {
  SubscriptionRun subscription(database, run, std::move(kind));
  co_return co_await subscription.Run();
}

JobKind SubscriptionJobKind(Database* database) {
  return {.run = std::bind_front(RunSubscriptionJob, database), .endless = true, .urgent = true};
}

}  // namespace sql::subscriptions
