#include "sql/engine/wire/client_channel.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/done.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/sleep.h"
#include "sql/engine/types/error.h"

namespace sql::wire {
namespace {

using runtime::Task;

namespace {

Task<absl::Status> AwaitSent(runtime::Event* sent) { co_return co_await sent->Wait(); }

}  // namespace

constexpr size_t kReadBytesMax = 65536;
// Even while memory is tight, a message up to this size is read without a claim.
constexpr size_t kUnclaimedBytesMax = 8 << 10;

// By this time after its arrival, a message has been parsed.
constexpr runtime::Duration kMessageSettlesAfter = std::chrono::milliseconds(500);

// A message is copied twice. A text also becomes trees, and a very long one claims those itself.
size_t MemoryForMessage(size_t bytes) {
  constexpr size_t kTreeBytesPerByte = 32;
  constexpr size_t kTreeBytesMax = 16 << 20;
  return (3 * bytes) + std::min(kTreeBytesPerByte * bytes, kTreeBytesMax);
}

}  // namespace

absl::Status ClientChannel::End(absl::Status reason) {
  if (status_.ok()) status_ = reason;
  return reason;
}

absl::Status ClientChannel::JoinLoop(runtime::CancelScope* connection) {
  connection_ = connection;
  const absl::Status joined = stream_.JoinLoop();
  if (joined.ok()) return joined;
  gone_ = true;
  return End(joined);
}

Task<absl::StatusOr<StartupPacket>> ClientChannel::NextStartupPacket() {
  while (true) {
    const absl::StatusOr<std::optional<absl::string_view>> packet = in_.NextPacket();
    if (!packet.ok()) co_return End(packet.status());
    if (packet->has_value()) {
      absl::StatusOr<StartupPacket> read = ReadStartupPacket(**packet);
      if (!read.ok()) End(read.status()).IgnoreError();
      co_return read;
    }
    const absl::StatusOr<std::string> bytes = co_await stream_.Read(kReadBytesMax);
    CO_ASSIGN_OR_RETURN(const bool more, Receive(bytes, co_await runtime::CurrentCancelScope()));
    if (!more) co_return End(absl::UnavailableError("the client has closed the connection"));
  }
}

absl::StatusOr<std::optional<ClientMessage>> ClientChannel::NextBuffered() {
  RETURN_IF_ERROR(status_);
  if (claim_.held() && !claim_is_for_next_) {
    claim_.Release();
    if (settling_.running()) settling_.Stop();
  }
  lacks_claim_ = LacksClaim();
  if (lacks_claim_) return std::nullopt;
  absl::StatusOr<std::optional<ClientMessage>> message = in_.Next();
  if (!message.ok()) End(message.status()).IgnoreError();
  if (message.ok() && message->has_value() && std::exchange(claim_is_for_next_, false))
    runtime::Executor::Current().StartTimer(settling_, runtime::Now() + kMessageSettlesAfter);
  return message;
}

bool ClientChannel::LacksClaim() const {
  const size_t bytes = in_.NextBodyBytes();
  return bytes > kUnclaimedBytesMax && !claim_is_for_next_ &&
         runtime::MemoryGauge::Current() != nullptr &&
         (bytes > kLargeValue || runtime::IsMemoryTight());
}

Task<absl::Status> ClientChannel::ClaimOrRefuse() {
  using runtime::MemoryGauge;
  constexpr runtime::MemoryPurpose kPurpose = runtime::MemoryPurpose::kMessage;
  MemoryGauge* const gauge = MemoryGauge::Current();
  const size_t bytes = MemoryForMessage(in_.NextBodyBytes());
  const std::function<bool()> claim = [this, gauge, bytes] {
    return claim_.Try(gauge, kPurpose, bytes);
  };
  // The rest of a refused batch or COPY finds the deadline passed, and does not wait again.
  if (!claim_deadline_ || runtime::Now() > *claim_deadline_ + MemoryGauge::kPatience)
    claim_deadline_ = runtime::Now() + MemoryGauge::kPatience;
  const runtime::MonotonicTime deadline = *claim_deadline_;
  if (bytes < gauge->marks().exhausted && (gauge->waiting(kPurpose) > 0 || !claim())) {
    const absl::Status waited = co_await gauge->Wait(kPurpose, claim, deadline);
    if (!absl::IsResourceExhausted(waited)) CO_RETURN_IF_ERROR(waited);
  }
  claim_is_for_next_ = claim_.held();
  if (claim_.held() || runtime::Now() < deadline) claim_deadline_.reset();
  if (!claim_.held()) in_.RefuseNext();
  co_return absl::OkStatus();
}

Task<absl::StatusOr<ClientMessage>> ClientChannel::Next() {
  while (true) {
    CO_ASSIGN_OR_RETURN(const std::optional<ClientMessage> message, NextBuffered());
    if (message.has_value()) co_return *message;
    if (lacks_claim_) {
      CO_RETURN_IF_ERROR(co_await ClaimOrRefuse());
      continue;
    }
    in_.Trim();
    const absl::StatusOr<std::string> bytes = co_await stream_.Read(kReadBytesMax);
    CO_ASSIGN_OR_RETURN(const bool more, Receive(bytes, co_await runtime::CurrentCancelScope()));
    if (!more) co_return ClientMessage{.type = ClientMessageType::kTerminate};
    // A fast sender never makes this task wait.
    if (bytes->size() == kReadBytesMax) (void)co_await runtime::Yield();
  }
}

absl::StatusOr<bool> ClientChannel::Receive(const absl::StatusOr<std::string>& bytes,
                                            const runtime::CancelScope* reader) {
  if (!bytes.ok()) {
    if (reader != nullptr && reader->cancelled()) return bytes.status();
    gone_ = true;
    return End(bytes.status());
  }
  in_.Append(*bytes);
  gone_ = bytes->empty();
  return !gone_;
}

Task<absl::Status> ClientChannel::Flush() {
  if (out_.size() == 0) return runtime::Done(status_);
  if (!sending_) out_.Drop(stream_.WriteAtOnce(out_.bytes()));
  return out_.size() == 0 ? runtime::Done() : Send(out_.Take());
}

Task<void> ClientChannel::Interject(ErrorReport notice) {
  if (sending_ || !status_.ok()) co_return;
  ServerMessages message;
  message.Report(Severity::kNotice, notice, /*text=*/{});
  sent_.Reset();
  (co_await Send(message.Take())).IgnoreError();  // status() keeps the error.
  sent_.Set();
}

Task<absl::Status> ClientChannel::Send(std::string bytes) {
  // Only Interject() can be sending, and the connection's scope ends that too.
  if (sending_) CO_RETURN_IF_ERROR(co_await runtime::Under(connection_, AwaitSent(&sent_)));
  sending_ = true;
  const absl::Status sent = co_await runtime::Under(connection_, stream_.Write(std::move(bytes)));
  sending_ = false;
  if (sent.ok()) co_return sent;
  gone_ = true;
  co_return End(sent);
}

Task<absl::Status> ClientChannel::StartTls() {
  // Bytes that arrived with the request were not encrypted, so an attacker may have injected them.
  if (!in_.empty()) {
    co_return End(
        SqlError(sqlstate::kProtocolViolation, "received unencrypted data after SSL request"));
  }
  CO_RETURN_IF_ERROR(co_await Send("S"));
  const absl::Status started = co_await stream_.StartTls();
  if (started.ok()) co_return started;
  gone_ = true;  // The TLS layer has already reported the failure to the client.
  co_return End(started);
}

}  // namespace sql::wire
