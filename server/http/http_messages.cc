#include "server/http/http_messages.h"

#include <boost/beast/core/buffers_range.hpp>
#include <boost/beast/http/empty_body.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/serializer.hpp>
#include <boost/beast/http/string_body.hpp>
#include <utility>

#include "absl/strings/str_cat.h"

namespace server {
namespace {

namespace http = boost::beast::http;

constexpr unsigned kHttp11 = 11;
constexpr uint32_t kHeadBytesMax = 16384;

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

absl::StatusOr<std::optional<HttpRequest>> HttpRequestReader::Next() {
  // The parser consumes headers only when they are complete, so each call can use a new one.
  http::request_parser<http::empty_body> parser;
  parser.header_limit(kHeadBytesMax);
  parser.eager(true);
  boost::beast::error_code error;
  const size_t parsed =
      parser.put(boost::beast::net::const_buffer(bytes_.data(), bytes_.size()), error);
  if (error == http::error::need_more && bytes_.size() < kHeadBytesMax) return std::nullopt;
  if (error) return absl::InvalidArgumentError(error.message());
  bytes_.erase(0, parsed);
  const auto& message = parser.get();
  const auto target = message.target();
  const size_t path_size = std::min(target.find('?'), target.size());
  HttpRequest request{.method = std::string(message.method_string()),
                      .path = std::string(target.substr(0, path_size)),
                      .query = {},
                      .keep_alive = message.keep_alive()};
  if (path_size < target.size()) request.query = std::string(target.substr(path_size + 1));
  return request;
}

std::string FormatHttpResponse(const HttpRequest& request, HttpResponse response) {
  http::response<http::string_body> message(static_cast<http::status>(response.status), kHttp11);
  message.set(http::field::content_type, response.type);
  message.set(http::field::cache_control, "no-store");
  if (response.status == 405) message.set(http::field::allow, "GET, HEAD");
  message.keep_alive(request.keep_alive);
  message.body() = std::move(response.body);
  message.prepare_payload();
  return Serialize(std::move(message), request.method == "HEAD");
}

}  // namespace server
