#include "server/http/http_messages.h"

#include <boost/beast/core/buffers_range.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/serializer.hpp>
#include <boost/beast/http/string_body.hpp>
#include <utility>

#include "absl/strings/ascii.h"

namespace server {
namespace {

namespace http = boost::beast::http;

constexpr unsigned kHttp11 = 11;
constexpr uint32_t kHeadBytesMax = 16384;
constexpr uint32_t kBodyBytesMax = 256 << 10;

// Serializes the headers and, unless `head_only`, the body.
std::string Serialize(http::response<http::string_body> response, bool head_only) {
  std::string bytes;
  http::response_serializer<http::string_body> serializer(response);
  serializer.split(true);
  boost::beast::error_code error;
  while (!error && !serializer.is_done() && !(head_only && serializer.is_header_done())) {
    serializer.next(error, [&](boost::beast::error_code&, const auto& buffers) {
      const size_t before = bytes.size();
      for (const auto buffer : boost::beast::buffers_range_ref(buffers)) {
        bytes.append(static_cast<const char*>(buffer.data()), buffer.size());
      }
      serializer.consume(bytes.size() - before);
    });
  }
  return bytes;
}

}  // namespace

std::string HttpRequest::Header(const std::string& name) const {
  const auto header = headers.find(name);
  return header == headers.end() ? "" : header->second;
}

absl::StatusOr<std::optional<HttpRequest>> HttpRequestReader::Next() {
  // The bytes stay in the buffer until a request is complete, so each call uses a new parser.
  http::request_parser<http::string_body> parser;
  parser.header_limit(kHeadBytesMax);
  parser.body_limit(kBodyBytesMax);
  parser.eager(true);
  boost::beast::error_code error;
  const size_t parsed =
      parser.put(boost::beast::net::const_buffer(bytes_.data(), bytes_.size()), error);
  if (error && error != http::error::need_more) return absl::InvalidArgumentError(error.message());
  auto& message = parser.get();
  if (parser.is_header_done() && message.method() != http::verb::post &&
      (!parser.is_done() || !message.body().empty())) {
    return absl::InvalidArgumentError("only POST may have a body");
  }
  if (!parser.is_done()) {
    const size_t limit = kHeadBytesMax + (parser.is_header_done() ? kBodyBytesMax : 0);
    if (bytes_.size() < limit) return std::nullopt;
    return absl::InvalidArgumentError("the request is too long");
  }
  bytes_.erase(0, parsed);
  const auto target = message.target();
  const size_t path_size = std::min(target.find('?'), target.size());
  HttpRequest request{.method = std::string(message.method_string()),
                      .path = std::string(target.substr(0, path_size)),
                      .query = {},
                      .keep_alive = message.keep_alive()};
  if (path_size < target.size()) request.query = std::string(target.substr(path_size + 1));
  for (const auto& field : message) {
    request.headers[absl::AsciiStrToLower(std::string(field.name_string()))] =
        std::string(field.value());
  }
  request.body = std::move(message.body());
  return request;
}

std::string FormatHttpResponse(const HttpRequest& request, HttpResponse response) {
  http::response<http::string_body> message(static_cast<http::status>(response.status), kHttp11);
  message.set(http::field::content_type, response.type);
  message.set(http::field::cache_control, "no-store");
  for (const auto& [name, value] : response.headers) message.set(name, value);
  message.keep_alive(request.keep_alive);
  message.body() = std::move(response.body);
  message.prepare_payload();
  return Serialize(std::move(message), request.method == "HEAD");
}

}  // namespace server
