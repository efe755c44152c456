#include "sql/frame/transact.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "runtime/status_macros.h"
#include "sql/frame/auditing.h"
#include "sql/frame/diagnosis.h"
#include "sql/frame/results/held_results.h"
#include "sql/frame/trigger_calls.h"
#include "sql/types/error.h"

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

Task<absl::Status> CommitTransactionOf(Frame* frame, ResultSink*) {
  SessionState& session = frame->session();
  SqlTransaction& transaction = *frame->transaction();
  if (transaction.pending_checks()->has_triggers()) {
    absl::Status fired = co_await FireDeferredTriggers(frame, /*all=*/true);
    if (!fired.ok()) co_return co_await transaction.Reconsider(std::move(fired));
  }
  CO_RETURN_IF_ERROR(session.inputs.CheckLastingCalls());
  if (!session.scope.temporary_schema().empty()) {
    CO_RETURN_IF_ERROR(co_await session.commands->RunOnCommitActions(frame));
  }
  if (session.route != nullptr) CO_RETURN_IF_ERROR(session.route->BeforeCommit(transaction.id()));
  CO_RETURN_IF_ERROR(
      transaction.lock_marks().Write(session.inputs.draws(), &session.database, &transaction));
  if (transaction.id().has_value()) session.last_transaction = transaction.id();
  const TableChanges changes = transaction.changes();
  CO_ASSIGN_OR_RETURN(const std::optional<runtime::Timestamp> timestamp,
                      co_await (session.block.open() ? session.block.Commit(&session.format)
                                                     : transaction.Commit(&session.format)));
  if (timestamp.has_value()) {
    session.last_commit = timestamp;
    session.request.lasting = true;
    AuditAfterCommit(&session);
    session.database.sizes().NoteCommit(changes);
  }
  co_return absl::OkStatus();
}

Task<absl::Status> RunWithinStep(Frame* caller, BlockStep step, ResultSink* sink) {
  SqlTransaction* const transaction = caller->transaction();
  transaction->ExpectSeveral();
  CO_RETURN_IF_ERROR(co_await transaction->ConfirmReads());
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
  co_return co_await transaction->ConfirmReads();
}

// Makes one attempt of a forwarded statement. The guest holds the results, and retries.
Task<absl::Status> RunAsGuest(Frame* caller, BlockStep step, SqlTransactionOptions options,
                              ResultSink* sink) {
  SessionState& session = caller->session();
  Route& route = *session.route;
  if (RouteFor(*caller, options) == nullptr) co_return route.StayHome();
  if (route.delegation()) options = session.DefaultOptions();
  options.route = &route;
  options.delegation = route.delegation();
  SqlTransaction transaction(&session.database.schema(), options);
  Frame frame(caller, step.statement, &transaction);
  const RecordedAttempt recorded(&session.inputs, &route.inputs());
  const absl::Status status = co_await step.work(&frame, sink);
  if (options.one_query && HasState(status, sqlstate::kReadOnlyTransaction))
    co_return route.StayHome();
  co_return co_await (status.ok() ? CommitTransactionOf(&frame, nullptr)
                                  : transaction.Reconsider(status));
}

