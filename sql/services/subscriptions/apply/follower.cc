#include "sql/services/subscriptions/apply/follower.h"

#include <algorithm>
#include <chrono>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "runtime/base/backoff.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/event.h"
#include "runtime/tasks/run_on.h"
#include "runtime/tasks/sleep.h"
#include "runtime/tasks/task_scope.h"
#include "runtime/world/experiments.h"
#include "sql/engine/frame/transaction/sql_transaction.h"
#include "sql/engine/types/error.h"
#include "sql/services/subscriptions/apply/apply_loops.h"
#include "sql/services/subscriptions/apply/batch_receiver.h"
#include "sql/services/subscriptions/apply/footprint.h"
#include "sql/services/subscriptions/apply/subscription_metrics.h"

namespace sql::subscriptions {

using runtime::Task;
using runtime::Timestamp;

namespace {

constexpr runtime::Duration kStreamStartMax = std::chrono::seconds(60);
constexpr size_t kMessagesBetweenYields = 128;
// The commits are serial, so more open batches would only wait.
constexpr size_t kOpenBatchesMax = 4;
// A batch gives its locks up if no earlier one commits for this long, since one may need them.
constexpr runtime::Duration kTurnWaitMax = std::chrono::milliseconds(500);
// After a batch has failed beside others, the next ones run alone for this long.
constexpr runtime::Duration kAloneMin = std::chrono::seconds(2);
constexpr runtime::Duration kAloneMax = std::chrono::seconds(60);

// A batch that is applied beside others. Until CommitBeside() ends, only that changes it.
struct OpenBatch {
  std::unique_ptr<SourceBatch> source;
  std::unique_ptr<Applier> applier;
  Footprint footprint = {};
  std::vector<bool> waiting = {};  // Whether each message waits for the batch's turn.
  Lsn skip = 0;
  bool had_turn = false;  // Only then can it have committed.
  Progress reached = {};
};

Task<absl::Status> TakeMemoryLimits(MemoryLimits* limits, Frame* frame) {
  *limits = frame->memory_limits();
  co_return absl::OkStatus();
}

// Applies the messages of the stretches for which `is_due` holds.
Task<absl::Status> ApplyMessages(Applier* applier, const RowStore* messages,
                                 std::vector<Stretch> stretches, Lsn skip,
                                 std::function<bool(size_t)> is_due, Frame* frame) {
  RowStore::Reader reader(messages);
  for (const Stretch& one : stretches) {
    if (one.commit == 0) continue;
    const SourceTransaction source{one.commit, one.commit == skip};
    for (size_t i = one.first_message; i < one.end_message; ++i) {
      if ((i + 1) % kMessagesBetweenYields == 0) CO_RETURN_IF_ERROR(co_await runtime::Yield());
      if (!is_due(i)) continue;
      CO_ASSIGN_OR_RETURN(const Row* const message, reader.Get(i));
      CO_RETURN_IF_ERROR(co_await applier->Apply(frame, source, &message->front().text()));
    }
    CO_RETURN_IF_ERROR(co_await applier->EndSource(frame));
  }
  co_return co_await applier->WriteHeld(frame);
}

class Follower {
 public:
  Follower(const Following* following, Applier* applier, Progress* progress, Session* session,
           Publisher* publisher)
      : following_(*following),
        progress_(*progress),
        session_(*session),
        process_id_(session->process_id()),
        receiver_(following, progress, publisher),
        applier_(*applier) {}

  Task<absl::Status> Run() {
    CO_RETURN_IF_ERROR(co_await runtime::WithTimeout(kStreamStartMax, Start()));
    runtime::TaskScope beside(runtime::Executor::Current());
    beside.Spawn(receiver_.KeepConfirming());
    absl::Status status;
    while (status.ok()) status = co_await FollowOneBatch(&beside);
    // The batches that have arrived before the end of the stream still commit.
    const absl::Status of_open = co_await AwaitOpenAtMost(0);
    co_await beside.Close();
    co_return of_open.ok() ? status : of_open;
  }

  // Returns the commit of the transaction that Run() could not apply, or 0.
  Lsn conflict() const { return conflict_; }

 private:
  Task<absl::Status> Start() {
    CO_RETURN_IF_ERROR(co_await session_.RunWork("", std::bind_front(TakeMemoryLimits, &limits_)));
    co_return co_await receiver_.Start(applier_.StreamOptions());
  }

  Task<absl::Status> FollowOneBatch(runtime::TaskScope* beside) {
    auto source = std::make_unique<SourceBatch>(limits_);
    CO_RETURN_IF_ERROR(co_await receiver_.Receive(source.get()));
    CO_RETURN_IF_ERROR(co_await AwaitOpenAtMost(kOpenBatchesMax - 1));
    if (std::optional<Footprint> footprint = FootprintIfBeside(*source)) {
      CO_ASSIGN_OR_RETURN(const std::shared_ptr<const Catalog> catalog,
                          co_await following_.database->NewestCatalog());
      beside->Spawn(Finish(Open(std::move(source), *std::move(footprint), *catalog)));
      co_return absl::OkStatus();
    }
    CO_RETURN_IF_ERROR(co_await AwaitOpenAtMost(0));
    co_return co_await CommitAlone(source.get());
  }

