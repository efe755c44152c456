// WireStory: runs a scenario's clients against a ClientServer, with a real Database on a simulated
// cluster.
//
// tests/sql/wire/scenarios/README.md has the commands.
#ifndef TESTS_SQL_WIRE_WIRE_STORY_H_
#define TESTS_SQL_WIRE_WIRE_STORY_H_

#include <map>
#include <memory>
#include <string>

#include "absl/strings/string_view.h"
#include "runtime/tasks/task.h"
#include "sql/engine/session/database.h"
#include "sql/engine/wire/server.h"
#include "tests/runtime/memory_stream.h"
#include "tests/txn/transaction_cluster.h"

namespace sql::wire {

class WireStory {
 public:
  WireStory();
  ~WireStory();

  // Runs one line and returns the messages that the clients received, one per line.
  std::string Do(const std::string& line);

 private:
  struct Client {
    std::unique_ptr<runtime::MemoryStream> stream;
    std::string last;                // The bytes that the client received last.
    std::string key_data;            // The body of BackendKeyData.
    std::string first_sasl_message;  // The first SCRAM message, without its GS2 header.
    bool ended = false;
  };

  static runtime::Task<bool> Open(WireStory* story, ClientServerOptions options);
  static runtime::Task<bool> Close(WireStory* story);
  static runtime::Task<void> CloseServer(ClientServer* server, runtime::Duration grace);
  static runtime::Task<void> Send(runtime::MemoryStream* stream, std::string bytes);

  void Restart(absl::string_view settings);
  std::string Say(const std::string& name, std::string message);
  Client* Find(const std::string& name, const runtime::MemoryStreamOptions& options = {});
  // These build the client's two SCRAM messages.
  std::string FirstProof(Client* client);
  std::string LastProof(const Client& client, absl::string_view password);
  std::string Listen();

  txn::TransactionCluster cluster_;
  std::unique_ptr<Database> database_;
  runtime::MemoryListener listener_;
  std::unique_ptr<ClientServer> server_;
  std::map<std::string, Client> clients_;
};

}  // namespace sql::wire

#endif  // TESTS_SQL_WIRE_WIRE_STORY_H_
