// ClientServer: serves PostgreSQL's clients: lets them in, gives each a session, cancels statements on request,
// and ends all of it in good order.
//
//   ClientServer clients(&world, &database, {.secret = secret});
//   clients.Serve(&listener);
//   ...
//   co_await clients.Close(10s);
//
// Place:       one per node, on the loop of its database, which outlives it, as do the listeners.
#ifndef SQL_WIRE_SERVER_H_
#define SQL_WIRE_SERVER_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "runtime/byte_stream.h"
#include "runtime/cancel_scope.h"
#include "runtime/event.h"
#include "runtime/task.h"
#include "runtime/task_scope.h"
#include "runtime/time.h"
#include "sql/session/session.h"
#include "sql/wire/authentication.h"
#include "sql/wire/secrets.h"
#include "sql/wire/startup.h"

namespace runtime {
class Counter;
class Gauge;
class LatencyHistogram;
class World;
}  // namespace runtime

namespace sql::wire {

class Conversation;  // conversation.h

// Sessions beyond connections_max that only psql and `isochron sql` get, so that an operator can
// reach a node that applications have filled.
inline constexpr size_t kReservedConnections = 5;

struct ClientServerOptions {
  AccessRules access = {};
  // From which the keys for cancelling are made: 32 bytes that nobody can guess, others at each start.
  std::string secret;
  // Further clients are refused with 53300.
  size_t connections_max = 1000;
  // A client that has not come in by then is sent away.
  runtime::Duration authentication_timeout = std::chrono::seconds(60);
  // Of one message, so of a statement with its parameters. Larger ones are refused with 54000.
  size_t message_bytes_max = size_t{64} << 20;
  // Names of the database besides "isochron" and "postgres"; others are refused with 3D000. With
  // "*" among them every name is accepted, and a warning is logged.
  std::vector<std::string> database_names = {"*"};
};

class ClientServer {
 public:
  ClientServer(runtime::World* world, Database* database, ClientServerOptions options);
  ~ClientServer();  // After Close().
  ClientServer(const ClientServer&) = delete;
  ClientServer& operator=(const ClientServer&) = delete;

  // Serves those who connect there, until Close().
  void Serve(runtime::StreamListener* listener);

  // Lets nobody in any more. Clients are told 57P01 at once if they have no open transaction, others when theirs
  // ends, or when `grace` is over.
  runtime::Task<void> Close(runtime::Duration grace);

  // How many clients are in.
  size_t connections() const { return conversations_.size(); }

 private:
  runtime::Task<void> Accept(runtime::StreamListener* listener);
  runtime::Task<void> Talk(std::unique_ptr<runtime::ByteStream> stream);
  // These give what the client is told when the connection ends; OK: nothing. `connection`: the scope of all of it.
  runtime::Task<absl::Status> Welcome(ClientChannel* channel, runtime::CancelScope* connection);
  runtime::Task<absl::Status> LetIn(ClientChannel* channel, SessionOptions options,
                                    runtime::MonotonicTime deadline,
                                    runtime::CancelScope* connection);
  runtime::Task<absl::Status> Converse(ClientChannel* channel, SessionOptions options,
                                       runtime::CancelScope* connection);
  absl::Status CheckRoom(const SessionOptions& session) const;
  absl::Status CheckDatabase(const std::string& name);
  void Cancel(const CancelRequest& request);
  // Whether all have left in time.
  runtime::Task<bool> AllLeft(runtime::Duration timeout);

  runtime::World& world_;
  Database& database_;
  const ClientServerOptions options_;
  Secrets secrets_;

  runtime::Gauge& open_;
  runtime::Counter& accepted_;
  runtime::Counter& refused_;
  runtime::LatencyHistogram& request_times_;

  size_t streams_ = 0;
  std::set<std::string> warned_names_;              // Unknown database names that are in the log.
  std::map<int32_t, Conversation*> conversations_;  // By the process id that clients know.
  runtime::Event all_left_;
  runtime::CancelScope welcoming_;  // Those who are not in yet.
  runtime::TaskScope listening_;
  runtime::TaskScope connections_;
};

}  // namespace sql::wire

#endif  // SQL_WIRE_SERVER_H_
