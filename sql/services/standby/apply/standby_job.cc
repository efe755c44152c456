#include "sql/services/standby/apply/standby_job.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/experiments.h"
#include "sql/engine/frame/transaction/sql_transaction.h"
#include "sql/engine/migration/schema_service.h"
#include "sql/services/standby/apply/first_copy.h"
#include "sql/services/standby/apply/key_writer.h"
#include "sql/services/standby/source.h"
#include "sql/services/standby/standby_rows.h"
#include "sql/services/subscriptions/apply/subscription_job.h"

namespace sql::standby {

using runtime::Task;
using subscriptions::Following;

namespace {

class WindowApplier final : public subscriptions::Applier {
 public:
  explicit WindowApplier(const Following* following) : following_(*following) {}

  Task<absl::Status> Prepare() override { return CompleteFirstCopy(&following_); }
  std::string StreamOptions() const override { return ""; }
  void BeginAttempt() override {
    writer_.emplace(&following_.database->core());
    last_commit_ = runtime::Timestamp::Min();
  }
  Task<absl::Status> Apply(Frame* frame, subscriptions::SourceTransaction source,
                           const std::string* message) override;
  Task<absl::Status> EndSource(Frame* frame) override;
  void Committed() override {
    if (writer_ && writer_->has_removals()) following_.database->core().schema().removals().Wake();
  }

 private:
  const Following& following_;
  std::optional<KeyWriter> writer_;
  runtime::Timestamp last_commit_ = runtime::Timestamp::Min();
};

Task<absl::Status> WindowApplier::Apply(Frame* frame, subscriptions::SourceTransaction /*source*/,
                                        const std::string* message) {
  CO_ASSIGN_OR_RETURN(const Batch batch, ParseBatch(*message));
  last_commit_ = std::max(last_commit_, runtime::Timestamp(batch.last_commit()));
  CO_RETURN_IF_ERROR(co_await writer_->Write(&batch, &frame->transaction()->underlying()));
  co_return co_await runtime::Yield();
}

Task<absl::Status> WindowApplier::EndSource(Frame* frame) {
  SqlTransaction& transaction = *frame->transaction();
  if (writer_->has_definitions()) {
    following_.world().experiments().Probe("standby.schema_changed");
    CO_ASSIGN_OR_RETURN(const std::shared_ptr<const Catalog> own, co_await transaction.Catalog());
    SchemaStep step{.before = own, .edit = {}, .changes = writer_->TakeDefinitions(*own)};
    // This entry changes no object. Its use lets the transaction commit definitions on a standby.
    step.changes[kStandbyId] = nullptr;
    transaction.migration().Apply(step);
  }
  CO_ASSIGN_OR_RETURN(StandbyRecord record, co_await LockUnpromoted(&transaction.underlying()));
  record.last_commit = last_commit_;
  co_return PutStandby(record, &transaction.underlying());
}

std::optional<Subscription> SubscriptionOfStandby(const StandbyRecord& record,
                                                  const Catalog& catalog) {
  if (!catalog.is_standby()) return std::nullopt;
  return Subscription{{.id = kStandbyId, .name = kStandbyName, .kind = Object::Kind::kSubscription},
                      record.connection,
                      {},
                      record.slot,
                      /*enabled=*/true};
}

std::unique_ptr<subscriptions::Applier> MakeWindowApplier(const Following* following) {
  return std::make_unique<WindowApplier>(following);
}

// The job reads the standby's record once, because a new connection string gets a new job.
Task<absl::StatusOr<std::string>> RunStandbyJob(Database* database, JobRun* run) {
  CO_ASSIGN_OR_RETURN(const std::optional<StandbyState> state,
                      co_await ReadStandby(&database->core().gateway()));
  if (!state) co_return NotAStandby();
  const subscriptions::FollowerKind kind{
      kStandbyId, std::bind_front(SubscriptionOfStandby, state->record), MakeWindowApplier};
  CO_RETURN_IF_ERROR(co_await subscriptions::KeepFollowing(database, run, kind));
  co_return std::string();
}

}  // namespace

JobKind StandbyJobKind(Database* database) {
  return {.run = std::bind_front(RunStandbyJob, database), .endless = true, .urgent = true};
}

}  // namespace sql::standby
