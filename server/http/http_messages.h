// Parses HTTP/1.1 requests and formats responses.
#ifndef SERVER_HTTP_HTTP_MESSAGES_H_
#define SERVER_HTTP_HTTP_MESSAGES_H_

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace server {

struct HttpRequest {
  std::string method = "GET";
  std::string path = {};   // For example "/status".
  std::string query = {};  // The text after the question mark.
  bool keep_alive = true;  // More requests may follow on this connection.
};

struct HttpResponse {
  int status = 200;
  std::string type = "text/plain; charset=utf-8";
  std::string body = {};
};

// Splits a client's bytes into requests. A request has no body and at most 16 KB of headers.
class HttpRequestReader {
 public:
  void Append(absl::string_view bytes) { bytes_.append(bytes.data(), bytes.size()); }

  // Returns nullopt if more bytes are needed. INVALID_ARGUMENT means a malformed request, after
  // which the stream is unusable.
  absl::StatusOr<std::optional<HttpRequest>> Next();

 private:
  std::string bytes_;
};

// Serializes `response` as the reply to `request`.
std::string FormatHttpResponse(const HttpRequest& request, HttpResponse response);

}  // namespace server

#endif  // SERVER_HTTP_HTTP_MESSAGES_H_