  // --- A batch alone ---

  Task<absl::Status> CommitAlone(const SourceBatch* batch) {
    absl::Status status = co_await Commit(batch, batch->stretches);
    if (status.ok() || IsPassing(status)) co_return status;
    // The transactions before the one that conflicts still commit, one by one.
    for (const Stretch& one : batch->stretches) {
      if (batch->stretches.size() > 1) status = co_await Commit(batch, {one});
      if (status.ok()) continue;
      if (!IsPassing(status)) conflict_ = one.commit;
      break;
    }
    co_return status;
  }

  Task<absl::Status> Commit(const SourceBatch* batch, std::vector<Stretch> stretches) {
    Progress reached;
    const Following::Work apply =
        std::bind_front(&Follower::TryAlone, this, batch, stretches, &reached);
    absl::Status status = co_await following_.Commit(&session_, apply);
    if (!status.ok() && !IsPassing(status) && applier_.KeepOrder())
      status = co_await following_.Commit(&session_, apply);
    CO_RETURN_IF_ERROR(status);
    NoteCommit(&applier_, std::move(reached));
    co_return absl::OkStatus();
  }

  Task<absl::Status> TryAlone(const SourceBatch* batch, std::vector<Stretch> stretches,
                              Progress* reached, Frame* frame) {
    applier_.BeginAttempt();
    CO_RETURN_IF_ERROR(co_await ApplyMessages(
        &applier_, &batch->messages, stretches, progress_.skip, [](size_t) { return true; },
        frame));
    co_return co_await MovePosition(progress_.position, std::move(stretches), batch->sent, reached,
                                    frame);
  }

  // --- Batches side by side ---

  // Returns nullopt if the batch must run alone. One that is not full would only add a commit.
  std::optional<Footprint> FootprintIfBeside(const SourceBatch& batch) const {
    if (!batch.is_full || batch.messages.empty() || batch.messages.spilled() ||
        runtime::Now() < alone_until_)
      return std::nullopt;
    Footprint footprint;
    RowStore::Reader reader(&batch.messages);
    for (size_t i = 0; i < batch.messages.size(); ++i) {
      const std::optional<Touch> touch = applier_.TouchOf((*reader.Get(i))->front().text());
      if (!touch) return std::nullopt;
      footprint.Add(*touch);
    }
    return footprint;
  }

  OpenBatch* Open(std::unique_ptr<SourceBatch> source, Footprint footprint,
                  const Catalog& catalog) {
    std::vector<const Footprint*> earlier;
    earlier.reserve(open_.size());
    for (const OpenBatch& batch : open_) earlier.push_back(&batch.footprint);
    std::vector<bool> waiting =
        footprint.Waiting(earlier, [&](uint64_t table) { return applier_.RowsOf(catalog, table); });
    return &open_.emplace_back(OpenBatch{std::move(source), applier_.Fork(), std::move(footprint),
                                         std::move(waiting), progress_.skip});
  }

  // Commits the batch in its turn: beside the others, or else alone.
  Task<void> Finish(OpenBatch* batch) {
    const bool is_ahead = batch != &open_.front();
    const ApplyLoops::Work work = std::bind_front(&Follower::CommitBeside, this, batch);
    Database* const own = following_.database;
    ApplyLoops* const loops = own->services().Find<ApplyLoops>();
    absl::Status status = co_await (loops != nullptr ? loops->Run(own, work) : work(own));
    if (status.ok()) {
      NoteCommit(batch->applier.get(), std::move(batch->reached));
      if (is_ahead) CountChangesAhead(*batch);
    } else if (!batch->had_turn || !IsPassing(status)) {
      status = co_await FallBack(batch);
    }
    if (status.ok()) open_.pop_front();
    failure_.Update(status);
    changed_.Set();
    changed_.Reset();
  }

  Task<absl::Status> FallBack(const OpenBatch* batch) {
    if (runtime::Now() > alone_until_ + kAloneMax) alone_for_.Reset();
    if (runtime::Now() >= alone_until_) alone_until_ = runtime::Now() + alone_for_.Next();
    while (batch != &open_.front()) CO_RETURN_IF_ERROR(co_await AwaitChange());
    following_.world().experiments().Probe("sql.subscription_batch_falls_back");
    co_return co_await CommitAlone(batch->source.get());
  }

  void CountChangesAhead(const OpenBatch& batch) const {
    const auto ahead = std::ranges::count(batch.waiting, false);
    if (ahead == 0) return;
    following_.world().experiments().Probe("sql.subscription_applied_ahead");
    MetricsOfSubscription(&following_.world().metrics(), following_.subscription.name)
        .changes_ahead->Add(static_cast<double>(ahead));
  }

