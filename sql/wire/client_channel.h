// ClientChannel: a client's byte stream, as messages both ways.
//
// What is said gathers in out() until Flush(), so that the answer to a small query is one write.
//
// Cancellation: reads listen to the scope of who reads. Writes listen only to that of the connection: a
//               statement that is cancelled must not leave half a message behind.
// End:          once the client has gone, or nobody can say where its next message begins, status() is the
//               reason, and all calls give it.
#ifndef SQL_WIRE_CLIENT_CHANNEL_H_
#define SQL_WIRE_CLIENT_CHANNEL_H_

#include <cstddef>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/byte_stream.h"
#include "runtime/cancel_scope.h"
#include "runtime/task.h"
#include "sql/wire/client_messages.h"
#include "sql/wire/message_buffer.h"
#include "sql/wire/server_messages.h"

namespace sql::wire {

class ClientChannel {
 public:
  // `connection`: the scope that the connection lives under. Both outlive it.
  ClientChannel(runtime::ByteStream* stream, runtime::CancelScope* connection,
                size_t message_bytes_max)
      : stream_(*stream), connection_(connection), in_(message_bytes_max) {}

  // The views in what these give are good until the next call. A client that closes its side without a
  // word has said kTerminate. Cancelling the wait loses nothing, and is no end.
  runtime::Task<absl::StatusOr<StartupPacket>> NextStartupPacket();
  runtime::Task<absl::StatusOr<ClientMessage>> Next();

  // Whether the client has said already that its batch ends here.
  bool SyncIsNext() const { return in_.NextIs(ClientMessageType::kSync); }

  ServerMessages& out() { return out_; }
  runtime::Task<absl::Status> Flush();
  // To be called now and then where much is said.
  bool HasMuchToSay() const { return out_.size() >= kMuch; }

  // Answers a request for TLS, and begins it.
  runtime::Task<absl::Status> StartTls();
  // Answers such a request with no.
  runtime::Task<absl::Status> Decline() { return Send("N"); }

  // The client has logged in, and may now send messages of this size.
  void MarkAuthenticated(size_t message_bytes_max) {
    stream_.MarkAuthenticated();
    in_.set_message_bytes_max(message_bytes_max);
  }

  const runtime::ByteStream& stream() const { return stream_; }
  const absl::Status& status() const { return status_; }
  // Nobody hears us any more.
  bool gone() const { return gone_; }
  // What the client said makes no sense: nothing more is read. Gives `reason`.
  absl::Status End(absl::Status reason);

 private:
  static constexpr size_t kMuch = 65536;

  // Waits for more bytes. False: there will be none.
  runtime::Task<absl::StatusOr<bool>> Receive();
  runtime::Task<absl::Status> Send(std::string bytes);

  runtime::ByteStream& stream_;
  runtime::CancelScope* const connection_;
  MessageBuffer in_;
  ServerMessages out_;
  absl::Status status_;
  bool gone_ = false;
};

}  // namespace sql::wire

#endif  // SQL_WIRE_CLIENT_CHANNEL_H_
