// Tests the HTTP server: request parsing, keep-alive, timeouts and the node's pages.
#include "server/http/http_server.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "runtime/metrics/metrics.h"
#include "server/http/node_pages.h"
#include "tests/runtime/inline_executor.h"
#include "tests/runtime/memory_stream.h"

namespace server {
namespace {

using namespace std::chrono_literals;
using runtime::MemoryStream;
using runtime::Task;
using testing::AllOf;
using testing::EndsWith;
using testing::HasSubstr;
using testing::StartsWith;

Task<std::string> Status(std::string status) { co_return status; }

class HttpServerTest : public testing::Test {
 protected:
  HttpServerTest() {
    executor_.Do([this] {
      server_ = std::make_unique<HttpServer>();
      AddNodePages(server_.get(), {.metrics = &metrics_,
                                   .ready = [this] { return ready_; },
                                   .status = [] { return Status("{\"node\":1}"); }});
      server_->Serve(&listener_);
    });
  }
  ~HttpServerTest() override {
    runtime::TaskScope closing(executor_);
    executor_.Do([&] {
      clients_.clear();
      closing.Spawn(server_->Close());
    });
    executor_.Run();
  }

  MemoryStream* Connect() {
    executor_.Do([this] { clients_.push_back(listener_.Connect()); });
    return clients_.back().get();
  }
  // Sends `bytes` from `client` and returns the server's response.
  std::string Say(MemoryStream* client, std::string bytes) {
    runtime::TaskScope saying(executor_);
    executor_.Do([&] { saying.Spawn(Write(client, std::move(bytes))); });
    executor_.Run();
    return client->TakeAll();
  }
  static Task<void> Write(MemoryStream* client, std::string bytes) {
    (void)co_await client->Write(std::move(bytes));
  }
  std::string Get(const std::string& path) {
    return Say(Connect(), "GET " + path + " HTTP/1.1\r\nHost: node\r\n\r\n");
  }

  runtime::InlineExecutor executor_;
  runtime::MemoryListener listener_;
  runtime::Metrics metrics_;
  absl::Status ready_;
  std::unique_ptr<HttpServer> server_;
  std::vector<std::unique_ptr<MemoryStream>> clients_;
};

TEST_F(HttpServerTest, ANodeReportsItsStatus) {
  metrics_.GetCounter("isochron_tests_total", "Tests", {}).Add(3);
  EXPECT_THAT(Get("/metrics"), AllOf(StartsWith("HTTP/1.1 200 OK\r\n"),
                                     HasSubstr("Content-Type: text/plain; version=0.0.4"),
                                     HasSubstr("\nisochron_tests_total 3\n")));
  EXPECT_THAT(Get("/status?pretty"),
              AllOf(HasSubstr("Content-Type: application/json"), EndsWith("\r\n\r\n{\"node\":1}")));
  EXPECT_THAT(Get("/readyz"), StartsWith("HTTP/1.1 200 OK\r\n"));
  ready_ = absl::UnavailableError("the clock is not known yet");
  EXPECT_THAT(Get("/readyz"), AllOf(StartsWith("HTTP/1.1 503 Service Unavailable\r\n"),
                                    EndsWith("\r\n\r\nthe clock is not known yet\n")));
  EXPECT_THAT(Get("/healthz"), EndsWith("\r\n\r\nok\n"));
}

TEST_F(HttpServerTest, AConnectionServesManyRequestsInAnyPieces) {
  MemoryStream* const client = Connect();
  EXPECT_EQ(Say(client, "GET /healthz HT"), "");
  EXPECT_THAT(Say(client, "TP/1.1\r\nHost: node\r\n\r\n"), EndsWith("\r\n\r\nok\n"));
  const std::string two = Say(client,
                              "HEAD /healthz HTTP/1.1\r\nHost: node\r\n\r\n"
                              "GET /healthz HTTP/1.1\r\nHost: node\r\nConnection: close\r\n\r\n");
  EXPECT_THAT(two, AllOf(HasSubstr("Content-Length: 3\r\n\r\nHTTP/1.1 200 OK"),
                         HasSubstr("Connection: close"), EndsWith("\r\n\r\nok\n")));
  EXPECT_TRUE(client->ended());
}

TEST_F(HttpServerTest, UnsupportedRequestsGetAnError) {
  EXPECT_THAT(Get("/"), AllOf(StartsWith("HTTP/1.1 404 Not Found\r\n"), HasSubstr("/metrics\n")));
  EXPECT_THAT(Say(Connect(), "POST /status HTTP/1.1\r\nHost: node\r\n\r\n"),
              StartsWith("HTTP/1.1 405 Method Not Allowed\r\n"));
}

TEST_F(HttpServerTest, AMalformedRequestClosesTheConnection) {
  for (const std::string& bytes :
       {std::string("hello\r\n\r\n"), "GET / HTTP/1.1\r\nX: " + std::string(20'000, 'x'),
        std::string("GET / HTTP/1.1\r\nHost: node\r\nContent-Length: 3\r\n\r\nabc")}) {
    MemoryStream* const client = Connect();
    EXPECT_THAT(Say(client, bytes), StartsWith("HTTP/1.1 400 Bad Request\r\n"))
        << bytes.substr(0, 40);
    EXPECT_TRUE(client->ended());
  }
}

TEST_F(HttpServerTest, AnIdleClientIsDisconnected) {
  MemoryStream* const client = Connect();
  executor_.RunFor(59s);
  EXPECT_FALSE(client->ended());
  executor_.RunFor(2s);
  EXPECT_TRUE(client->ended());
}

}  // namespace
}  // namespace server
