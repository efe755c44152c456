#include "sql/wire/client_channel.h"

#include <optional>
#include <string>
#include <utility>

#include "runtime/sleep.h"
#include "runtime/status_macros.h"
#include "sql/types/error.h"

namespace sql::wire {
namespace {

using runtime::Task;

namespace {

Task<absl::Status> AwaitSent(runtime::Event* sent) { co_return co_await sent->Wait(); }

}  // namespace

constexpr size_t kReadBytesMax = 65536;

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
    CO_ASSIGN_OR_RETURN(const bool more, co_await Receive());
    if (!more) co_return End(absl::UnavailableError("the client has closed the connection"));
  }
}

Task<absl::StatusOr<ClientMessage>> ClientChannel::Next() {
  while (true) {
    CO_RETURN_IF_ERROR(status_);
    const absl::StatusOr<std::optional<ClientMessage>> message = in_.Next();
    if (!message.ok()) co_return End(message.status());
    if (message->has_value()) co_return **message;
    CO_ASSIGN_OR_RETURN(const bool more, co_await Receive());
    if (!more) co_return ClientMessage{.type = ClientMessageType::kTerminate};
  }
}

Task<absl::StatusOr<bool>> ClientChannel::Receive() {
  const absl::StatusOr<std::string> bytes = co_await stream_.Read(kReadBytesMax);
  if (!bytes.ok()) {
    const runtime::CancelScope* const reader = co_await runtime::CurrentCancelScope();
    if (reader != nullptr && reader->cancelled()) co_return bytes.status();
    gone_ = true;
    co_return End(bytes.status());
  }
  in_.Append(*bytes);
  // A fast sender never makes this task wait.
  if (bytes->size() == kReadBytesMax) (void)co_await runtime::Yield();
  gone_ = bytes->empty();
  co_return !gone_;
}

Task<absl::Status> ClientChannel::Flush() {
  if (out_.size() == 0) co_return status_;
  co_return co_await Send(out_.Take());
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
