#include "sql/services/changes/sender.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "runtime/base/backoff.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "runtime/tasks/task_scope.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/services/changes/slots.h"
#include "sql/services/changes/stream_messages.h"

namespace sql::changes {

using runtime::Duration;
using runtime::Task;
using runtime::Timestamp;

namespace {

// The pause between windows doubles while they are empty.
constexpr Duration kPauseMin = std::chrono::milliseconds(20);
constexpr Duration kPauseMax = std::chrono::milliseconds(200);
// The interval of keepalives, and of the slot's renewals.
constexpr Duration kBeat = std::chrono::seconds(1);
constexpr size_t kMessagesAtAStretch = 256;

// One task writes to the client at a time. Beside it, one reads and one renews the slot.
class Sender {
 public:
  Sender(Frame* frame, MessageStream* stream, Slot* slot, ResultSink* sink,
         runtime::CancelScope* parent)
      : frame_(*frame), stream_(*stream), slot_(slot), sink_(*sink), running_(parent) {}

  Task<absl::Status> Run() {
    CO_RETURN_IF_ERROR(co_await sink_.BeginCopyOut({.both_ways = true}));
    runtime::TaskScope beside(runtime::Executor::Current(), &running_);
    beside.Spawn(Listen());
    if (slot_ != nullptr) beside.Spawn(KeepSlot());
    running_.Cancel(co_await runtime::Under(&running_, SendWindows()));
    co_await beside.Close();
    if (!client_done_) co_return running_.reason();
    co_return co_await sink_.EndCopyOut();
  }

 private:
  Timestamp Now() const { return frame_.session().database.Now(); }

  // Returns only with an error.
  Task<absl::Status> SendWindows() {
    CO_RETURN_IF_ERROR(co_await SendKeepalive());
    for (runtime::Backoff idle(2 * kPauseMin, kPauseMax);;) {
      CO_RETURN_IF_ERROR(co_await ReadWindow());
      CO_ASSIGN_OR_RETURN(const size_t sent, co_await SendMessages());
      CO_RETURN_IF_ERROR(co_await SendKeepalive());
      if (sent > 0) idle.Reset();
      CO_RETURN_IF_ERROR(co_await runtime::SleepFor(sent > 0 ? kPauseMin : idle.Next()));
    }
  }

  Task<absl::Status> ReadWindow() {
    // Commits up to this timestamp have ended their commit wait, so the read seldom waits.
    const Timestamp past = frame_.session().database.catalogs().truetime().Now().earliest;
    runtime::TaskScope meanwhile(runtime::Executor::Current(), &running_);
    meanwhile.Spawn(KeepClientWaiting());
    const absl::Status read = co_await stream_.ReadWindow(past);
    co_await meanwhile.Close();
    co_return ExplainLostHistory(read, stream_.passed());
  }

  Task<void> KeepClientWaiting() {
    while ((co_await runtime::SleepFor(kBeat)).ok()) {
      if (const absl::Status sent = co_await SendKeepalive(); !sent.ok()) running_.Cancel(sent);
    }
  }

  Task<absl::StatusOr<size_t>> SendMessages() {
    for (size_t sent = 0;;) {
      CO_ASSIGN_OR_RETURN(const std::optional<StreamMessage> message, stream_.Next());
      if (!message) co_return sent;
      const Lsn lsn = message->describes ? 0 : message->lsn;
      CO_RETURN_IF_ERROR(co_await sink_.PutCopyData(DataMessage(lsn, Now(), message->data)));
      if (runtime::Now() > asked_ + kBeat) CO_RETURN_IF_ERROR(co_await SendKeepalive());
      if (++sent % kMessagesAtAStretch == 0) CO_RETURN_IF_ERROR(co_await runtime::Yield());
    }
  }

  // CS-WINDOW: a client may confirm the position of a keepalive, so all below it must be sent.
  Task<absl::Status> SendKeepalive() {
    const bool wants_reply = runtime::Now() > asked_ + kBeat;
    if (wants_reply) asked_ = runtime::Now();
    CO_RETURN_IF_ERROR(co_await sink_.PutCopyData(
        KeepaliveMessage(LsnAfter(stream_.passed()), Now(), wants_reply)));
    co_return co_await sink_.FlushCopyData();
  }

  Task<void> Listen() {
    while (!running_.cancelled()) {
      const absl::StatusOr<std::optional<std::string>> data = co_await sink_.CopyData();
      client_done_ = data.ok() && !data->has_value();
      if (client_done_) co_return running_.Cancel();
      const absl::Status heard = data.ok() ? Hear(**data) : data.status();
      if (!heard.ok()) running_.Cancel(heard);
    }
  }

  absl::Status Hear(const std::string& message) {
    replied_ = Now();
    ASSIGN_OR_RETURN(const Lsn flushed, ReadStatusUpdate(message));
    if (slot_ != nullptr) {
      slot_->confirmed = std::clamp(TimestampAt(flushed), slot_->confirmed, stream_.passed());
    }
    return absl::OkStatus();
  }

  bool HasTimedOut() const {
    const absl::StatusOr<Datum> setting =
        FromText({TypeId::kInterval}, frame_.Setting("wal_sender_timeout").value_or(""), {});
    if (!setting.ok() || setting->interval() == Interval()) return false;
    return Now() - replied_ > std::chrono::days(setting->interval().days) +
                                  std::chrono::microseconds(setting->interval().microseconds);
  }

  Task<void> KeepSlot() {
    do {
      // Only the end of the connection interrupts a write to a client that has stopped reading.
      if (HasTimedOut()) frame_.session().record.terminate();
      slot_->progress = {frame_.session().record.application_name, stream_.passed(), replied_};
      const absl::Status renewed = co_await RenewSlot(&frame_, *slot_);
      if (HasState(renewed, sqlstate::kObjectInUse)) running_.Cancel(renewed);
    } while ((co_await runtime::SleepFor(kBeat)).ok());
  }

  Frame& frame_;
  MessageStream& stream_;
  Slot* const slot_;
  ResultSink& sink_;
  runtime::CancelScope running_;
  bool client_done_ = false;
  Timestamp replied_ = Now();
  // When a keepalive last asked for a reply. The first one asks, so that a subscriber which fails
  // at its first transaction has confirmed all earlier ones.
  runtime::MonotonicTime asked_ = runtime::Now() - 2 * kBeat;
};

}  // namespace

Task<absl::Status> SendStream(Frame* frame, MessageStream* stream, Slot* slot, ResultSink* sink) {
  Sender sender(frame, stream, slot, sink, co_await runtime::CurrentCancelScope());
  co_return co_await sender.Run();
}

}  // namespace sql::changes
