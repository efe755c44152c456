#include "sql/engine/frame/transact.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/deadline.h"
#include "sql/engine/coordination/held_locks.h"
#include "sql/engine/frame/diagnosis.h"
#include "sql/engine/frame/past_reads.h"
#include "sql/engine/frame/replayer.h"
#include "sql/engine/frame/results/held_results.h"
#include "sql/engine/frame/running_step.h"
#include "sql/engine/frame/session_sequences.h"
#include "sql/engine/frame/stopped_writes.h"
#include "sql/engine/frame/transaction/route.h"
#include "sql/engine/frame/transaction/transaction_block.h"
#include "sql/engine/frame/trigger_calls.h"
#include "sql/engine/plan/binding.h"
#include "sql/engine/plan/write/routine_reach.h"
#include "sql/engine/types/error.h"
#include "txn/gateway/writes/write_buffer.h"

namespace sql {

using runtime::Task;

namespace {

constexpr char kUnnamedSavepoint[] = "";  // No client can use this name.

// Records the inputs of one attempt outside a block, including those of its deferred triggers.
class RecordedAttempt {
 public:
  RecordedAttempt(StepInputs* inputs, StepInputs::Record* record) : inputs_(*inputs) {
    inputs_.Begin(record, StepInputs::Mode::kUnlogged);
  }
  ~RecordedAttempt() { inputs_.End(); }
  RecordedAttempt(const RecordedAttempt&) = delete;
  RecordedAttempt& operator=(const RecordedAttempt&) = delete;

 private:
  StepInputs& inputs_;
};

// For pg_stat_database and the shapes of transactions. A forwarded statement counts where it runs.
// Call it when the last attempt is gone, which counts its abort then.
void CountTransactionEnd(SessionState* session, bool committed) {
  if (!session->tally.enabled && !session->is_guest) return;
  session->database.usage().Count(session->scope.database(),
                                  committed ? Use::kCommits : Use::kRollbacks);
  StatementTally& tally = session->tally;
  tally.transaction.End(committed, session->scope.database(), session->settings.effects().user,
                        &tally.counts.transactions());
}

absl::Status AdmitWritesToCommit(SqlTransaction* transaction, SessionState* session) {
  const txn::WriteBuffer* const writes = transaction->writes();
  if (writes == nullptr || writes->empty()) return absl::OkStatus();
  RETURN_IF_ERROR(CheckWritesNotStopped(session->settings));
  for (const auto& service : session->hooks) RETURN_IF_ERROR(service->BeforeCommit(transaction));
  return absl::OkStatus();
}

Task<absl::Status> CommitTransactionOf(Frame* frame, ResultSink*) {
  SessionState& session = frame->session();
  SqlTransaction& transaction = *frame->transaction();
  if (transaction.pending_checks()->has_triggers()) {
    absl::Status fired = co_await FireDeferredTriggers(frame, /*all=*/true);
    if (!fired.ok()) co_return co_await transaction.Reconsider(std::move(fired));
  }
  CO_RETURN_IF_ERROR(session.inputs.CheckLastingCalls());
  CO_RETURN_IF_ERROR(AdmitWritesToCommit(&transaction, &session));
  if (!session.scope.temporary_schema().empty()) {
    CO_RETURN_IF_ERROR(co_await session.commands->RunOnCommitActions(frame));
  }
  if (session.route != nullptr) CO_RETURN_IF_ERROR(session.route->BeforeCommit(transaction.id()));
  if (transaction.id().has_value()) session.last_transaction = transaction.id();
  const TableChanges changes = transaction.changes();
  const runtime::MonotonicTime began = runtime::Now();
  const absl::StatusOr<std::optional<runtime::Timestamp>> outcome =
      co_await (session.block.open() ? session.block.Commit(&session.format)
                                     : transaction.Commit(&session.format));
  session.tally.transaction.AddCommitTime(runtime::Now() - began);
  CO_ASSIGN_OR_RETURN(const std::optional<runtime::Timestamp> timestamp, outcome);
  if (timestamp.has_value()) {
    session.last_commit = timestamp;
    session.request.lasting = true;
    session.observer->AfterCommit();
    session.database.sizes().NoteCommit(changes);
  }
  co_return absl::OkStatus();
}

Task<absl::Status> RunWithinStep(Frame* caller, BlockStep step, ResultSink* sink) {
  SqlTransaction* const transaction = caller->transaction();
  transaction->ExpectSeveral();
  transaction->lock_marks().PromiseIfDrawn();  // The gate may confirm the locks (TX-DRAW).
  CO_RETURN_IF_ERROR(co_await transaction->PassGate(txn::Effect::kOtherRead));
  Frame frame(caller, step.statement, transaction);
  co_return co_await step.work(&frame, sink);
}

// Returns the route of the frame's statement, if it has one and may still leave with these options.
Route* RouteFor(const Frame& frame, const SqlTransactionOptions& options) {
  Route* const route = frame.session().route;
  if (route == nullptr) return nullptr;
  if (route->depth() == frame.depth() && !options.time.is_past()) return route;
  route->StayHome().IgnoreError();  // A guest fails when it commits.
  return nullptr;
}

// Call it before the first result leaves the statement.
Task<absl::Status> ConfirmResults(const SessionState* session, SqlTransaction* transaction) {
  CO_RETURN_IF_ERROR(session->StayHome());
  co_return co_await transaction->PassGate(txn::Effect::kRow);
}

// After a commit, no cancellation may turn the results into an error. This is a coroutine, so that
// it does nothing before it runs under its shield.
Task<absl::Status> SendHeld(HeldResults* held) { co_return co_await held->Release(); }

// A step outside a block. Each attempt has a transaction of its own, and commits it. For a guest,
// the route brings the ids, and the sink holds the results (TX-FORWARD).
class LoneStep final : public RunningStep {
 public:
  // `route` may be null. The pointers must outlive this object.
  LoneStep(Frame* caller, const BlockStep* step, SqlTransactionOptions* options, Route* route,
           StepInputs::Record* inputs, ResultSink* sink)
      : RunningStep(caller, inputs, sink,
                    caller->settings().effects().replay ? BlockLog::kResultBytesMax : 0),
        step_(*step),
        options_(*options),
        route_(route),
        sink_(sink) {
    session().sequences.BeginAttempt();
  }

