#include "sql/engine/frame/replayer.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/sleep.h"
#include "runtime/world/experiments.h"
#include "runtime/world/network.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/frame/results/held_results.h"
#include "sql/engine/frame/running_step.h"
#include "sql/engine/frame/session_sequences.h"
#include "sql/engine/frame/transaction/kept_values.h"
#include "sql/engine/frame/transaction/transaction_block.h"
#include "sql/engine/frame/transaction/void_steps.h"
#include "sql/engine/types/error.h"
#include "txn/gateway/session_errors.h"
#include "txn/kernel/lock_conflict.h"

namespace sql {

using runtime::Task;
using StepKind = BlockStep::Kind;

namespace {

// A block that has given way tries so often to catch up in one step, and waits so long for a lock.
constexpr int kCatchUpsMax = 5;
constexpr runtime::Duration kCatchUpWaitMax = std::chrono::seconds(1);

// Whether the error comes from a timeout, a fault or a conflict, and so tells nothing about the
// data. The step's writes are undone before the block goes on, so a replay can leave it out.
bool IsAccident(const absl::Status& error, runtime::Experiments* experiments) {
  // RAISE gives this code with any SQLSTATE.
  if (absl::IsInvalidArgument(error) && !experiments->Without("TX-REPLAY/errors")) return false;
  constexpr std::array kPrefixes = {"08", "40", "53", "55P03", "57", "58", "72", "XX"};
  const std::string state = ReportOf(error).sqlstate;
  return std::ranges::any_of(kPrefixes, [&](const char* each) { return state.starts_with(each); });
}

Digest OutcomeOf(const absl::Status& status, TracedResults* results, const Digest& effects) {
  Digest outcome;
  if (status.ok()) {
    outcome = results->TakeDigest();
  } else {
    outcome.Add(ReportOf(status));
  }
  outcome.Add(effects);
  return outcome;
}

std::string QuoteStatement(absl::string_view text) {
  constexpr size_t kQuotedBytesMax = 200;
  if (text.size() <= kQuotedBytesMax) return absl::StrCat("\"", text, "\"");
  size_t end = kQuotedBytesMax;
  while (end > 0 && (text[end] & 0xc0) == 0x80) --end;  // Do not cut a character in two.
  return absl::StrCat("\"", text.substr(0, end), "...\"");
}

std::string DescribeChange(const BlockStep& step, const absl::Status& status) {
  const std::string name =
      step.statement != nullptr ? QuoteStatement(step.statement->Text()) : "a statement";
  // The calls of a step that differ from the original's end it with this code.
  if (status.ok() || absl::IsFailedPrecondition(status)) {
    return absl::StrCat("the result of ", name, " has changed");
  }
  return absl::StrCat(name, " now fails: ", ReportOf(status).message);
}

// Whether a replay would run any statement again.
bool HasSteps(BlockLog* log) {
  return std::ranges::any_of(log->steps(),
                             [](const LoggedStep& step) { return !step.action.apply; });
}

// Returns currval() of each sequence from which the step has drawn. That of lastval() comes last.
LoggedStep::CurrentValues CurrentValuesAfter(const LoggedStep& step,
                                             const SessionSequences& sequences) {
  LoggedStep::CurrentValues values;
  for (const auto& [sequence, drawn] : sequences.drawn) {
    const auto& recorded = step.inputs.sequence_values;
    if (std::ranges::count(recorded, sequence, &StepInputs::SequenceValue::sequence) == 0) continue;
    values.emplace(sequence == sequences.last ? values.end() : values.begin(), sequence,
                   drawn.value);
  }
  return values;
}

// A read that fails or is cancelled ends the attempt, although a savepoint may catch the error. The
// next step then begins with a replay.
Task<void> RestartIfEnded(TransactionBlock* block) {
  SqlTransaction& attempt = *block->transaction();
  if (!attempt.id() || !block->has_savepoints() || block->log().obstacle()) co_return;
  if ((co_await attempt.Get({}, RowLock::kExclusive)).ok()) co_return;
  block->Restart(co_await attempt.Reconsider(
      absl::AbortedError("the transaction lost its locks when a statement was interrupted")));
}

// Whether the block has only read, and its node knows a newer catalog than it has.
bool ReaderHasOldCatalog(SessionState* session) {
  const SqlTransaction& attempt = *session->block.transaction();
  return attempt.may_give_way() && attempt.queried() &&
         session->database.catalogs().LastKnownVersion() > attempt.committed_catalog().version();
}

// TX-GIVE-WAY: a step that streams its results could not catch up afterwards.
bool ShouldCatchUpBefore(const BlockStep& step, SessionState* session) {
  return step.kind != StepKind::kLookup && step.kind != StepKind::kCommit &&
         (session->block.may_catch_up() || ReaderHasOldCatalog(session));
}

Task<absl::Status> RenewCatalog(Frame* frame, ResultSink*) {
  co_return (co_await frame->transaction()->Catalog()).status();
}

absl::Status WithHintOfOldCatalog(absl::Status error, SessionState* session) {
  if (!ReaderHasOldCatalog(session) || !session->block.transaction()->given_way()) return error;
  ErrorReport report = ReportOf(error);
  constexpr std::array kUnknownNames = {"42703", "42704", "42883", "42P01"};
  if (std::ranges::count(kUnknownNames, report.sqlstate) == 0) return error;
  report.hint = "The schema has changed since this transaction's snapshot. Try a new transaction.";
  return SqlError(std::move(report));
}

}  // namespace

// The step that the client waits for.
class Replayer::StepOfBlock final : public RunningStep {
 public:
  // The pointers must outlive this object.
  StepOfBlock(Frame* caller, LoggedStep* step, ResultSink* sink, size_t traced_bytes)
      : RunningStep(caller, &step->inputs, sink, traced_bytes), step_(*step) {
    step_.settings = old_settings();
    if (!HasSteps(&block_.log())) session().sequences.BeginAttempt();
    if (step_.step.kind == StepKind::kPortal) unused_work_ = step_.step.work;
  }

