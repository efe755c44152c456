// Parses HTTP/1.1 requests and formats responses.
#ifndef SERVER_HTTP_HTTP_MESSAGES_H_
#define SERVER_HTTP_HTTP_MESSAGES_H_

#include <map>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/world/byte_stream.h"

namespace server {

struct HttpRequest {
  std::string method = "GET";
  std::string path = {};                            // For example "/status".
  std::string query = {};                           // The text after the question mark.
  bool keep_alive = true;                           // More requests may follow on this connection.
  std::map<std::string, std::string> headers = {};  // The names are in lower case.
  std::string body = {};
  const runtime::ByteStream* client = nullptr;  // Valid until the request is answered.

  // Returns an empty text for a missing header.
  std::string Header(const std::string& name) const;
};

struct HttpResponse {
  int status = 200;
  std::string type = "text/plain; charset=utf-8";
  std::string body = {};
  std::map<std::string, std::string> headers = {};
};

// Splits a client's bytes into requests. A request has at most 16 KB of headers. Only POST has a
// body, of at most 256 KB.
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