  Task<absl::Status> Try() override;

 private:
  std::optional<std::string> Obstacle() const override {
    return is_over_ ? std::string() : RunningStep::Obstacle();
  }
  void Undo(const absl::Status& cause) override {
    RunningStep::Undo(cause);
    if (session().is_guest) route_->NextAttempt();
  }
  Isolation isolation() const override { return Served(options_.isolation); }
  Remedy RemedyForConflict() override { return Remedy::kLockInOrder; }

  // Forgets the notices of a failed attempt unless its reads were true (TX-READ-AHEAD).
  Task<void> ConfirmNotices(SqlTransaction* transaction, absl::Status error);
  // Ends an attempt that has failed. Returns whether it needs a read-write transaction instead.
  bool Fail(const absl::Status& error, bool has_sent);

  const BlockStep& step_;
  SqlTransactionOptions& options_;
  Route* const route_;
  ResultSink* const sink_;
  bool is_over_ = false;  // No attempt may follow on this node, and the client needs no reason.
};

Task<absl::Status> LoneStep::Try() {
  SessionState& state = session();
  const size_t notices = caller().notices().size();
  absl::Status status;
  {
    // Rows that have been sent must come again before the commit, so they are not held back.
    HeldResults held(options_.read_only ? sink_ : &traced(),
                     options_.read_only || traced().seen() ? 0 : kHeldBytesMax);
    options_.shown_id = &state.record.transaction;
    options_.route = route_;
    if (state.is_guest) options_.delegation = route_->delegation();
    SqlTransaction transaction(&state.database.schema(), options_);
    if (options_.one_query && !state.is_guest && MayBeDiagnosis(step_.statement)) {
      if (auto known = co_await CatalogForDiagnosis(&caller(), step_.statement))
        transaction.reader().AssumeCatalog(known);
    }
    if (!state.is_guest && (!options_.read_only || route_ != nullptr))
      held.BeforeSending([&] { return ConfirmResults(&state, &transaction); });
    Frame frame(&caller(), step_.statement, &transaction);
    const RecordedAttempt recorded(&state.inputs, &inputs());
    status = CheckCaughtUp(co_await step_.work(&frame, state.is_guest ? sink_ : &held));
    if (route_ != nullptr && route_->destination()) {
      ForgetNotices();
      status = route_->StayHome();
    } else {
      status = co_await (status.ok() ? CommitTransactionOf(&frame, nullptr)
                                     : transaction.Reconsider(status));
    }
    state.record.table_locks.clear();  // A routine may have run LOCK TABLE.
    if (status.ok()) {
      is_over_ = true;
      state.settings.Commit();
      traced().StopTracing();
      co_return co_await (state.request.lasting ? runtime::Shielded(SendHeld(&held))
                                                : held.Release());
    }
    if (caller().notices().size() > notices) co_await ConfirmNotices(&transaction, status);
    if (!Fail(status, held.seen())) co_return status;
  }
  Undo(status);
  options_ = state.DefaultOptions();
  co_return co_await Try();
}

Task<void> LoneStep::ConfirmNotices(SqlTransaction* transaction, absl::Status error) {
  // A commit whose outcome is unknown may have failed its check.
  if (absl::IsUnknown(error) || !(co_await transaction->PassGate(txn::Effect::kNotice)).ok())
    ForgetNotices();
}

bool LoneStep::Fail(const absl::Status& error, bool has_sent) {
  session().settings.RollBackTo(old_settings());  // A query may call set_config().
  const bool must_write = options_.one_query && HasState(error, sqlstate::kReadOnlyTransaction);
  if (must_write && session().is_guest) route_->StayHome().IgnoreError();
  is_over_ = (options_.read_only && has_sent) ||
             (route_ != nullptr && (route_->destination() || route_->declined()));
  return must_write && !is_over_ && !session().is_guest && inputs().obstacle.empty();
}

Task<absl::Status> RunAlone(Frame* caller, BlockStep step, SqlTransactionOptions options,
                            ResultSink* sink) {
  SessionState& session = caller->session();
  Route* const route = RouteFor(*caller, options);
  if (session.is_guest && route == nullptr) co_return session.StayHome();
  if (session.is_guest && route->delegation()) options = session.DefaultOptions();
  StepInputs::Record own_inputs;
  LoneStep lone(caller, &step, &options, route, route != nullptr ? &route->inputs() : &own_inputs,
                sink);
  absl::Status outcome = co_await lone.Try();
  if (absl::IsAborted(outcome)) outcome = co_await lone.RepeatAfter(std::move(outcome));
  if (outcome.ok() || route == nullptr || (!route->destination() && !route->declined()))
    CountTransactionEnd(&session, outcome.ok());
  co_return outcome;
}

// Gives `frame` the catalog of `transaction`. A write is described with the newest one, because it
// will run with that (TX-GIVE-WAY).
Task<absl::Status> TakeCatalogFrom(SqlTransaction* transaction, Frame* frame,
                                   const BoundStatement* query = nullptr) {
  CO_ASSIGN_OR_RETURN(std::shared_ptr<const Catalog> catalog, co_await transaction->Catalog());
  if (query != nullptr && query->IsWrite() && transaction->may_give_way() &&
      transaction->reader().has_old_catalog()) {
    CO_ASSIGN_OR_RETURN(CatalogLease newest,
                        co_await frame->session().database.catalogs().NewestOrKept());
    if (newest.catalog->version() > catalog->version()) {
      // COPY FROM cannot run again once it has asked for data. A query may never run at all.
      if (!query->IsQuery()) CO_RETURN_IF_ERROR(transaction->KeepLocks());
      catalog = std::move(newest.catalog);
    }
  }
  frame->UseCatalog(std::move(catalog));
  co_return absl::OkStatus();
}

// Whether a routine of the plan may write, if only through another one, as a stable one can.
// A stable routine that only has EXECUTE keeps its snapshot, so it waits for no lock.
bool ReachesWriter(const PlannedStatement& plan, const Frame& frame) {
  Binding binding(frame.catalog(), {});
  return std::ranges::any_of(plan.called, [&binding](const Function* called) {
    if (called->routine == nullptr) return false;
    const RoutineReach reach = ReachOf(*called->routine, &binding);
    return reach.writes && reach.names_writer;
  });
}

void ForgetSinceSavepoint(SessionState* session, uint64_t number) {
  session->locks.RollBackTo(number);
  session->commands->RollBackTo(number);
  session->ApplySettings();
}

}  // namespace

Task<absl::Status> Transact(Frame* frame, BlockStep step, bool writes, ResultSink* sink) {
  SessionState& session = frame->session();
  if (frame->transaction() != nullptr) return RunWithinStep(frame, std::move(step), sink);
  if (session.block.open()) return session.replayer.Run(frame, std::move(step), sink);
  return RunAlone(frame, std::move(step), writes ? session.DefaultOptions() : session.ReadOptions(),
                  sink);
}

Task<absl::Status> LoadCatalog(Frame* frame, const BoundStatement* query) {
  SessionState& session = frame->session();
  if (frame->transaction() != nullptr) co_return co_await frame->UseCatalogOfTransaction();
  if (SqlTransaction* const transaction = session.block.transaction()) {
    if (session.block.failed()) co_return co_await TakeCatalogFrom(transaction, frame);
    // A lookup is never replayed, so it may refer to the frame.
    BlockStep step{.kind = BlockStep::Kind::kLookup};
    step.work = [frame, query](Frame* lookup, ResultSink*) {
      return TakeCatalogFrom(lookup->transaction(), frame, query);
    };
    co_return co_await session.replayer.Run(frame, std::move(step), /*sink=*/nullptr);
  }
  if (MayBeDiagnosis(query)) {
    if (auto known = co_await CatalogForDiagnosis(frame, query)) {
      frame->UseCatalog(std::move(known));
      co_return absl::OkStatus();
    }
  }
  const SqlTransactionOptions options = session.ReadOptions();
  if (options.time.is_past() && query != nullptr && query->IsPlainSelect()) {
    SqlTransaction snapshot(&session.database.schema(), options);
    snapshot.reader().ExpectTables({});
    co_return co_await TakeCatalogFrom(&snapshot, frame);
  }
  CO_ASSIGN_OR_RETURN(CatalogLease lease, co_await session.database.catalogs().NewestOrKept());
  frame->UseCatalog(std::move(lease.catalog));
  co_return absl::OkStatus();
}

Task<absl::StatusOr<bool>> NeedsToWrite(Frame* frame, const BoundStatement* query) {
  if (!query->IsPlainSelect()) co_return true;
  CO_RETURN_IF_ERROR(co_await LoadCatalog(frame, query));
  SessionState& session = frame->session();
  const absl::StatusOr<PlannedPtr> plan = query->Plan(
      frame->visible_catalog(), &session.database.sizes(), Served(session.isolation()), frame);
  if (!plan.ok()) co_return false;
  co_return (*plan)->writes || CallsWriter(**plan, *frame) ||
      (!session.ReadOptions().time.is_past() && ReachesWriter(**plan, *frame));
}

// --- The end of a block ---

Task<absl::Status> CommitBlock(Frame* frame) {
  SessionState& session = frame->session();
  absl::Status status = co_await session.commands->BeforeBlockCommit(frame);
  BlockStep commit{.work = &CommitTransactionOf, .kind = BlockStep::Kind::kCommit};
  if (status.ok()) status = co_await session.replayer.Run(frame, std::move(commit), nullptr);
  if (!status.ok()) {
    RollBackBlock(frame);
    co_return status;
  }
  session.block.EndCommitted();
  CountTransactionEnd(&session, /*committed=*/true);
  session.commands->AfterBlockCommit();
  co_return absl::OkStatus();
}

void RollBackBlock(Frame* frame) {
  const bool was_open = frame->block().open();
  frame->session().commands->ClosePortals();
  frame->block().RollBack();
  if (was_open) CountTransactionEnd(&frame->session(), /*committed=*/false);
}

absl::Status RollBackToSavepoint(Frame* frame, const std::string& name) {
  ASSIGN_OR_RETURN(const uint64_t number, frame->block().RollBackTo(name));
  ForgetSinceSavepoint(&frame->session(), number);
  return absl::OkStatus();
}

// --- Subtransaction ---

Subtransaction::Subtransaction(Frame* frame) : frame_(*frame) {
  if (frame->transaction() == nullptr) {
    frame->block().Save(kUnnamedSavepoint);
    return;
  }
  within_step_ = {frame->transaction()->Save(), frame->settings().Save(),
                  frame->block().NewSavepointNumber()};
}

absl::Status Subtransaction::Release() {
  return within_step_ ? absl::OkStatus() : frame_.block().Release(kUnnamedSavepoint);
}

absl::Status Subtransaction::RollBack() {
  if (!within_step_) {
    RETURN_IF_ERROR(RollBackToSavepoint(&frame_, kUnnamedSavepoint));
    return Release();
  }
  frame_.transaction()->RollBackTo(within_step_->writes);
  frame_.settings().RollBackTo(within_step_->settings);
  ForgetSinceSavepoint(&frame_.session(), within_step_->number);
  return absl::OkStatus();
}

}  // namespace sql