  Task<absl::Status> Try() override {
    return block_.loss().ok() ? RunOnce(&step_, &held_, &traced(), &summary_) : ReplayAndTry();
  }
  // Takes the outcome of a step that has run in a snapshot, and returns the one for the client.
  Task<absl::Status> CatchUp(absl::Status outcome);
  Task<absl::Status> Release() { return held_.Release(); }
  // Adds the step, which has ended with `status`, to the block's log.
  void Log(const absl::Status& status);

 private:
  std::optional<std::string> Obstacle() const override {
    return block_.log().obstacle() ? block_.log().obstacle() : RunningStep::Obstacle();
  }
  void Undo(const absl::Status& cause) override;
  absl::Status GiveUp(const absl::Status& cause, absl::string_view why) override {
    counters().impossible.Add();
    return RunningStep::GiveUp(cause, why);
  }
  Isolation isolation() const override { return transaction().isolation(); }
  Remedy RemedyForConflict() override { return RemedyForBlock(&block_.log(), step_); }

  // Runs this step or a logged one. `summary` receives all that it did besides results and writes.
  Task<absl::Status> RunOnce(LoggedStep* step, ResultSink* sink, const TracedResults* results,
                             StepInputs::Summary* summary);
  Task<absl::Status> ReplayAndTry();
  Task<absl::Status> TryAfterReplay();
  // Whether the step can run once more, with any result.
  bool MayRunAnew(const absl::Status& outcome) const;
  // Replays the block in a new attempt. If that fails, it returns false and has changed nothing.
  Task<bool> ReplayBesideSnapshot();
  Task<absl::Status> RepeatStepsWithoutLongWaits();
  // These two fail with ABORTED, which is final if an outcome differs.
  Task<absl::Status> RepeatSteps();
  Task<absl::Status> Repeat(LoggedStep* step, KeptValues* values, VoidSteps* void_steps);
  // Does only what a rollback has left of the step.
  Task<absl::Status> LeaveOut(const LoggedStep* step);
  void Restore(const LoggedStep& step) const;

  SqlTransaction& transaction() const { return *block_.transaction(); }
  // Returns the version of the newest catalog, if the block has only read and a lease says which.
  std::optional<uint64_t> LeasedVersion() const;
  runtime::Experiments& experiments() const { return gateway().experiments(); }
  const ReplayCounters& counters() const { return session().database.shared().replay_counters(); }

