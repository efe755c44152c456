#include "sql/services/subscriptions/stream_reader.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/sleep.h"
#include "sql/engine/types/error.h"
#include "sql/services/subscriptions/message_fields.h"

namespace sql::subscriptions {

using runtime::Task;

namespace {

constexpr runtime::Duration kConfirmEvery = std::chrono::milliseconds(200);
constexpr runtime::Duration kStreamSilenceMax = std::chrono::seconds(60);

}  // namespace

Task<absl::StatusOr<StreamReader::Message>> StreamReader::Next() {
  const runtime::MonotonicTime deadline = runtime::Now() + kStreamSilenceMax;
  absl::StatusOr<std::optional<std::string>> data =
      co_await runtime::WithDeadline(deadline, publisher_.ReceiveCopyData());
  if (!data.ok() && runtime::Now() >= deadline)
    co_return RaisedError({sqlstate::kConnectionFailure, "the publisher has stopped answering"});
  if (!data.ok()) co_return data.status();
  if (!data->has_value())
    co_return RaisedError({sqlstate::kConnectionFailure, "the publisher has ended the stream"});
  MessageFields fields(**data);
  const char type = fields.Letter();
  Message message{.lsn = fields.Number(8)};
  if (type == 'w') fields.Number(8);  // The end of the publisher's log.
  message.sent = PublisherTime(fields.Number(8));
  if (!fields.ok() || (type != 'w' && type != 'k')) co_return UnexpectedMessage();
  if (type == 'w') message.data = std::string(fields.rest());
  co_return message;
}

Task<void> StreamReader::KeepConfirming() {
  do {
    // The positions that are written, flushed and applied; no clock; the wish for an answer.
    const std::string position = NumberField(confirmed_, 8);
    std::string update = "r";
    update.append(position).append(position).append(position).append(8, '\0').append(1, '\1');
    if (!(co_await publisher_.SendCopyData(std::move(update))).ok()) co_return;
  } while ((co_await runtime::SleepFor(kConfirmEvery)).ok());
}

runtime::Timestamp PublisherTime(uint64_t microseconds) {
  constexpr uint64_t kMicrosecondsUntil2000 = 946'684'800'000'000;
  return runtime::Timestamp(static_cast<int64_t>(
      std::min<uint64_t>(microseconds + kMicrosecondsUntil2000, INT64_MAX / 1000) * 1000));
}

bool IsPassing(const absl::Status& error) {
  const std::string state = ReportOf(error).sqlstate;
  return state.starts_with("08") || state.starts_with("40") || state.starts_with("53") ||
         state.starts_with("57") || state == sqlstate::kObjectInUse ||
         state == sqlstate::kLockNotAvailable || state == sqlstate::kSnapshotTooOld;
}

}  // namespace sql::subscriptions
