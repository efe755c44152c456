// The functions and views of a standby cluster (sql/services/standby).
#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/deadline.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/frame/transaction/transaction_block.h"
#include "sql/engine/system/time_values.h"
#include "sql/engine/views/view_rows.h"
#include "sql/services/audit/auditing.h"
#include "sql/services/changes/lsn.h"
#include "sql/services/standby/promotion.h"
#include "sql/services/standby/registration.h"
#include "sql/services/standby/standby_rows.h"
#include "sql/services/standby/start.h"
#include "sql/services/subscriptions/connection_string.h"

namespace sql {
namespace standby {

using runtime::Task;
using runtime::Timestamp;

namespace {

// --- Starting and promoting ---

// Only a superuser may start or promote a standby. A grant is not enough, because a start replaces
// all roles, and a promotion ends the replication for good.
Task<absl::Status> AdmitStandbyCall(const Function* self, Frame* frame) {
  CO_RETURN_IF_ERROR(Rights(frame->catalog()).RequireSuperuser("start or promote a standby"));
  AuditRecord record{.event = "standby", .command = self->name + "()"};
  co_return co_await AuditRequest(frame, std::move(record));
}

Task<absl::StatusOr<Datum>> CallStartStandby(const Function* self, Row arguments, Frame* frame) {
  if (frame->block().is_explicit()) {
    co_return SqlError(sqlstate::kActiveTransaction,
                       "isochron.start_standby() cannot run inside a transaction block");
  }
  CO_RETURN_IF_ERROR(co_await AdmitStandbyCall(self, frame));
  CO_ASSIGN_OR_RETURN(
      std::string result,
      co_await StartStandby(&frame->session().database, arguments[0].text(), frame->user()));
  co_return Datum(std::move(result));
}

Task<absl::StatusOr<Datum>> CallPromoteStandby(const Function* self, Row arguments, Frame* frame) {
  CO_RETURN_IF_ERROR(co_await AdmitStandbyCall(self, frame));
  LoopShared& database = frame->session().database;
  const bool force = !arguments.empty() && arguments[0].boolean();
  CO_ASSIGN_OR_RETURN(const JobId job, co_await StartPromotion(&database, force, frame->user()));
  CO_ASSIGN_OR_RETURN(std::string result, co_await database.jobs().Await(job));
  co_return Datum(std::move(result));
}

Task<absl::StatusOr<Datum>> CallPgPromote(const Function* self, Row arguments, Frame* frame) {
  constexpr int64_t kDefaultSeconds = 60;
  CO_RETURN_IF_ERROR(co_await AdmitStandbyCall(self, frame));
  LoopShared& database = frame->session().database;
  const int64_t seconds = arguments.size() > 1 ? arguments[1].integer() : kDefaultSeconds;
  if (frame->session().on_standby && seconds <= 0)
    co_return SqlError("22003", "\"wait_seconds\" must not be negative or zero");
  CO_ASSIGN_OR_RETURN(const JobId job,
                      co_await StartPromotion(&database, /*force=*/false, frame->user()));
  if (!arguments.empty() && !arguments[0].boolean()) co_return Datum(true);
  absl::StatusOr<std::string> result =
      co_await runtime::WithTimeout(std::chrono::seconds(seconds), database.jobs().Await(job));
  if (absl::IsDeadlineExceeded(result.status())) {
    frame->Warn(sqlstate::kWarning, "the promotion goes on; see isochron.jobs");
    co_return Datum(false);
  }
  CO_RETURN_IF_ERROR(result.status());
  frame->notices().push_back({.sqlstate = "00000", .message = *std::move(result)});
  co_return Datum(true);
}

// --- The position ---

Task<absl::StatusOr<std::optional<StandbyState>>> StateFor(const Frame* frame) {
  return ReadStandby(&frame->session().database.gateway());
}

Datum TimeOrNull(std::optional<Timestamp> time) {
  return TimestamptzValue(time.value_or(Timestamp::Min()));
}

Datum PositionOf(const StandbyState& state) {
  const std::optional<Timestamp> as_of = state.as_of();
  return as_of ? changes::LsnDatum(*as_of) : Datum();
}

Task<absl::StatusOr<Datum>> ReplayedPosition(const Function*, Row, Frame* frame) {
  CO_ASSIGN_OR_RETURN(const std::optional<StandbyState> state, co_await StateFor(frame));
  co_return state ? PositionOf(*state) : Datum();
}

Task<absl::StatusOr<Datum>> LastReplayedCommit(const Function*, Row, Frame* frame) {
  CO_ASSIGN_OR_RETURN(const std::optional<StandbyState> state, co_await StateFor(frame));
  co_return state ? TimeOrNull(state->record.last_commit) : Datum();
}

// --- Views ---

Task<absl::Status> FillStandby(Frame* frame, ViewRows* rows) {
  LoopShared& database = frame->session().database;
  CO_ASSIGN_OR_RETURN(const std::optional<StandbyState> state, co_await StateFor(frame));
  if (!state) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(const std::string trouble, co_await TroubleOf(&database.jobs(), &*state));
  const StandbyRecord& record = state->record;
  const runtime::Duration lag = database.Now() - state->as_of().value_or(record.copied_at);
  const char* const phase = state->as_of() ? "following" : "copying";
  rows->Add(
      {{"state", Text(record.promoted ? "promoted" : phase)},
       {"as_of", TimeOrNull(state->as_of())},
       {"lag", record.promoted ? Datum() : IntervalValue(std::max(lag, runtime::Duration(0)))},
       {"error", TextOrNull(trouble)},
       {"ranges", record.pieces ? Number(*record.pieces) : Datum()},
       {"ranges_copied",
        record.pieces ? Number(*record.pieces - std::ssize(state->pieces)) : Datum()},
       {"source", Text(subscriptions::WithoutPassword(record.connection))},
       {"slot", Text(record.slot)},
       {"job", record.promoted ? Datum() : Number(state->progress.job)},
       {"promoted", TimeOrNull(record.promoted)}});
  co_return absl::OkStatus();
}

// As in PostgreSQL, pg_stat_wal_receiver has a row while the standby receives the stream.
Task<absl::Status> FillWalReceiver(Frame* frame, ViewRows* rows) {
  CO_ASSIGN_OR_RETURN(const std::optional<StandbyState> state, co_await StateFor(frame));
  if (!state || state->record.promoted || !state->as_of()) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(const std::string trouble,
                      co_await TroubleOf(&frame->session().database.jobs(), &*state));
  if (!trouble.empty()) co_return absl::OkStatus();
  const subscriptions::Progress& progress = state->progress;
  rows->AddNulls();
  rows->Amend({{"pid", Number(progress.process_id)}});
  if (!Rights(frame->catalog()).HasRightsOf(kReadAllStatsRole)) co_return absl::OkStatus();
  const auto once_heard = [](Timestamp time) {
    return time == Timestamp(0) ? Datum() : TimestamptzValue(time);
  };
  const Datum position = PositionOf(*state);
  rows->Amend({{"status", Text("streaming")},
               {"receive_start_lsn", changes::LsnDatum(state->record.copied_at)},
               {"receive_start_tli", Number(1)},
               {"written_lsn", position},
               {"flushed_lsn", position},
               {"received_tli", Number(1)},
               {"last_msg_send_time", once_heard(progress.sent)},
               {"last_msg_receipt_time", once_heard(progress.heard)},
               {"latest_end_lsn", position},
               {"latest_end_time", TimeOrNull(state->as_of())},
               {"slot_name", Text(state->record.slot)},
               {"conninfo", Text(subscriptions::WithoutPassword(state->record.connection))}});
  co_return absl::OkStatus();
}

constexpr unsigned kSteersStandby = kLastingEffect | kUnrepeatable | kAuditsItself;

constexpr FunctionEntry kStandbyFunctions[] = {
    {"start_standby(connection text) text", CallStartStandby, kSteersStandby},
    {"promote_standby(force bool = false) text", CallPromoteStandby, kSteersStandby},
};

constexpr FunctionEntry kRecoveryFunctions[] = {
    {"pg_promote(wait bool = true, wait_seconds int4 = 60) bool", CallPgPromote, kSteersStandby,
     runtime::Level::k3},
    {"pg_last_xact_replay_timestamp() timestamptz", LastReplayedCommit, kRecorded,
     runtime::Level::k3},
    {"pg_last_wal_receive_lsn() pg_lsn", ReplayedPosition, kRecorded, runtime::Level::k2},
    {"pg_last_wal_replay_lsn() pg_lsn", ReplayedPosition, kRecorded, runtime::Level::k2},
};

// clang-format off
constexpr SystemView kStandbyViews[] = {
    {15080, "isochron", "standby",
     "state text, as_of timestamptz, lag interval, error text, ranges int8, ranges_copied int8, "
     "source text, slot text, job int8, promoted timestamptz",
     FillStandby, 0, {}, runtime::Level::k3},
    {12424, "pg_catalog", "pg_stat_wal_receiver",
     "pid int4, status text, receive_start_lsn pg_lsn, receive_start_tli int4, "
     "written_lsn pg_lsn, flushed_lsn pg_lsn, received_tli int4, last_msg_send_time timestamptz, "
     "last_msg_receipt_time timestamptz, latest_end_lsn pg_lsn, latest_end_time timestamptz, "
     "slot_name text, sender_host text, sender_port int4, conninfo text",
     FillWalReceiver, 0, {}, runtime::Level::k2},
};
// clang-format on

}  // namespace
}  // namespace standby

FunctionEntries StandbyFunctions() { return standby::kStandbyFunctions; }
FunctionEntries RecoveryFunctions() { return standby::kRecoveryFunctions; }
SystemViews StandbyViews() { return standby::kStandbyViews; }

}  // namespace sql