  TransactionBlock& block_ = session().block;
  LoggedStep& step_;
  const bool had_begun_ = block_.begun();
  HeldResults held_{&traced(), kHeldBytesMax};
  StepInputs::Summary summary_;
  BlockStep::Work unused_work_;  // A copy, because the work of a portal remembers its first run.
};

void Replayer::NotePlan(const PlannedStatement& plan) {
  if (plan.writes && !plan.changes_rows) session_.inputs.NoteExplicitLock();
  if (running_ != nullptr) LockLearner::NoteTables(plan, running_);
}

bool Replayer::MayFollow(const BoundStatement* query) const {
  return running_ != nullptr && query != nullptr && running_->step.statement == query &&
         session_.settings.effects().replay && !session_.block.log().obstacle();
}

Task<absl::Status> Replayer::Run(Frame* caller, BlockStep step, ResultSink* sink) {
  TransactionBlock& block = session_.block;
  if (ShouldCatchUpBefore(step, &session_)) {
    BlockStep lookup{.work = &RenewCatalog, .kind = StepKind::kLookup};
    CO_RETURN_IF_ERROR(co_await Run(caller, std::move(lookup), /*sink=*/nullptr));
  }
  SqlTransaction* const attempt = block.transaction();
  const bool commits = step.kind == StepKind::kCommit;
  // No conflict aborts a snapshot once it has its timestamp.
  if (attempt->is_snapshot() && (attempt->begun() || commits)) {
    Frame frame(caller, step.statement, attempt);
    co_return co_await step.work(&frame, sink);
  }
  const bool replays = session_.settings.effects().replay && !attempt->is_snapshot();
  if (!replays && block.begun()) block.log().Drop("isochron.replay was off");
  const bool traces = replays || step.kind == StepKind::kPortal;
  LoggedStep logged{.step = std::move(step),
                    .statement_start = session_.request.statement_start,
                    .read_only = attempt->read_only()};
  StepOfBlock current(caller, &logged, sink, traces ? block.log().result_bytes_left() : 0);
  // If the transaction was aborted before this step, skip the first try and replay at once.
  absl::Status status = block.loss();
  if (status.ok()) status = co_await current.Try();
  if (absl::IsAborted(status)) status = co_await current.RepeatAfter(std::move(status));
  if (block.may_catch_up()) status = co_await current.CatchUp(std::move(status));
  if (status.ok()) status = co_await current.Release();
  current.Log(status);
  if (!status.ok() && replays && !absl::IsAborted(status) && !commits) {
    co_await runtime::Shielded(RestartIfEnded(&block));
  }
  co_return status.ok() ? status : WithHintOfOldCatalog(std::move(status), &session_);
}

std::optional<uint64_t> Replayer::StepOfBlock::LeasedVersion() const {
  if (transaction().begun() && !transaction().may_give_way()) return std::nullopt;
  const std::optional<CatalogLease> newest = session().database.catalogs().NewestAtOnce();
  return newest ? std::optional(newest->catalog->version()) : std::nullopt;
}

Task<absl::Status> Replayer::StepOfBlock::RunOnce(LoggedStep* step, ResultSink* sink,
                                                  const TracedResults* results,
                                                  StepInputs::Summary* summary) {
  SessionState& state = session();
  const bool finished = step != &step_;
  const size_t old_notices = state.notices.size();
  const bool may_learn = state.settings.effects().replay && !block_.log().obstacle();
  if (!may_learn || !state.settings.effects().defer_locks) transaction().StopDeferring();
  using Mode = StepInputs::Mode;
  const Mode first_run = may_learn ? Mode::kLogged : Mode::kUnlogged;
  state.inputs.Begin(&step->inputs, finished ? Mode::kRepetition : first_run);
  if (!step->inputs.has_values())
    step->drawn_after = state.database.catalogs().truetime().Now().earliest;
  const std::optional<uint64_t> version = finished ? std::nullopt : LeasedVersion();
  state.replayer.running_ = step;
  Frame frame(finished ? &caller().base() : &caller(), step->step.statement, &transaction());
  absl::Status status =
      co_await (may_learn ? block_.learner().Run(step, &frame, &transaction(), sink, results)
                          : step->step.work(&frame, sink));
  state.replayer.running_ = nullptr;
  if (status.ok()) status = state.inputs.CheckLastingCalls();
  // If a table was altered meanwhile, the step can still run again without its client noticing.
  if (version && status.ok() && transaction().may_give_way() && LeasedVersion() != version &&
      MayRunAnew(status)) {
    status = (co_await transaction().Catalog()).status();
  }
  const NotedLocks locks = transaction().lock_marks().TakeRecent();
  if (status.ok() && !finished) block_.NoteExplicitLocks(locks);
  *summary = state.inputs.End();
  for (size_t i = old_notices; i < state.notices.size(); ++i)
    summary->effects.Add(state.notices[i]);
  if (finished) state.notices.resize(std::min(old_notices, state.notices.size()));
  // A commit has reconsidered its error already, and only it knows whether it had an effect.
  if (status.ok() || step->step.kind == StepKind::kCommit) co_return status;
  co_return co_await transaction().Reconsider(std::move(status));
}

void Replayer::StepOfBlock::Undo(const absl::Status& cause) {
  if (isolation() == Isolation::kSerializable &&
      (txn::IsDeadlock(cause) || txn::ExplainsConflict(cause.message()))) {
    block_.learner().BlameConflict(&block_.log(), step_);
  }
  held_.Forget();
  RunningStep::Undo(cause);
  block_.Restart(cause);
}

Task<absl::Status> Replayer::StepOfBlock::ReplayAndTry() {
  const absl::Status replayed = co_await RepeatSteps();
  Restore(step_);
  if (!replayed.ok()) {
    // Free the locks of the incomplete attempt. The next one inherits its age.
    std::ignore = co_await transaction().Reconsider(cause());
    block_.Restart(cause());
    co_return replayed;
  }
  co_return co_await TryAfterReplay();
}

Task<absl::Status> Replayer::StepOfBlock::TryAfterReplay() {
  block_.Recovered();
  counters().same.Add();
  ++session().record.replays;
  co_return CheckCaughtUp(co_await RunOnce(&step_, &held_, &traced(), &summary_));
}

// TX-GIVE-WAY: the block may yet write, and rows that it has seen in a snapshot would then fail it.
// So it goes on in the present if its earlier results are the same there.
Task<absl::Status> Replayer::StepOfBlock::CatchUp(absl::Status outcome) {
  for (int tries = 0; tries < kCatchUpsMax && block_.may_catch_up() && MayRunAnew(outcome);
       ++tries) {
    if (!co_await ReplayBesideSnapshot()) break;
    held_.Forget();
    UndoOwnEffects();
    if (unused_work_) step_.step.work = unused_work_;
    outcome = co_await RepeatAfter(co_await TryAfterReplay());
  }
  co_return outcome;
}

bool Replayer::StepOfBlock::MayRunAnew(const absl::Status& outcome) const {
  return step_.step.kind != StepKind::kCommit && !held_.seen() && !traced().seen() && !Obstacle() &&
         step_.inputs.calls.empty() && (outcome.ok() || !IsAccident(outcome, &experiments()));
}

Task<bool> Replayer::StepOfBlock::ReplayBesideSnapshot() {
  SessionState& state = session();
  const Settings::Mark settings = state.settings.Save();
  const SessionSequences sequences = state.sequences;
  set_cause(absl::AbortedError(transaction().given_way()->cause.message()));
  state.sequences.UndoAttempt();
  block_.SetAside(step_.step);
  const bool same = (co_await RepeatStepsWithoutLongWaits()).ok();
  experiments().Probe(same ? "sql.reader_caught_up" : "sql.reader_stayed_in_snapshot");
  Restore(step_);
  if (same) {
    block_.DropAside();
    co_return true;
  }
  block_.ReturnToAside();
  state.sequences = sequences;
  state.settings.RollBackTo(settings);
  state.ApplySettings();
  co_return false;
}

Task<absl::Status> Replayer::StepOfBlock::RepeatStepsWithoutLongWaits() {
  if (!HasSteps(&block_.log())) co_return co_await RepeatSteps();
  // The attempt must not begin before its first catalog.
  CO_RETURN_IF_ERROR((co_await transaction().Catalog()).status());
  txn::Transaction& attempt = transaction().underlying();
  attempt.LimitLockWaits(kCatchUpWaitMax + 8 * session().database.world().network().round_trip(),
                         cause());
  CO_RETURN_IF_ERROR(co_await RepeatSteps());
  attempt.LimitLockWaits(runtime::Duration::max(), absl::OkStatus());
  co_return attempt.given_way() ? cause() : absl::OkStatus();
}

Task<absl::Status> Replayer::StepOfBlock::RepeatSteps() {
  KeptValues values(&session().database, &block_.log(), &step_, block_.is_explicit());
  VoidSteps void_steps(&session().database, &block_.log(), &values, &transaction());
  // Nothing is logged during a replay, so the steps stay in place.
  for (LoggedStep& step : block_.log().steps()) {
    if (step.action.apply) {
      step.action.apply(&transaction());
      continue;
    }
    values.BeginStep();
    Restore(step);
    CO_ASSIGN_OR_RETURN(const bool is_void, co_await void_steps.MayLeaveOut(&step));
    CO_RETURN_IF_ERROR(co_await (is_void ? LeaveOut(&step) : Repeat(&step, &values, &void_steps)));
  }
  values.BeginStep();
  using Verdict = ExplicitLocks::Verdict;
  CO_ASSIGN_OR_RETURN(const Verdict verdict, co_await block_.RegainExplicitLocks());
  if (verdict == Verdict::kHeld) co_return absl::OkStatus();
  co_return GiveUp(
      cause(), absl::StrCat("it has lost an explicit lock, which another ",
                            verdict == Verdict::kTaken ? "has" : "may have", " held meanwhile"));
}

Task<absl::Status> Replayer::StepOfBlock::Repeat(LoggedStep* step, KeptValues* values,
                                                 VoidSteps* void_steps) {
  TracedResults results(nullptr, BlockLog::kResultBytesMax);
  StepInputs::Summary summary;
  const absl::Status status = co_await RunOnce(step, &results, &results, &summary);
  Digest outcome = OutcomeOf(status, &results, summary.effects);
  outcome.Shrink();
  step->outcome.Shrink();
  const bool same = results.is_whole() && outcome == step->outcome &&
                    (!status.ok() || session().settings.AreAsAt(step->settings_after) ||
                     experiments().Without("TX-REPLAY/settings"));
  absl::Status stopped = co_await runtime::Yield();
  if (stopped.ok() && absl::IsAborted(status)) stopped = status;
  void_steps->NoteRepeated(*step, summary);
  CO_ASSIGN_OR_RETURN(
      const KeptValues::Verdict verdict,
      co_await values->EndStep(std::move(stopped), std::move(summary), &transaction()));
  if (verdict == KeptValues::Verdict::kTooOld) co_return cause();
  if (same && verdict == KeptValues::Verdict::kRight) {
    experiments().Probe("sql.replay.step_repeated");
    co_return absl::OkStatus();
  }
  experiments().Probe("sql.replay.result_changed");
  counters().changed.Add();
  if (isolation() == Isolation::kSerializable)
    block_.learner().BlameChange(&block_.log(), *step, step_);
  co_return Stop(cause(), DescribeChange(step->step, status));
}

Task<absl::Status> Replayer::StepOfBlock::LeaveOut(const LoggedStep* step) {
  SessionSequences& sequences = session().sequences;
  for (const auto& [sequence, value] : step->current_values)
    sequences.Change(sequences.last = sequence).value = value;
  // The first query of such a block fixes the snapshot of all others.
  if (isolation() != Isolation::kRepeatableRead || !step->snapshot) co_return absl::OkStatus();
  co_return (co_await transaction().BeginQuery()).status();
}

void Replayer::StepOfBlock::Restore(const LoggedStep& step) const {
  session().settings.RollBackTo(step.settings);
  session().ApplySettings();
  session().request.statement_start = step.statement_start;
  transaction().RefuseWrites(step.read_only);
  transaction().reader().RepeatStatementAt(step.snapshot);
}

void Replayer::StepOfBlock::Log(const absl::Status& status) {
  const SessionState& state = session();
  BlockLog& log = block_.log();
  const StepKind kind = step_.step.kind;
  if (log.obstacle() || kind == StepKind::kLookup || kind == StepKind::kCommit) return;
  if (transaction().is_snapshot() && transaction().begun()) return;
  // Such a step has left nothing in the transaction, and relies on none of its locks.
  // But a replay takes back all sequence values since the first logged step.
  const bool drew = !step_.inputs.sequence_values.empty() || !step_.inputs.calls.empty();
  const bool has_read = block_.begun() || transaction().uses_names();
  if (!has_read && kind != StepKind::kPortal && !(drew && HasSteps(&log))) return;
  if (!status.ok() && traced().seen()) {
    log.Drop("a statement failed after it had sent rows");
  } else if (!status.ok() && IsAccident(status, &experiments())) {
    return;
  } else if (kind == StepKind::kUnrepeatable) {
    log.Drop(absl::StrCat("it ran ", QuoteStatement(state.record.query)));
  } else if (!state.settings.effects().replay && block_.begun()) {
    log.Drop("isochron.replay was off");
  } else {
    // A snapshot that follows a lock must show all that the lock's earlier holders have written.
    if (!had_begun_) step_.snapshot = transaction().reader().statement_snapshot();
    step_.ran_after = step_.drawn_after;
    if (block_.has_savepoints()) step_.current_values = CurrentValuesAfter(step_, state.sequences);
    step_.settings_after = state.settings.Save();
    step_.shows_values = !status.ok() || traced().has_values() || summary_.effects != Digest() ||
                         !state.settings.AreAsAt(step_.settings);
    step_.outcome = OutcomeOf(status, &traced(), summary_.effects);
    if (step_.step.statement == state.request.statement.get())
      step_.statement = state.request.statement;
    log.Add(std::move(step_), traced().bytes());
  }
}

}  // namespace sql
