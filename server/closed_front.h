// ClosedFront: stands in for a node that must not serve, and tells everyone why. SQL clients get
// 57P03, /readyz answers 503, and joining nodes are refused.
//
// Place:       loop 0 of its world. The world and the listeners outlive it.
#ifndef SERVER_CLOSED_FRONT_H_
#define SERVER_CLOSED_FRONT_H_

#include <memory>
#include <string>

#include "runtime/tasks/task.h"
#include "runtime/tasks/task_scope.h"
#include "runtime/world/byte_stream.h"
#include "runtime/world/network.h"
#include "runtime/world/world.h"
#include "server/http/http_server.h"

namespace server {

class ClosedFront {
 public:
  // Either listener may be null.
  ClosedFront(runtime::World* world, std::string reason, runtime::StreamListener* sql,
              runtime::StreamListener* http, HttpServerOptions http_options);

  runtime::Task<void> Close();

  const std::string& reason() const { return reason_; }

 private:
  runtime::Task<void> AcceptClients(runtime::StreamListener* listener);
  runtime::Task<void> TurnAway(std::unique_ptr<runtime::ByteStream> stream);
  runtime::Task<std::string> StatusPage();

  const std::string reason_;
  HttpServer http_;
  runtime::Network::Registration joins_;
  runtime::TaskScope scope_;
};

}  // namespace server

#endif  // SERVER_CLOSED_FRONT_H_
