#include "server/http/node_pages.h"

#include <utility>

#include "absl/strings/str_cat.h"

namespace server {
namespace {

using runtime::Task;

Task<HttpResponse> Healthy() { co_return HttpResponse{.body = "ok\n"}; }

Task<HttpResponse> MetricsPage(runtime::Metrics* metrics) {
  co_return HttpResponse{.type = "text/plain; version=0.0.4; charset=utf-8",
                         .body = metrics->PrometheusText()};
}

Task<HttpResponse> ReadyPage(absl::Status ready) {
  if (ready.ok()) co_return HttpResponse{.body = "ok\n"};
  co_return HttpResponse{.status = 503, .body = absl::StrCat(ready.message(), "\n")};
}

Task<HttpResponse> StatusPage(Task<std::string> status) {
  co_return HttpResponse{.type = "application/json", .body = co_await std::move(status)};
}

}  // namespace

void AddNodePages(HttpServer* server, NodePages pages) {
  server->AddPage("/healthz", [](HttpRequest) { return Healthy(); });
  server->AddPage("/metrics", [metrics = pages.metrics, ready = pages.ready](const HttpRequest&) {
    ready().IgnoreError();  // The call brings the gauge of readiness up to date.
    return MetricsPage(metrics);
  });
  server->AddPage("/readyz",
                  [ready = std::move(pages.ready)](HttpRequest) { return ReadyPage(ready()); });
  server->AddPage("/status",
                  [status = std::move(pages.status)](HttpRequest) { return StatusPage(status()); });
}

}  // namespace server
