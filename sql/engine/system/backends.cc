// The functions with which a session waits, and acts on other sessions.
#include "sql/engine/system/backends.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "sql/engine/catalog/objects/standby_errors.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/frame/shared/cluster_sessions.h"
#include "sql/engine/frame/transaction/transaction_block.h"
#include "sql/engine/system/system_tables.h"
#include "sql/engine/system/time_values.h"

namespace sql {

using runtime::Task;

absl::Status CheckRightToSignal(const Catalog& catalog, const std::string& user,
                                SessionSignal signal) {
  const Rights rights(catalog);
  const Role* const role = catalog.FindRole(user);
  const bool cancels = signal == SessionSignal::kCancel;
  if (role == nullptr || role->attributes.superuser) {
    return rights.RequireSuperuser(cancels ? "cancel superuser query"
                                           : "terminate superuser process");
  }
  if (rights.HasRightsOf(role->id) || rights.HasRightsOf(kSignalBackendRole))
    return absl::OkStatus();
  return SqlError(sqlstate::kInsufficientPrivilege,
                  absl::StrCat("must be a member of the role whose ",
                               cancels ? "query is being canceled" : "process is being terminated",
                               " or member of pg_signal_backend"));
}

namespace {

// The argument is a number of seconds, an interval, or the time at which to wake.
double SecondsToSleep(TypeId type, const Datum& value, const Frame& frame) {
  if (type == TypeId::kDouble) return value.real();
  if (type == TypeId::kInterval) {
    const Interval& length = value.interval();
    return (30.0 * length.months + length.days) * 86'400 +
           static_cast<double>(length.microseconds) / 1e6;
  }
  const int64_t now = TimestamptzValue(frame.session().database.Now()).integer();
  return (static_cast<double>(value.integer()) - static_cast<double>(now)) / 1e6;
}

Task<absl::StatusOr<Datum>> SleepSeconds(const Function* self, Row arguments, Frame* frame) {
  constexpr double kSecondsMax = 1e9;
  const double wanted = SecondsToSleep(self->arguments[0].id, arguments[0], *frame);
  const double seconds =
      frame->session().inputs.repeating() ? 0 : std::clamp(wanted, 0.0, kSecondsMax);
  // TX-READ-AHEAD: the time to sleep may come from an outdated row.
  if (frame->transaction() != nullptr)
    CO_RETURN_IF_ERROR(co_await frame->transaction()->PassGate(txn::Effect::kLongWork));
  CO_RETURN_IF_ERROR(co_await runtime::SleepFor(
      std::chrono::duration_cast<runtime::Duration>(std::chrono::duration<double>(seconds))));
  co_return VoidValue();
}

Task<absl::StatusOr<Datum>> NotifyChannel(const Function*, Row arguments, Frame* frame) {
  if (frame->session().on_standby) co_return RefusedOnStandby("NOTIFY");
  const auto text = [](const Datum& value) { return value.is_null() ? "" : value.text(); };
  SqlTransaction& transaction = *frame->transaction();
  CO_RETURN_IF_ERROR(transaction.channel_commands().Add(
      &frame->session().channels, frame->process_id(),
      {syntax::ChannelCommand::Kind::kNotify, text(arguments[0]), text(arguments[1])}));
  if (frame->block().open()) CO_RETURN_IF_ERROR(co_await transaction.reader().FixSnapshot());
  transaction.Begin();
  co_return VoidValue();
}

// pg_cancel_backend(pid) and pg_terminate_backend(pid [, milliseconds to wait]).
Task<absl::StatusOr<Datum>> SendSignal(Frame* frame, SessionSignal signal, Row arguments) {
  NodeShared* const node = &frame->session().database.shared();
  constexpr runtime::Duration kPollEvery = std::chrono::milliseconds(5);
  const auto warn = [frame](std::string message) {
    frame->notices().push_back({.sqlstate = "01000", .message = std::move(message)});
    return Datum(false);
  };
  const auto process_id = static_cast<int32_t>(arguments[0].integer());
  const int64_t timeout = arguments.size() > 1 ? arguments[1].integer() : 0;
  if (timeout < 0) co_return SqlError("22003", "\"timeout\" must not be negative");
  if (const std::optional<SessionRecord> other = co_await node->FindSession(process_id))
    CO_RETURN_IF_ERROR(CheckRightToSignal(frame->catalog(), other->user, signal));
  if (!co_await node->Signal(process_id, signal)) {
    co_return warn(absl::StrCat("PID ", process_id, " is not a session of this node"));
  }
  const runtime::MonotonicTime signalled = runtime::Now();
  while (timeout > 0 && co_await node->Signal(process_id, SessionSignal::kNone)) {
    if ((runtime::Now() - signalled) / std::chrono::milliseconds(1) >= timeout) {
      co_return warn(absl::StrCat("backend with PID ", process_id, " did not terminate within ",
                                  timeout, " milliseconds"));
    }
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(kPollEvery));
  }
  co_return Datum(true);
}

template <SessionSignal kSignal>
Task<absl::StatusOr<Datum>> SignalBackend(const Function*, Row arguments, Frame* frame) {
  return SendSignal(frame, kSignal, std::move(arguments));
}

Task<absl::StatusOr<Datum>> BlockersOfBackend(const Function*, Row arguments, Frame* frame) {
  return FindBlockers(std::move(arguments), &frame->session().database, frame);
}

constexpr FunctionEntry kBackendFunctions[] = {
    {"pg_sleep(float8) void", SleepSeconds},
    {"pg_sleep_for(interval) void", SleepSeconds, 0, runtime::Level::k4},
    {"pg_sleep_until(timestamptz) void", SleepSeconds, 0, runtime::Level::k4},
    {"pg_notify(text, text) void", NotifyChannel, kInTransaction | kTakesNulls},
    {"pg_blocking_pids(int4) int4[]", BlockersOfBackend, kRecorded, runtime::Level::k2},
    {"pg_isolation_test_session_is_blocked(int4, int4[]) bool", BlockersOfBackend, kRecorded,
     runtime::Level::k2},
    {"pg_cancel_backend(int4) bool", SignalBackend<SessionSignal::kCancel>,
     kLastingEffect | kRecorded | kSignalsSession},
    {"pg_terminate_backend(int4) bool", SignalBackend<SessionSignal::kTerminate>,
     kLastingEffect | kRecorded | kSignalsSession},
    {"pg_terminate_backend(int4, int8) bool", SignalBackend<SessionSignal::kTerminate>,
     kLastingEffect | kRecorded | kSignalsSession},
};

}  // namespace

FunctionEntries BackendFunctions() { return kBackendFunctions; }

}  // namespace sql
