// Tests a workload's connections against a server that hangs up or does not answer.
#include "cli/client/postgres_connection.h"

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>

#include <memory>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "runtime/deadline.h"
#include "runtime/real/file_descriptor.h"
#include "runtime/status_macros.h"
#include "tests/runtime/real/test_world.h"
#include "workload/sql_trouble.h"

namespace cli {
namespace {

using namespace std::chrono_literals;
using namespace std::string_view_literals;
using runtime::Task;

// Accepts every login and answers every query, except "hang up" and "say nothing". It closes no
// descriptor while it runs, so a client's next socket gets the number of the last one it closed.
class FakePostgres {
 public:
  FakePostgres() : listener_(socket(AF_INET, SOCK_STREAM, 0)) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof(address);
    CHECK_EQ(bind(listener_.number(), reinterpret_cast<sockaddr*>(&address), size), 0);
    CHECK_EQ(listen(listener_.number(), 4), 0);
    CHECK_EQ(getsockname(listener_.number(), reinterpret_cast<sockaddr*>(&address), &size), 0);
    port_ = ntohs(address.sin_port);
    acceptor_ = std::jthread([this](const std::stop_token& stop) { Accept(stop); });
  }

  std::string address() const {
    return absl::StrCat("host=127.0.0.1 port=", port_, " sslmode=disable gssencmode=disable");
  }

 private:
  void Accept(const std::stop_token& stop) {
    std::vector<real::FileDescriptor> sockets;
    std::vector<std::jthread> sessions;
    while (!stop.stop_requested()) {
      pollfd waiting{listener_.number(), POLLIN, 0};
      if (poll(&waiting, 1, 10) <= 0) continue;
      sockets.emplace_back(accept(listener_.number(), nullptr, nullptr));
      sessions.emplace_back(Serve, sockets.back().number());
    }
  }

  static void Serve(int client) {
    constexpr std::string_view kAuthenticationOk = "R\0\0\0\x08\0\0\0\0"sv;
    constexpr std::string_view kCommandComplete = "C\0\0\0\x08SET\0"sv;
    constexpr std::string_view kReadyForQuery = "Z\0\0\0\x05I"sv;
    char buffer[1024];
    for (bool login = true;; login = false) {
      const ssize_t size = recv(client, buffer, sizeof(buffer), 0);
      if (size <= 0) return;
      const std::string request(buffer, static_cast<size_t>(size));
      if (absl::StrContains(request, "hang up")) break;
      if (absl::StrContains(request, "say nothing")) continue;
      // With a pause, the client has to wait for the answer.
      std::this_thread::sleep_for(20ms);
      const std::string answer =
          std::string(login ? kAuthenticationOk : kCommandComplete).append(kReadyForQuery);
      send(client, answer.data(), answer.size(), MSG_NOSIGNAL);
    }
    shutdown(client, SHUT_RDWR);
  }

  real::FileDescriptor listener_;
  int port_ = 0;
  std::jthread acceptor_;
};

Task<absl::Status> AskAfterABrokenConnectionEnds(PostgresConnector* connector) {
  CO_ASSIGN_OR_RETURN(auto broken, co_await connector->Connect());
  EXPECT_TRUE(workload::IsBroken((co_await broken->Run("hang up")).status()));
  CO_ASSIGN_OR_RETURN(const auto healthy, co_await connector->Connect());
  broken.reset();
  co_return (co_await runtime::WithTimeout(30s, healthy->Run("SET a = 1"))).status();
}

// libpq closes the socket of a broken connection at once, and the next connection gets its number.
TEST(PostgresConnectionTest, TheEndOfABrokenConnectionLeavesOthersAlone) {
  const FakePostgres server;
  const std::unique_ptr<real::RealWorld> world = real::TestWorld();
  PostgresConnector connector(world.get(), {server.address()});
  EXPECT_EQ(world->RunUntilDone(AskAfterABrokenConnectionEnds(&connector)), absl::OkStatus());
}

Task<void> AskASilentServer(PostgresConnector* connector) {
  const auto connection = co_await connector->Connect();
  CHECK(connection.ok()) << connection.status();
  EXPECT_EQ((co_await (*connection)->Run("say nothing")).status(),
            absl::UnavailableError("the server was silent for 50 ms"));
  EXPECT_TRUE(workload::IsBroken((co_await (*connection)->Run("SET a = 1")).status()));
}

TEST(PostgresConnectionTest, SilenceBreaksAConnection) {
  const FakePostgres server;
  const std::unique_ptr<real::RealWorld> world = real::TestWorld();
  PostgresConnector connector(world.get(), {server.address()}, /*silence_max=*/50ms);
  world->RunUntilDone(AskASilentServer(&connector));
}

}  // namespace
}  // namespace cli
