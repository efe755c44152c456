// The pages that every node has: /metrics, /healthz, /readyz and /status.
#ifndef SERVER_HTTP_NODE_PAGES_H_
#define SERVER_HTTP_NODE_PAGES_H_

#include <functional>
#include <string>

#include "absl/status/status.h"
#include "runtime/metrics/metrics.h"
#include "runtime/tasks/task.h"
#include "server/http/http_server.h"

namespace server {

// The data sources of the pages. They are called on the server's loop.
struct NodePages {
  runtime::Metrics* metrics = nullptr;
  // Returns OK if the node should receive clients, or else the reason why not.
  std::function<absl::Status()> ready;
  // Returns the body of /status, a JSON object.
  std::function<runtime::Task<std::string>()> status;
};

// /healthz returns 200 while the event loop runs. /readyz returns 200 if the node is ready, or 503.
void AddNodePages(HttpServer* server, NodePages pages);

}  // namespace server

#endif  // SERVER_HTTP_NODE_PAGES_H_
