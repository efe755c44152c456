// Conversation: serves one client's requests, from login until the connection ends.
//
// Simple queries are answered one by one. Messages of the extended protocol come in batches that
// end with Sync. After an error, the rest of the batch is skipped.
//
// Place: one per connection, on the loop of its session; channel and session outlive it.
#ifndef SQL_ENGINE_WIRE_CONVERSATION_H_
#define SQL_ENGINE_WIRE_CONVERSATION_H_

#include <cstdint>
#include <map>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/base/time.h"
#include "runtime/metrics/metrics.h"
#include "runtime/tasks/cancel_scope.h"
#include "runtime/tasks/task.h"
#include "runtime/tasks/task_scope.h"
#include "runtime/world/byte_stream.h"
#include "sql/engine/session/session.h"
#include "sql/engine/wire/client_channel.h"
#include "sql/engine/wire/result_messages.h"

namespace sql::wire {

class Conversation {
 public:
  // `connection` is the connection's own cancel scope, which Abort() cancels. `request_times`
  // records the time from each request to the end of its reply.
  Conversation(ClientChannel* channel, Session* session, runtime::CancelScope* connection,
               runtime::LatencyHistogram* request_times)
      : channel_(*channel),
        session_(*session),
        results_(session, channel),
        connection_(*connection),
        listening_(connection),
        request_times_(*request_times) {}

  // Returns OK when the client terminates, and otherwise the fatal error to send to it.
  runtime::Task<absl::Status> Run();

  // Ends the conversation with 57P01 as soon as no transaction is open, or a request has run for a
  // second. Call it only during Run().
  void Stop();
  // Ends the conversation immediately.
  void Abort();

 private:
  runtime::Task<absl::Status> ServeRequests();
  runtime::Task<void> AbortWhenClientLeaves();
  runtime::Task<void> AbortLongRequest();

  // Neither a transaction nor a batch is open, so ending here loses nothing.
  bool AtRest() const { return !in_batch_ && session_.state() == TransactionState::kIdle; }

  // Waits for the next message, subject to the session's idle timeout. Sends the notifications
  // that arrive meanwhile.
  runtime::Task<absl::StatusOr<ClientMessage>> Listen();
  absl::Status TellNotifications();
  // Calls the method for the message's type. Most start a coroutine only if they have to wait.
  runtime::Task<absl::Status> Handle(ClientMessage message);
  // An error returned by these methods ends the conversation.
  runtime::Task<absl::Status> FailBatch(absl::Status error, ClientMessage message);
  runtime::Task<absl::Status> Query(ClientMessage message);
  runtime::Task<absl::Status> FunctionCall(ClientMessage message);
  runtime::Task<absl::Status> Sync();
  runtime::Task<absl::Status> WaitForSync();
  // Sends ReadyForQuery, which ends the reply to a Query or Sync.
  runtime::Task<absl::Status> Ready();
  // Sends an error. `text` is the statement that the error's position refers to.
  runtime::Task<void> Refuse(absl::Status error, std::string text);

  // Runs a FunctionCall with a statement and a portal of this name.
  runtime::Task<absl::Status> CallAs(std::string name, ClientMessage message);

  // These handle the messages of a batch. An error goes to the client and ends only the batch.
  runtime::Task<absl::Status> HandleInBatch(ClientMessage message);
  runtime::Task<absl::Status> Parse(ClientMessage message);
  runtime::Task<absl::Status> Bind(ClientMessage message);
  runtime::Task<absl::Status> RevalidateAndBind(BindMessage bind);
  absl::Status MakePortal(const BindMessage& bind, const StatementDescription& statement);
  runtime::Task<absl::Status> Execute(ClientMessage message);
  runtime::Task<absl::Status> ExecutePart(std::string portal, uint64_t rows_max);
  runtime::Task<absl::Status> Describe(ClientMessage message);
  runtime::Task<absl::Status> DescribeStatement(std::string name);
  absl::Status DescribePortal(absl::string_view name);
  void DescribeRows(const StatementDescription& description, const Formats& formats);
  // The result stays in place until the portal is closed. A cursor from DECLARE uses text format.
  absl::StatusOr<RowFormat*> RowFormatOf(absl::string_view portal);
  absl::Status Close(const ClientMessage& message);
  absl::StatusOr<Row> ReadParameters(const BindMessage& bind,
                                     const StatementDescription& statement) const;

  ClientChannel& channel_;
  Session& session_;
  ResultMessages results_;
  runtime::CancelScope& connection_;
  runtime::CancelScope listening_;           // Covers the wait for the next request.
  runtime::CancelScope* reading_ = nullptr;  // A part of that wait, which a notification ends.
  runtime::LatencyHistogram& request_times_;

  RowFormat unnamed_portal_;
  std::map<std::string, RowFormat> portals_;  // The others.
  bool in_batch_ = false;
  bool skipping_ = false;  // After an error, messages are skipped until Sync.
  bool waiting_ = false;
  bool stopping_ = false;
  uint64_t handled_ = 0;          // The number of messages handled.
  runtime::MonotonicTime asked_;  // When the current request arrived.
  runtime::Keepalive keepalive_;  // What the connection has.
  runtime::TaskScope watchers_{runtime::Executor::Current()};
};

}  // namespace sql::wire

#endif  // SQL_ENGINE_WIRE_CONVERSATION_H_
