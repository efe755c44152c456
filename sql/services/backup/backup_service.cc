#include "sql/services/backup/backup_service.h"

#include <chrono>
#include <functional>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/metrics/metrics.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/run_on.h"
#include "runtime/tasks/sleep.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/jobs/job_runner.h"
#include "sql/services/backup/backup_job.h"
#include "sql/services/backup/restore_job.h"
#include "sql/services/backup/system_rows.h"

namespace sql::backup {

using runtime::Task;

BackupService::BackupService(Database* primary, std::string cluster, Surveyor survey,
                             BackupOptions options)
    : primary_(primary->core()),
      options_(std::move(options)),
      base_(new JobBase{.world = &primary_.world(),
                        .database = primary,
                        .schema = &primary_.schema(),
                        .builtins = &primary_.cluster()->builtins(),
                        .options = &options_,
                        .worker = nullptr,
                        .last_backup = &primary_.world().metrics().GetGauge(
                            "isochron_last_backup_timestamp_seconds",
                            "The Unix time that the newest backup restores, or 0", {}),
                        .failed_expiries = &primary_.world().metrics().GetCounter(
                            "isochron_backup_expiries_failed_total",
                            "Backups on this node that could not delete the old ones", {}),
                        .survey = std::move(survey),
                        .cluster = std::move(cluster)}) {}

BackupService::~BackupService() = default;

const std::string& BackupService::cluster() const { return base_->cluster; }

Task<void> BackupService::Open(runtime::Executor* loop, LoopShared* shared) {
  (co_await runtime::RunOn(loop, SetWorker(shared))).IgnoreError();
  base_->worker = worker_.get();
  base_->serving = worker_->Serve();
  const JobBase* const base = base_.get();
  JobRunner& runner = *primary_.job_runner();
  runner.Register("backup",
                  {std::bind_front(RunBackup, base), std::bind_front(CleanUpBackup, base)});
  runner.Register("restore", {std::bind_front(RunRestore, base, RestoreMode::kRestore),
                              std::bind_front(CleanUpRestore, base)});
  runner.Register("verify", {std::bind_front(RunRestore, base, RestoreMode::kVerify)});
  scope_.Spawn(WatchLastBackup());
}

Task<void> BackupService::Close() {
  base_->serving = {};
  co_await primary_.job_runner()->Close();
  co_await scope_.Close();
  if (worker_ == nullptr) co_return;
  (co_await runtime::Shielded(runtime::RunOn(worker_->loop(), SetWorker(nullptr)))).IgnoreError();
}

Task<absl::Status> BackupService::SetWorker(LoopShared* shared) {
  if (worker_ != nullptr) CO_RETURN_IF_ERROR(co_await worker_->Close());
  worker_ = shared != nullptr
                ? std::make_unique<Worker>(&shared->world(), &shared->gateway(), &options_)
                : nullptr;
  co_return absl::OkStatus();
}

Task<absl::StatusOr<std::shared_ptr<const Catalog>>> BackupService::CatalogInUse() {
  // In this order, a restore that ends in between is in one of the two.
  CO_ASSIGN_OR_RETURN(const CatalogChanges loading,
                      co_await ReadLoadingObjects(&primary_.gateway()));
  CO_ASSIGN_OR_RETURN(const CatalogLease newest, co_await primary_.catalogs().Newest());
  co_return loading.empty() ? newest.catalog
                            : newest.catalog->With(newest.catalog->version(), loading);
}

Task<void> BackupService::WatchLastBackup() {
  for (std::chrono::seconds pause(2); (co_await runtime::SleepFor(pause)).ok();) {
    const absl::StatusOr<runtime::Timestamp> last =
        co_await ReadLastBackupTime(&primary_.gateway());
    if (!last.ok()) continue;
    base_->last_backup->Set(static_cast<double>(last->nanoseconds()) / 1e9);
    pause = std::chrono::seconds(30);
  }
}

}  // namespace sql::backup