Task<absl::Status> RunInOwnTransaction(Frame* caller, BlockStep step, SqlTransactionOptions options,
                                       ResultSink* sink) {
  SessionState& session = caller->session();
  Settings& settings = session.settings;
  Attempts attempts(&session.database);
  session.locks.BeginAttempt();
  session.sequences.BeginAttempt();
  const Settings::Mark old_settings = settings.Save();  // A query may call set_config().
  const size_t old_notices = caller->notices().size();
  Route* const route = RouteFor(*caller, options);
  StepInputs::Record own_inputs;
  StepInputs::Record& inputs = route != nullptr ? route->inputs() : own_inputs;
  TracedResults traced(sink, settings.effects().replay ? BlockLog::kResultBytesMax : 0);
  absl::Status cause;
  while (true) {
    // Rows that have been sent must come again before the commit, so they are not held back.
    HeldResults held(options.read_only ? sink : &traced,
                     options.read_only || traced.seen() ? 0 : kHeldBytesMax);
    options.shown_id = &session.record.transaction;
    options.route = route;
    SqlTransaction transaction(&session.database.schema(), options);
    if (options.one_query && MayBeDiagnosis(step.statement)) {
      if (auto known = co_await CatalogForDiagnosis(caller, step.statement))
        transaction.AssumeCatalog(std::move(known));
    }
    if (!options.read_only || route != nullptr)
      held.BeforeSending([&] { return ConfirmResults(&session, &transaction); });
    Frame frame(caller, step.statement, &transaction);
    const RecordedAttempt recorded(&session.inputs, &inputs);
    absl::Status status = co_await step.work(&frame, &held);
    if (route != nullptr && route->destination()) {
      settings.RollBackTo(old_settings);
      caller->notices().resize(std::min(old_notices, caller->notices().size()));
      co_return route->StayHome();
    }
    if (!absl::IsAborted(status) && !traced.caught_up()) {
      settings.RollBackTo(old_settings);
      co_return GiveUp(std::move(cause), kSentRowsChanged, transaction.isolation());
    }
    status = co_await (status.ok() ? CommitTransactionOf(&frame, nullptr)
                                   : transaction.Reconsider(status));
    session.record.table_locks.clear();  // A routine may have run LOCK TABLE.
    if (status.ok()) {
      settings.Commit();
      traced.StopTracing();
      co_return co_await held.Release();
    }
    settings.RollBackTo(old_settings);
    if (options.read_only && held.seen()) co_return status;
    const bool needs_to_write = options.one_query && inputs.obstacle.empty() &&
                                HasState(status, sqlstate::kReadOnlyTransaction);
    if (needs_to_write) {
      options = session.DefaultOptions();
    } else if (!absl::IsAborted(status)) {
      co_return status;
    } else if (const std::optional<std::string> obstacle = attempts.Count(traced, inputs)) {
      const bool replays = settings.effects().replay;
      co_return GiveUp(std::move(status), replays ? *obstacle : "", transaction.isolation());
    }
    cause = std::move(status);
    traced.StartOver();
    caller->notices().resize(std::min(old_notices, caller->notices().size()));
    session.locks.UndoAttempt();
    session.sequences.UndoAttempt();
    if (!needs_to_write) CO_RETURN_IF_ERROR(co_await attempts.Pause());
  }
}

// Gives `frame` the catalog of `transaction`.
Task<absl::Status> TakeCatalogFrom(SqlTransaction* transaction, Frame* frame) {
  CO_ASSIGN_OR_RETURN(std::shared_ptr<const Catalog> catalog, co_await transaction->Catalog());
  frame->UseCatalog(std::move(catalog));
  co_return absl::OkStatus();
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
  const auto run = session.is_guest ? &RunAsGuest : &RunInOwnTransaction;
  return run(frame, std::move(step), writes ? session.DefaultOptions() : session.ReadOptions(),
             sink);
}

Task<absl::Status> LoadCatalog(Frame* frame, const BoundStatement* query) {
  SessionState& session = frame->session();
  if (frame->transaction() != nullptr) co_return co_await frame->UseCatalogOfTransaction();
  if (SqlTransaction* const transaction = session.block.transaction()) {
    if (session.block.failed()) co_return co_await TakeCatalogFrom(transaction, frame);
    // A lookup is never replayed, so it may refer to the frame.
    BlockStep step{.kind = BlockStep::Kind::kLookup};
    step.work = [frame](Frame* lookup, ResultSink*) {
      return TakeCatalogFrom(lookup->transaction(), frame);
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
    snapshot.ExpectTables({});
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
  co_return plan.ok() && (*plan)->may_write();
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
  session.commands->AfterBlockCommit();
  co_return absl::OkStatus();
}

void RollBackBlock(Frame* frame) {
  frame->session().commands->ClosePortals();
  frame->block().RollBack();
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
