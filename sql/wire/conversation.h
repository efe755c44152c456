// Conversation: one client's requests, from the first after it was let in to the last.
//
// Simple queries are answered one by one. The messages of the extended protocol come in batches that end with
// Sync: after an error the rest of its batch is skipped.
//
// Place: one per connection, on the loop of its session; channel and session outlive it.
#ifndef SQL_WIRE_CONVERSATION_H_
#define SQL_WIRE_CONVERSATION_H_

#include <cstdint>
#include <map>
#include <string>

#include "absl/status/status.h"
#include "runtime/cancel_scope.h"
#include "runtime/metrics.h"
#include "runtime/task.h"
#include "runtime/time.h"
#include "sql/session/session.h"
#include "sql/wire/client_channel.h"
#include "sql/wire/result_messages.h"

namespace sql::wire {

class Conversation {
 public:
  // `connection`: the scope that the connection lives under. `request_times`: from a request to the end of its
  // answer.
  Conversation(ClientChannel* channel, Session* session, runtime::CancelScope* connection,
               runtime::LatencyHistogram* request_times)
      : channel_(*channel),
        session_(*session),
        results_(session, channel),
        listening_(connection),
        request_times_(*request_times) {}

  // Until the client takes its leave: OK. Otherwise it is to be told why it ends.
  runtime::Task<absl::Status> Run();

  // Ends what is running, if something is, by the wish of the client.
  void CancelStatement() { session_.Cancel(); }
  // Ends the conversation with 57P01 as soon as no transaction is open.
  void Stop();
  // Ends it now.
  void Abort();

 private:
  // Neither a transaction nor a batch is open, so ending here loses nothing.
  bool AtRest() const { return !in_batch_ && session_.state() == TransactionState::kIdle; }

  // The next message, unless the client says nothing for too long.
  runtime::Task<absl::StatusOr<ClientMessage>> Listen();
  // Errors of all these end the conversation.
  runtime::Task<absl::Status> Handle(ClientMessage message);
  runtime::Task<absl::Status> Query(ClientMessage message);
  runtime::Task<absl::Status> Sync();
  // What ends each answer but those within a batch.
  runtime::Task<absl::Status> Ready();
  // Tells of an error. `text`: what its position is in.
  runtime::Task<void> Refuse(absl::Status error, std::string text);

  // Messages of a batch. Their errors are the client's, and end the batch.
  runtime::Task<absl::Status> HandleInBatch(ClientMessage message);
  runtime::Task<absl::Status> Parse(ClientMessage message);
  runtime::Task<absl::Status> Bind(ClientMessage message);
  runtime::Task<absl::Status> Execute(ClientMessage message);
  runtime::Task<absl::Status> Describe(ClientMessage message);
  RowFormat& RowFormatOf(const std::string& portal, const StatementDescriptionPtr& description);
  absl::Status Close(const ClientMessage& message);
  absl::StatusOr<Row> ReadParameters(const BindMessage& bind) const;

  ClientChannel& channel_;
  Session& session_;
  ResultMessages results_;
  runtime::CancelScope listening_;  // For the next request.
  runtime::LatencyHistogram& request_times_;

  std::map<std::string, RowFormat> portals_;
  bool in_batch_ = false;
  bool skipping_ = false;  // Up to the next Sync.
  bool waiting_ = false;
  bool stopping_ = false;
  uint64_t handled_ = 0;          // Messages.
  runtime::MonotonicTime asked_;  // When the request came that is being answered.
};

}  // namespace sql::wire

#endif  // SQL_WIRE_CONVERSATION_H_