  // These two run on the loop of `database`.
  Task<absl::Status> CommitBeside(OpenBatch* batch, Database* database) {
    Following there = following_;
    there.database = database;
    CO_ASSIGN_OR_RETURN(const std::unique_ptr<Session> session, co_await there.OpenSession());
    co_return co_await there.Commit(session.get(),
                                    std::bind_front(&Follower::TryBeside, this, batch));
  }

  Task<absl::Status> TryBeside(OpenBatch* batch, Frame* frame) {
    const SourceBatch& source = *batch->source;
    const auto apply = [batch, &source, frame](bool waiting) {
      return ApplyMessages(
          batch->applier.get(), &source.messages, source.stretches, batch->skip,
          [batch, waiting](size_t message) { return batch->waiting[message] == waiting; }, frame);
    };
    batch->applier->BeginAttempt();
    CO_RETURN_IF_ERROR(co_await apply(/*waiting=*/false));
    CO_ASSIGN_OR_RETURN(const Lsn start,
                        co_await runtime::RunOn(following_.database->loop(), AwaitTurn(batch)));
    batch->had_turn = true;
    CO_RETURN_IF_ERROR(co_await apply(/*waiting=*/true));
    co_return co_await MovePosition(start, source.stretches, source.sent, &batch->reached, frame);
  }

  // SUB-ORDER: returns the position once all earlier batches have committed.
  Task<absl::StatusOr<Lsn>> AwaitTurn(const OpenBatch* batch) {
    while (batch != &open_.front()) {
      if (!(co_await runtime::WithTimeout(kTurnWaitMax, AwaitChange())).ok())
        co_return SqlError(sqlstate::kLockNotAvailable, "an earlier batch has not committed");
    }
    co_return progress_.position;
  }

  Task<absl::Status> AwaitOpenAtMost(size_t batches) {
    while (open_.size() > batches) CO_RETURN_IF_ERROR(co_await AwaitChange());
    co_return failure_;
  }

  // Waits until an open batch has committed or failed.
  Task<absl::Status> AwaitChange() {
    if (failure_.ok()) CO_RETURN_IF_ERROR(co_await changed_.Wait());
    co_return failure_;
  }

  // --- The position ---

  // It runs on the loop of `frame`.
  Task<absl::Status> MovePosition(Lsn start, std::vector<Stretch> stretches, Timestamp sent,
                                  Progress* reached, Frame* frame) const {
    txn::Transaction* const transaction = &frame->transaction()->underlying();
    CO_ASSIGN_OR_RETURN(*reached, co_await LockProgress(following_.subscription.id, transaction));
    // SUB-ONCE: a commit whose outcome was unknown may have taken effect since.
    if (reached->position != start)
      co_return absl::UnavailableError("an earlier commit has moved the position");
    Advance(stretches, reached);
    reached->sent = sent;
    reached->heard = frame->session().database.Now();
    reached->process_id = process_id_;
    co_return PutProgress(following_.subscription.id, *reached, transaction);
  }

  void Advance(const std::vector<Stretch>& batch, Progress* progress) const {
    progress->position = std::max(progress->position, receiver_.slot_start());
    for (const Stretch& one : batch) {
      progress->position = std::max(progress->position, one.end);
      if (progress->position > progress->conflict && one.current_as_of != Timestamp(0))
        progress->current_as_of = one.current_as_of;
    }
    if (progress->position > progress->skip) progress->skip = 0;
    if (progress->position > progress->conflict) progress->conflict = 0;
    if (progress->conflict == 0) progress->error.clear();
  }

  void NoteCommit(Applier* applier, Progress reached) {
    progress_ = std::move(reached);
    receiver_.Confirm();
    applier->Committed();
  }

  const Following& following_;
  Progress& progress_;
  Session& session_;
  const int32_t process_id_;
  BatchReceiver receiver_;
  Applier& applier_;
  MemoryLimits limits_;
  Lsn conflict_ = 0;

  std::deque<OpenBatch> open_;  // The first one has the turn. One that fails stays.
  absl::Status failure_;        // It is set once the first open batch has failed for good.
  runtime::Event changed_;
  runtime::Backoff alone_for_{kAloneMin, kAloneMax};
  runtime::MonotonicTime alone_until_ = runtime::Now();
};

}  // namespace

Task<absl::Status> Follow(const Following* following, Applier* applier, Progress* progress,
                          Lsn* conflict) {
  CO_ASSIGN_OR_RETURN(const std::unique_ptr<Session> session, co_await following->OpenSession());
  CO_ASSIGN_OR_RETURN(const Publisher::Pointer publisher,
                      co_await Publisher::Connect(following->address));
  Follower follower(following, applier, progress, session.get(), publisher.get());
  const absl::Status error = co_await follower.Run();
  *conflict = follower.conflict();
  co_return error;
}

}  // namespace sql::subscriptions
