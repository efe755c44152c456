// HttpServer: pages of a node for browsers, Prometheus and load balancers.
//
//   HttpServer http;
//   http.AddPage("/metrics", [metrics](HttpRequest) { return MetricsPage(metrics); });
//   http.Serve(&listener);
//   ...
//   co_await http.Close();
//
// Pages answer GET and HEAD, and actions POST. The listener limits the number of connections.
//
// Place:       one loop, which outlives it, as does the listener.
#ifndef SERVER_HTTP_HTTP_SERVER_H_
#define SERVER_HTTP_HTTP_SERVER_H_

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "runtime/tasks/task_scope.h"
#include "runtime/world/byte_stream.h"
#include "server/http/http_messages.h"

namespace server {

struct HttpServerOptions {
  // Whether clients speak TLS from the first byte on.
  bool tls = false;
  // A connection is closed after this time without a request.
  runtime::Duration idle_timeout = std::chrono::seconds(60);
  // The time limit for producing a page.
  runtime::Duration page_timeout = std::chrono::seconds(10);
};

class HttpServer {
 public:
  using Page = std::function<runtime::Task<HttpResponse>(HttpRequest request)>;

  explicit HttpServer(HttpServerOptions options = {});
  HttpServer(const HttpServer&) = delete;
  HttpServer& operator=(const HttpServer&) = delete;

  // Call before Serve(). CHECKs that the path has no page yet.
  void AddPage(std::string path, Page page);
  // Like AddPage(), for POST. An action sets its own time limit.
  void AddAction(std::string path, Page action);
  void Serve(runtime::StreamListener* listener);
  // Closes all connections immediately.
  runtime::Task<void> Close() { return scope_.Close(); }

 private:
  runtime::Task<void> Accept(runtime::StreamListener* listener);
  runtime::Task<void> Talk(std::unique_ptr<runtime::ByteStream> stream);
  // Fails if the client sends no further request, or a malformed one.
  runtime::Task<absl::StatusOr<HttpRequest>> NextRequest(runtime::ByteStream* stream,
                                                         HttpRequestReader* reader);
  runtime::Task<HttpResponse> Answer(HttpRequest request);

  const HttpServerOptions options_;
  std::map<std::string, Page> pages_;
  std::map<std::string, Page> actions_;
  runtime::TaskScope scope_;
};

}  // namespace server

#endif  // SERVER_HTTP_HTTP_SERVER_H_
