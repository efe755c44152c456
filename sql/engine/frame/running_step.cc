#include "sql/engine/frame/running_step.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"
#include "runtime/world/experiments.h"
#include "sql/engine/coordination/held_locks.h"
#include "sql/engine/frame/forward_coding.h"
#include "sql/engine/frame/session_sequences.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/types/error.h"
#include "txn/gateway/session_errors.h"
#include "txn/kernel/lock_conflict.h"

namespace sql {

namespace {

constexpr char kWeakDeadlockPayload[] = "isochron.replay.deadlock";
constexpr char kRemedyPayload[] = "isochron.replay.remedy";

// A guest has only as many attempts as the session's node has given it ids.
int AttemptsOfSession(const SessionState& session) {
  return session.is_guest ? forward::kAttemptsMax : session.database.options().attempts_max;
}

}  // namespace

RunningStep::RunningStep(Frame* caller, StepInputs::Record* inputs, ResultSink* sink,
                         size_t traced_bytes)
    : Attempts(&caller->session().database.gateway(), AttemptsOfSession(caller->session())),
      caller_(*caller),
      inputs_(*inputs),
      traced_(sink, traced_bytes),
      old_settings_(caller->settings().Save()),
      old_notices_(caller->notices().size()) {
  session().locks.BeginAttempt();
}

std::optional<std::string> RunningStep::Obstacle() const {
  if (!inputs_.obstacle.empty() && !gateway().experiments().Without("TX-REPLAY/calls"))
    return inputs_.obstacle;
  if (!traced_.is_whole()) {
    return absl::StrCat("its results exceed ", BlockLog::kResultBytesMax >> 20, " MB");
  }
  // The command tag has taken the notices with it, and they would be sent twice.
  if (traced_.completed()) return "it has sent the results of a whole statement";
  return std::nullopt;
}

void RunningStep::Undo(const absl::Status& cause) {
  cause_ = cause;
  session().sequences.UndoAttempt();
  UndoOwnEffects();
}

void RunningStep::UndoOwnEffects() {
  traced_.StartOver();
  ForgetNotices();
  session().settings.RollBackTo(old_settings_);
  session().ApplySettings();
  session().locks.UndoAttempt();
  inputs_.keeps_old_values = gateway().experiments().Without("TX-REPLAY/values");
}

void RunningStep::ForgetNotices() const {
  std::vector<ErrorReport>& notices = caller_.notices();
  notices.resize(std::min(old_notices_, notices.size()));
}

absl::Status RunningStep::GiveUp(const absl::Status& cause, absl::string_view why) {
  return Stop(cause, session().settings.effects().replay ? why : "");
}

absl::Status RunningStep::CheckCaughtUp(absl::Status outcome) {
  if (absl::IsAborted(outcome) || traced_.caught_up()) return outcome;
  return Stop(cause_, "the statement now returns other rows than it has already sent");
}

absl::Status RunningStep::Stop(const absl::Status& cause, absl::string_view why) {
  absl::Status error = txn::FinalAbort(cause, why);
  const bool deadlock = txn::IsDeadlock(cause);
  if (!deadlock && !txn::ExplainsConflict(cause.message())) return error;
  const bool weak = isolation() != Isolation::kSerializable;
  if (weak && deadlock) error.SetPayload(kWeakDeadlockPayload, absl::Cord());
  const Remedy remedy = weak ? Remedy::kLockInOrder : RemedyForConflict();
  const std::string advice = DescribeRemedy(remedy, session().record.database);
  error.SetPayload(kRemedyPayload, absl::Cord(absl::string_view(advice)));
  return error;
}

absl::Status WithReplayOutcome(absl::Status error, const absl::Status& original) {
  const std::string why = txn::WhyFinal(original).value_or("");
  const auto remedy = original.GetPayload(kRemedyPayload);
  if (why.empty() && !remedy.has_value()) return error;
  ErrorReport report = ReportOf(error);
  if (!why.empty()) {
    absl::StrAppend(&report.detail, "\nThe node could not repeat the transaction: ", why, ".");
  }
  if (remedy.has_value())
    absl::StrAppend(&report.hint, report.hint.empty() ? "" : " ", std::string(*remedy));
  if (original.GetPayload(kWeakDeadlockPayload).has_value()) {
    report.sqlstate = sqlstate::kDeadlockDetected;
    report.message = "deadlock detected";
  }
  return SqlError(std::move(report));
}

}  // namespace sql
