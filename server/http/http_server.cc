#include "server/http/http_server.h"

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/check.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/sleep.h"

namespace server {
namespace {

using runtime::ByteStream;
using runtime::Task;

constexpr size_t kReadBytesMax = 16384;
// The delay before retrying a failed accept, as when file descriptors run out.
constexpr runtime::Duration kAcceptPause = std::chrono::milliseconds(100);

HttpResponse OnlyAllows(const char* methods) {
  return {.status = 405,
          .body = absl::StrCat("This address answers ", methods, ".\n"),
          .headers = {{"Allow", methods}}};
}

}  // namespace

HttpServer::HttpServer(HttpServerOptions options)
    : options_(options), scope_(runtime::Executor::Current()) {}

void HttpServer::AddPage(std::string path, Page page) {
  const auto [place, added] = pages_.emplace(std::move(path), std::move(page));
  CHECK(added) << place->first << " has two pages";
}

void HttpServer::AddAction(std::string path, Page action) {
  const auto [place, added] = actions_.emplace(std::move(path), std::move(action));
  CHECK(added) << place->first << " has two actions";
}

void HttpServer::Serve(runtime::StreamListener* listener) { scope_.Spawn(Accept(listener)); }

Task<void> HttpServer::Accept(runtime::StreamListener* listener) {
  while (!scope_.cancel_scope().cancelled()) {
    absl::StatusOr<std::unique_ptr<ByteStream>> stream = co_await listener->Accept();
    if (scope_.closed()) co_return;
    if (stream.ok()) {
      scope_.Spawn(Talk(*std::move(stream)));
    } else {
      (void)co_await runtime::SleepFor(kAcceptPause);
    }
  }
}

Task<void> HttpServer::Talk(std::unique_ptr<ByteStream> stream) {
  if (options_.tls &&
      !(co_await runtime::WithTimeout(options_.idle_timeout, stream->StartTls())).ok()) {
    co_return;
  }
  HttpRequestReader reader;
  while (true) {
    absl::StatusOr<HttpRequest> request =
        co_await runtime::WithTimeout(options_.idle_timeout, NextRequest(stream.get(), &reader));
    if (absl::IsInvalidArgument(request.status())) {
      (void)co_await stream->Write(FormatHttpResponse(
          {.keep_alive = false},
          {.status = 400, .body = absl::StrCat(request.status().message(), "\n")}));
    }
    if (!request.ok()) co_return;
    request->client = stream.get();
    HttpResponse response = co_await Answer(*request);
    const absl::Status written = co_await runtime::WithTimeout(
        options_.idle_timeout, stream->Write(FormatHttpResponse(*request, std::move(response))));
    if (!written.ok() || !request->keep_alive) co_return;
  }
}

Task<absl::StatusOr<HttpRequest>> HttpServer::NextRequest(ByteStream* stream,
                                                          HttpRequestReader* reader) {
  while (true) {
    CO_ASSIGN_OR_RETURN(std::optional<HttpRequest> request, reader->Next());
    if (request.has_value()) co_return *std::move(request);
    CO_ASSIGN_OR_RETURN(const std::string bytes, co_await stream->Read(kReadBytesMax));
    if (bytes.empty()) co_return absl::UnavailableError("the client has closed the connection");
    reader->Append(bytes);
  }
}

Task<HttpResponse> HttpServer::Answer(HttpRequest request) {
  if (const auto action = actions_.find(request.path); action != actions_.end()) {
    if (request.method != "POST") co_return OnlyAllows("POST");
    co_return co_await action->second(std::move(request));
  }
  if (request.method != "GET" && request.method != "HEAD") co_return OnlyAllows("GET, HEAD");
  const auto page = pages_.find(request.path);
  if (page == pages_.end()) {
    HttpResponse response{.status = 404, .body = "There is no such page. There are:\n"};
    for (const auto& [path, other] : pages_) absl::StrAppend(&response.body, path, "\n");
    co_return response;
  }
  // `page` stays valid across the wait, because pages are never removed.
  co_return co_await runtime::WithTimeout(options_.page_timeout, page->second(std::move(request)));
}

}  // namespace server
