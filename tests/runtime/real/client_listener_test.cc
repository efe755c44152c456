// Tests client connections: data transfer, closing, the connection limit and TLS. The clients are
// threads with blocking sockets.
#include "runtime/real/sockets/client_listener.h"

#include <arpa/inet.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <openssl/ssl.h>
#include <sys/socket.h>

#include <functional>
#include <future>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/real/file_descriptor.h"
#include "runtime/tasks/deadline.h"
#include "tests/runtime/real/certificates.h"
#include "tests/runtime/real/test_world.h"

namespace real {
namespace {

using namespace std::chrono_literals;
using runtime::ByteStream;
using runtime::Task;
using testing::HasSubstr;
using testing::StartsWith;

class Client {
 public:
  explicit Client(int port) : socket_(socket(AF_INET, SOCK_STREAM, 0)) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(static_cast<uint16_t>(port));
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    CHECK_EQ(
        connect(socket_.number(), reinterpret_cast<const sockaddr*>(&address), sizeof(address)), 0);
  }

  bool StartTls() {
    context_.reset(SSL_CTX_new(TLS_client_method()));
    ssl_.reset(SSL_new(context_.get()));
    SSL_set_fd(ssl_.get(), socket_.number());
    return SSL_connect(ssl_.get()) == 1;
  }

