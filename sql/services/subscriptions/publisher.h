// Publisher: a connection to the PostgreSQL or Isochron that a subscription follows. It takes SQL
// and the commands of the replication protocol.
//
// Errors:      the publisher's errors keep their SQLSTATE, and a broken connection is 08006. After
//              any error but that of a query, the connection is of no further use.
// Deadlines:   Connect() has one for each host. Other calls wait as long as TCP keepalives are
//              answered, because a query may be silent for long.
// Concurrency: one loop. SendCopyData() may run beside ReceiveCopyData(); otherwise one call at a
//              time.
#ifndef SQL_SERVICES_SUBSCRIPTIONS_PUBLISHER_H_
#define SQL_SERVICES_SUBSCRIPTIONS_PUBLISHER_H_

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/tasks/task.h"
#include "runtime/world/byte_stream.h"
#include "runtime/world/dialer.h"
#include "runtime/world/world.h"
#include "sql/services/subscriptions/connection_string.h"

namespace sql::subscriptions {

struct PublisherAddress {
  runtime::World* world;
  runtime::Dialer dial;
  ConnectionString target;
  size_t first_host = 0;    // The hosts are tried in turn from this one on, modulo their number.
  bool replication = true;  // Without it, the connection takes only SQL.
};

// `user` and `application_name` stand in if the connection string has none.
absl::StatusOr<PublisherAddress> AddressOf(runtime::World* world, runtime::Dialer dial,
                                           absl::string_view connection, const std::string& user,
                                           const std::string& application_name);

class Publisher {
 public:
  using Pointer = std::unique_ptr<Publisher>;
  using TextRow = std::vector<std::optional<std::string>>;

  // Connects to the first host that accepts. Values come as UTF-8 in ISO styles, and the search
  // path is empty.
  static runtime::Task<absl::StatusOr<Pointer>> Connect(PublisherAddress address);
  // Connects to one of the hosts. A refusal keeps its SQLSTATE, which Connect() makes 08006.
  static runtime::Task<absl::StatusOr<Pointer>> ConnectToHost(PublisherAddress address,
                                                              size_t host);

  // Runs statements, and returns their rows. Each row must have `columns` values.
  runtime::Task<absl::StatusOr<std::vector<TextRow>>> Query(std::string text, size_t columns = 0);
  // Runs COPY TO STDOUT or START_REPLICATION.
  runtime::Task<absl::Status> BeginCopy(std::string text);
  // Returns nullopt at the end of the copy. A cancelled call loses no data.
  runtime::Task<absl::StatusOr<std::optional<std::string>>> ReceiveCopyData();
  runtime::Task<absl::Status> SendCopyData(std::string data) { return Send('d', std::move(data)); }

  size_t host() const { return host_; }  // Returns the host's place in the connection string.
  int version() const;                   // Returns the major version of PostgreSQL.

 private:
  friend class PublisherLogin;
  struct Message {
    char type;
    std::string body;
  };

  runtime::Task<absl::Status> Send(char type, std::string body);
  // Returns the next message that is neither a notice nor a parameter.
  runtime::Task<absl::StatusOr<Message>> Receive();
  // Reads the rest of an answer, up to ReadyForQuery.
  runtime::Task<absl::StatusOr<std::vector<TextRow>>> ReceiveRows(size_t columns);
  static absl::Status ErrorIn(const Message& message);

  std::unique_ptr<runtime::ByteStream> stream_;
  size_t host_ = 0;
  std::map<std::string, std::string> parameters_;
  std::string received_;
  size_t taken_ = 0;  // The bytes of `received_` that were returned.
};

// Returns a constant for SQL and for the commands of the replication protocol.
std::string QuoteConstant(absl::string_view text);
// Returns a name in double quotes, for SQL and for the commands of the replication protocol.
std::string QuoteName(absl::string_view name);

}  // namespace sql::subscriptions

#endif  // SQL_SERVICES_SUBSCRIPTIONS_PUBLISHER_H_
