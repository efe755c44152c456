// StreamReader: the subscriber's side of a connection after START_REPLICATION.
//
//   StreamReader reader(publisher, position);
//   beside.Spawn(reader.KeepConfirming());
//   CO_ASSIGN_OR_RETURN(const StreamReader::Message message, co_await reader.Next());
//
// Concurrency: the loop of the connection, which must outlive it.
#ifndef SQL_SERVICES_SUBSCRIPTIONS_STREAM_READER_H_
#define SQL_SERVICES_SUBSCRIPTIONS_STREAM_READER_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "sql/services/subscriptions/publisher.h"

namespace sql::subscriptions {

class StreamReader {
 public:
  struct Message {
    uint64_t lsn = 0;  // In a keepalive: all transactions that commit below it have been sent.
    runtime::Timestamp sent = runtime::Timestamp(0);  // The publisher's clock gave this time.
    std::optional<std::string> data = {};             // A keepalive has no data.
  };

  StreamReader(Publisher* publisher, uint64_t confirmed)
      : publisher_(*publisher), confirmed_(confirmed) {}

  // Fails with 08006 if the stream ends, or is silent for a minute. A cancelled call loses nothing.
  runtime::Task<absl::StatusOr<Message>> Next();
  // Lets the publisher forget all transactions that commit below `position`.
  void Confirm(uint64_t position) { confirmed_ = position; }
  // Sends the confirmed position five times a second, and asks for a keepalive each time. It goes
  // on until it is cancelled or the connection breaks.
  runtime::Task<void> KeepConfirming();

 private:
  Publisher& publisher_;
  uint64_t confirmed_;
};

// Converts a time of the protocol, which counts microseconds since the year 2000.
runtime::Timestamp PublisherTime(uint64_t microseconds);

// Returns whether an error comes from a fault or from load, and so may end without the user's help.
bool IsPassing(const absl::Status& error);

}  // namespace sql::subscriptions

#endif  // SQL_SERVICES_SUBSCRIPTIONS_STREAM_READER_H_