  void Send(absl::string_view bytes) {
    while (!bytes.empty()) {
      const int size = static_cast<int>(bytes.size());
      const ssize_t sent = ssl_ != nullptr
                               ? SSL_write(ssl_.get(), bytes.data(), size)
                               : send(socket_.number(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
      if (sent <= 0) return;
      bytes.remove_prefix(static_cast<size_t>(sent));
    }
  }

  void EndSending() { shutdown(socket_.number(), SHUT_WR); }

  void ReceiveSome() {
    char byte = 0;
    CHECK_EQ(recv(socket_.number(), &byte, 1, 0), 1);
  }

  std::string ReceiveToEnd() {
    std::string received;
    while (true) {
      char buffer[4096];
      const ssize_t got = ssl_ != nullptr ? SSL_read(ssl_.get(), buffer, sizeof(buffer))
                                          : recv(socket_.number(), buffer, sizeof(buffer), 0);
      if (got <= 0) return received;
      received.append(buffer, static_cast<size_t>(got));
    }
  }

 private:
  struct Free {
    void operator()(SSL_CTX* context) const { SSL_CTX_free(context); }
    void operator()(SSL* ssl) const { SSL_free(ssl); }
  };

  const FileDescriptor socket_;
  std::unique_ptr<SSL_CTX, Free> context_;
  std::unique_ptr<SSL, Free> ssl_;
};

// Returns 16 MB of text, which is more than the kernel's socket buffers hold.
std::string Large() {
  std::string text;
  for (int i = 0; text.size() < (1 << 24); ++i) absl::StrAppend(&text, i, ",");
  return text;
}

class ClientListenerTest : public testing::Test {
 protected:
  void Listen(ClientListenerOptions options = {.address = "127.0.0.1:0"}) {
    absl::StatusOr<std::unique_ptr<ClientListener>> opened = ClientListener::Open(options);
    ASSERT_TRUE(opened.ok()) << opened.status();
    listener_ = *std::move(opened);
  }
  ClientListenerOptions WithTls() {
    const Identity server = Identity::Authority("test authority").Sign("server");
    return {.address = "127.0.0.1:0",
            .certificate_file = WriteTestFile(server.CertificatePem()),
            .key_file = WriteTestFile(server.KeyPem())};
  }

  // Runs `client` on a thread and `server` on the loop. Returns the client's result.
  std::string Talk(Task<absl::Status> server, std::function<std::string(Client*)> client) {
    std::future<std::string> said = std::async(std::launch::async, [&] {
      Client connected(listener_->port());
      return client(&connected);
    });
    const absl::Status served = world_->RunUntilDone(std::move(server));
    EXPECT_TRUE(served.ok()) << served;
    return said.get();
  }

  void TearDown() override {
    // The listener must be destroyed on the loop that called Accept().
    world_->RunUntilDone(End(&listener_));
  }
  static Task<void> End(std::unique_ptr<ClientListener>* listener) {
    listener->reset();
    co_return;
  }

  const std::unique_ptr<RealWorld> world_ = TestWorld();
  std::unique_ptr<ClientListener> listener_;
};

// Echoes one client's data until the client closes the connection.
Task<absl::Status> EchoOne(ClientListener* listener, bool tls = false) {
  CO_ASSIGN_OR_RETURN(const std::unique_ptr<ByteStream> stream, co_await listener->Accept());
  if (tls) CO_RETURN_IF_ERROR(co_await stream->StartTls());
  while (true) {
    CO_ASSIGN_OR_RETURN(std::string bytes, co_await stream->Read(1 << 16));
    if (bytes.empty()) co_return absl::OkStatus();
    CO_RETURN_IF_ERROR(co_await stream->Write(std::move(bytes)));
  }
}

TEST_F(ClientListenerTest, BytesGoBothWaysUntilTheClientEnds) {
  Listen();
  EXPECT_EQ(Talk(EchoOne(listener_.get()),
                 [](Client* client) {
                   client->Send("hello");
                   client->EndSending();
                   return client->ReceiveToEnd();
                 }),
            "hello");
}

Task<absl::Status> SendTo(ClientListener* listener, std::string bytes) {
  CO_ASSIGN_OR_RETURN(const std::unique_ptr<ByteStream> stream, co_await listener->Accept());
  co_return co_await stream->Write(std::move(bytes));
}

TEST_F(ClientListenerTest, AWriteWaitsForASlowClientAndLosesNothing) {
  Listen();
  EXPECT_TRUE(Talk(SendTo(listener_.get(), Large()),
                   [](Client* client) { return client->ReceiveToEnd(); }) == Large());
}

// Sends the start of `bytes` without a wait, until the socket is full.
Task<absl::Status> SendAtOnceFirst(ClientListener* listener, std::string bytes) {
  CO_ASSIGN_OR_RETURN(const std::unique_ptr<ByteStream> stream, co_await listener->Accept());
  size_t sent = 0;
  while (const size_t now = stream->WriteAtOnce(absl::string_view(bytes).substr(sent, 100'000)))
    sent += now;
  if (sent == 0) co_return absl::InternalError("an empty socket took no byte");
  co_return co_await stream->Write(bytes.substr(sent));
}

TEST_F(ClientListenerTest, AWriteGoesOnWhereOneWithoutAWaitHasStopped) {
  Listen();
  EXPECT_TRUE(Talk(SendAtOnceFirst(listener_.get(), Large()),
                   [](Client* client) { return client->ReceiveToEnd(); }) == Large());
}

Task<absl::Status> DescribeClient(ClientListener* listener) {
  CO_ASSIGN_OR_RETURN(const std::unique_ptr<ByteStream> stream, co_await listener->Accept());
  co_return co_await stream->Write(absl::StrCat(stream->peer(), stream->local() ? " local" : "",
                                                stream->can_start_tls() ? " TLS" : ""));
}

TEST_F(ClientListenerTest, AStreamKnowsItsClient) {
  Listen();
  const std::string text =
      Talk(DescribeClient(listener_.get()), [](Client* client) { return client->ReceiveToEnd(); });
  EXPECT_THAT(text, testing::MatchesRegex("127\\.0\\.0\\.1:[0-9]+ local"));
}

Task<absl::Status> ReadAfterCancelledRead(ClientListener* listener) {
  CO_ASSIGN_OR_RETURN(const std::unique_ptr<ByteStream> stream, co_await listener->Accept());
  const auto early = co_await runtime::WithTimeout(1ms, stream->Read(100));
  EXPECT_TRUE(absl::IsDeadlineExceeded(early.status())) << early.status();
  CO_RETURN_IF_ERROR(co_await stream->Write("now"));
  CO_ASSIGN_OR_RETURN(const std::string late, co_await stream->Read(100));
  EXPECT_EQ(late, "late");
  co_return absl::OkStatus();
}

TEST_F(ClientListenerTest, ACancelledReadLosesNothing) {
  Listen();
  Talk(ReadAfterCancelledRead(listener_.get()), [](Client* client) {
    client->ReceiveSome();
    client->Send("late");
    return client->ReceiveToEnd();
  });
}

Task<absl::Status> HoldOneAndAcceptAnother(ClientListener* listener) {
  CO_ASSIGN_OR_RETURN(std::unique_ptr<ByteStream> first, co_await listener->Accept());
  const auto second = co_await runtime::WithTimeout(5ms, listener->Accept());
  EXPECT_TRUE(absl::IsDeadlineExceeded(second.status())) << second.status();
  first.reset();
  co_return (co_await listener->Accept()).status();
}

TEST_F(ClientListenerTest, FurtherClientsWaitWhileTooManyAreConnected) {
  Listen({.address = "127.0.0.1:0", .connections_max = 1});
  Talk(HoldOneAndAcceptAnother(listener_.get()), [this](Client* client) {
    return absl::StrCat(client->ReceiveToEnd(), Client(listener_->port()).ReceiveToEnd());
  });
}

TEST_F(ClientListenerTest, APortInUseIsReported) {
  Listen();
  const std::string address = absl::StrCat("127.0.0.1:", listener_->port());
  const auto second = ClientListener::Open({.address = address});
  EXPECT_EQ(second.status(),
            absl::AlreadyExistsError(
                absl::StrCat("cannot listen on ", address, ": another process uses that port")));
}

TEST_F(ClientListenerTest, TlsCarriesDataLargerThanARecord) {
  Listen(WithTls());
  const std::string large = Large().substr(0, 100'000);
  EXPECT_TRUE(Talk(EchoOne(listener_.get(), /*tls=*/true), [&](Client* client) {
                EXPECT_TRUE(client->StartTls());
                client->Send(large);
                client->EndSending();
                return client->ReceiveToEnd();
              }) == large);
}

Task<absl::Status> ExpectFailedHandshake(ClientListener* listener) {
  CO_ASSIGN_OR_RETURN(const std::unique_ptr<ByteStream> stream, co_await listener->Accept());
  EXPECT_TRUE(stream->can_start_tls());
  const absl::Status started = co_await stream->StartTls();
  EXPECT_TRUE(absl::IsUnavailable(started)) << started;
  EXPECT_THAT(std::string(started.message()), StartsWith("the TLS handshake failed: "));
  co_return absl::OkStatus();
}

TEST_F(ClientListenerTest, AClientThatSpeaksNoTlsFailsTheHandshake) {
  Listen(WithTls());
  Talk(ExpectFailedHandshake(listener_.get()), [](Client* client) {
    client->Send("a client that speaks in the clear");
    return client->ReceiveToEnd();
  });
}

TEST_F(ClientListenerTest, ACertificateThatIsMissingIsNamed) {
  const auto opened = ClientListener::Open(
      {.address = "127.0.0.1:0", .certificate_file = "/no/such.pem", .key_file = "/no/such.key"});
  EXPECT_THAT(std::string(opened.status().message()), HasSubstr("/no/such.pem"));
}

}  // namespace
}  // namespace real
