// ClientChannel: sends and receives protocol messages over a client's byte stream.
//
// Output collects in out() until Flush(), so the reply to a small query takes one write.
//
// Cancelling:  reads obey the caller's cancel scope. Writes obey only the connection's scope, so a
//              cancelled statement never leaves a partial message.
// Memory:      a large message is read only with a claim, which lasts until the next one is asked
//              for. If it gets none in time, it is discarded as it arrives.
// End:         after a disconnect or a framing error, status() holds the reason and all calls
//              return it.
#ifndef SQL_ENGINE_WIRE_CLIENT_CHANNEL_H_
#define SQL_ENGINE_WIRE_CLIENT_CHANNEL_H_

#include <cstddef>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/admission/memory_gauge.h"
#include "runtime/base/time.h"
#include "runtime/tasks/cancel_scope.h"
#include "runtime/tasks/event.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/task.h"
#include "runtime/world/byte_stream.h"
#include "sql/engine/types/error.h"
#include "sql/engine/wire/client_messages.h"
#include "sql/engine/wire/message_buffer.h"
#include "sql/engine/wire/server_messages.h"

namespace sql::wire {

class ClientChannel {
 public:
  // `connection` is the connection's cancel scope. It and `stream` must outlive this object.
  ClientChannel(runtime::ByteStream* stream, runtime::CancelScope* connection,
                size_t message_bytes_max)
      : stream_(*stream), connection_(connection), in_(message_bytes_max) {}

  // String views in these results are valid until the next call. End of stream is reported as
  // kTerminate. Cancelling the wait loses no data and leaves the channel usable.
  runtime::Task<absl::StatusOr<StartupPacket>> NextStartupPacket();
  runtime::Task<absl::StatusOr<ClientMessage>> Next();
  // Like Next(), but returns nullopt if it would have to wait.
  absl::StatusOr<std::optional<ClientMessage>> NextBuffered();

  // Whether the next buffered message is Sync.
  bool SyncIsNext() const { return in_.NextIs(ClientMessageType::kSync); }

  ServerMessages& out() { return out_; }
  // Await it at once.
  runtime::Task<absl::Status> Flush();
  // Sends a notice ahead of out(), beside a running statement. It does nothing during a Flush().
  runtime::Task<void> Interject(ErrorReport notice);
  // Whether the output buffer should be flushed. Check this regularly while writing large results.
  bool HasMuchToSay() const { return out_.size() >= kMuch; }

  // Accepts an SSLRequest and runs the TLS handshake.
  runtime::Task<absl::Status> StartTls();
  // Declines a request for encryption.
  runtime::Task<absl::Status> Decline() { return Send("N"); }

  // The client has logged in, and may now send messages of this size.
  void MarkAuthenticated(size_t message_bytes_max) {
    stream_.MarkAuthenticated();
    in_.set_message_bytes_max(message_bytes_max);
  }

  // Moves the channel to another loop, where `connection` is its cancel scope. See ByteStream.
  void LeaveLoop() { stream_.LeaveLoop(); }
  absl::Status JoinLoop(runtime::CancelScope* connection);
  runtime::Task<absl::Status> WaitForHangUp() { return stream_.WaitForHangUp(); }

  const runtime::ByteStream& stream() const { return stream_; }
  void SetKeepalive(const runtime::Keepalive& keepalive) { stream_.SetKeepalive(keepalive); }
  void SetPatient(bool patient) { stream_.SetPatient(patient); }
  const absl::Status& status() const { return status_; }
  // Whether the client can no longer receive messages.
  bool gone() const { return gone_; }
  // Stops all reading after a protocol violation. Returns `reason`.
  absl::Status End(absl::Status reason);

 private:
  static constexpr size_t kMuch = 65536;

  // Takes the result of a read under the scope `reader`. Returns false at the end of the stream.
  absl::StatusOr<bool> Receive(const absl::StatusOr<std::string>& bytes,
                               const runtime::CancelScope* reader);
  runtime::Task<absl::Status> Send(std::string bytes);
  // Whether the next message needs a claim, and has none yet.
  bool LacksClaim() const;
  // Gets the claim, or refuses the message. It fails only if it is cancelled.
  runtime::Task<absl::Status> ClaimOrRefuse();

  runtime::ByteStream& stream_;
  runtime::CancelScope* connection_;
  MessageBuffer in_;
  // It stops counting the claim's bytes once the gauge shows them. Otherwise statements that wait
  // for a lock could keep the lock's holder from sending its next one.
  struct Settling final : runtime::Timer {
    explicit Settling(runtime::MemoryClaim* settled) : claim(*settled) {}
    void Fire() override { claim.Settle(); }

    runtime::MemoryClaim& claim;
  };

  runtime::MemoryClaim claim_;
  Settling settling_{&claim_};
  bool claim_is_for_next_ = false;
  bool lacks_claim_ = false;  // NextBuffered() has held a message back for it.
  std::optional<runtime::MonotonicTime> claim_deadline_;
  ServerMessages out_;
  absl::Status status_;
  bool gone_ = false;
  bool sending_ = false;
  runtime::Event sent_;  // Set when Interject() has finished.
};

}  // namespace sql::wire

#endif  // SQL_ENGINE_WIRE_CLIENT_CHANNEL_H_
