// Tests a workload's connections against a server that hangs up or does not answer.
#include "cli/client/postgres_connection.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/real/sockets/client_listener.h"
#include "runtime/tasks/task_scope.h"
#include "tests/runtime/real/test_world.h"
#include "workload/sql/sql_trouble.h"

namespace cli {
namespace {

using namespace std::chrono_literals;
using namespace std::string_view_literals;
using runtime::Task;

// Accepts the login and answers every query, except "hang up" and "say nothing".
Task<void> ServeOneClient(std::unique_ptr<runtime::ByteStream> client) {
  constexpr std::string_view kAuthenticationOk = "R\0\0\0\x08\0\0\0\0"sv;
  constexpr std::string_view kCommandComplete = "C\0\0\0\x08SET\0"sv;
  constexpr std::string_view kReadyForQuery = "Z\0\0\0\x05I"sv;
  for (bool login = true;; login = false) {
    const absl::StatusOr<std::string> request = co_await client->Read(1024);
    if (!request.ok() || request->empty() || absl::StrContains(*request, "hang up")) co_return;
    if (absl::StrContains(*request, "say nothing")) continue;
    std::string answer(login ? kAuthenticationOk : kCommandComplete);
    if (!(co_await client->Write(answer.append(kReadyForQuery))).ok()) co_return;
  }
}

Task<void> ServeClients(real::ClientListener* listener, runtime::TaskScope* sessions) {
  while (true) {
    auto client = co_await listener->Accept();
    if (!client.ok()) co_return;
    sessions->Spawn(ServeOneClient(*std::move(client)));
  }
}

using Conversation = Task<absl::Status> (*)(PostgresConnector* connector);

// Runs the server and its client on one loop.
Task<absl::Status> Converse(runtime::World* world, runtime::Duration silence_max,
                            Conversation conversation) {
  CO_ASSIGN_OR_RETURN(const auto listener, real::ClientListener::Open({.address = "127.0.0.1:0"}));
  runtime::TaskScope server(runtime::Executor::Current());
  server.Spawn(ServeClients(listener.get(), &server));
  const std::string address =
      absl::StrCat("host=127.0.0.1 port=", listener->port(), " sslmode=disable gssencmode=disable");
  PostgresConnector connector(world, {address}, silence_max);
  const absl::Status done = co_await conversation(&connector);
  co_await server.Close();
  co_return done;
}

Task<absl::Status> AskAfterABrokenConnectionEnds(PostgresConnector* connector) {
  CO_ASSIGN_OR_RETURN(auto broken, co_await connector->Connect());
  EXPECT_TRUE(workload::IsBroken((co_await broken->Run("hang up")).status()));
  CO_ASSIGN_OR_RETURN(const auto healthy, co_await connector->Connect());
  broken.reset();
  co_return (co_await healthy->Run("SET a = 1")).status();
}

// libpq closes the socket of a broken connection at once, and the next connection gets its number.
TEST(PostgresConnectionTest, TheEndOfABrokenConnectionLeavesOthersAlone) {
  const std::unique_ptr<real::RealWorld> world = real::TestWorld();
  EXPECT_EQ(world->RunUntilDone(Converse(world.get(), 30s, AskAfterABrokenConnectionEnds)),
            absl::OkStatus());
}

Task<absl::Status> AskASilentServer(PostgresConnector* connector) {
  CO_ASSIGN_OR_RETURN(const auto connection, co_await connector->Connect());
  const absl::Status first = (co_await connection->Run("say nothing")).status();
  EXPECT_TRUE(workload::IsBroken((co_await connection->Run("SET a = 1")).status()));
  co_return first;
}

TEST(PostgresConnectionTest, SilenceBreaksAConnection) {
  const std::unique_ptr<real::RealWorld> world = real::TestWorld();
  EXPECT_EQ(world->RunUntilDone(Converse(world.get(), 50ms, AskASilentServer)),
            absl::UnavailableError("the server was silent for 50 ms"));
}

}  // namespace
}  // namespace cli
