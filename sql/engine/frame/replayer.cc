#include "sql/engine/frame/replayer.h"

#include <algorithm>
#include <array>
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
#include "sql/engine/frame/frame.h"
#include "sql/engine/frame/past_reads.h"
#include "sql/engine/frame/session_sequences.h"
#include "sql/engine/frame/step_of_block.h"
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

}  // namespace

bool Replayer::StepOfBlock::IsAccident(const absl::Status& error,
                                       runtime::Experiments* experiments) {
  // RAISE gives this code with any SQLSTATE.
  if (absl::IsInvalidArgument(error) && !experiments->Without("TX-REPLAY/errors")) return false;
  constexpr std::array kPrefixes = {"08", "40", "53", "55P03", "57", "58", "72", "XX"};
  const std::string state = ReportOf(error).sqlstate;
  return std::ranges::any_of(kPrefixes, [&](const char* each) { return state.starts_with(each); });
}

bool Replayer::StepOfBlock::HasSteps(BlockLog* log) {
  return std::ranges::any_of(log->steps(),
                             [](const LoggedStep& step) { return !step.action.apply; });
}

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
  CO_RETURN_IF_ERROR(co_await StepOfBlock::CatchUpBefore(step.kind, caller));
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
  co_return status.ok() ? status : current.WithHintOfOldCatalog(std::move(status));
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
  for (size_t i = old_notices; i < state.notices.size(); ++i) {
    if (!IsNoteOfPresent(state.notices[i])) summary->effects.Add(state.notices[i]);
  }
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
