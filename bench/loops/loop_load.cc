#include "bench/loops/loop_load.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/run_on.h"
#include "txn/gateway/first_error.h"

namespace bench {
namespace {

using runtime::Task;

constexpr int kRowsRead = 8;

Task<absl::Status> ReadAndWrite(txn::Transaction* transaction, std::string prefix, int number) {
  for (int row = 0; row < kRowsRead; ++row) {
    std::vector<txn::Key> key = {absl::StrCat(prefix, row)};
    CO_RETURN_IF_ERROR(
        (co_await transaction->Get(std::move(key), txn::LockMode::kExclusive)).status());
  }
  co_return transaction->Put(absl::StrCat(prefix, number % kRowsRead), absl::StrCat(number));
}

Task<absl::Status> RunClient(txn::Gateway* gateway, std::string prefix, int transactions) {
  for (int number = 0; number < transactions; ++number) {
    const txn::Gateway::Body body = [&prefix, number](txn::Transaction* transaction) {
      return ReadAndWrite(transaction, prefix, number);
    };
    CO_RETURN_IF_ERROR((co_await gateway->Run(body)).status());
  }
  co_return absl::OkStatus();
}

Task<absl::Status> RunClients(server::Node* node, txn::ShardServer* local, txn::ShardLocation shard,
                              LoopLoad load) {
  txn::StaticShardMap map({shard});
  txn::Gateway gateway(&node->world(), &node->truetime(), &map, local, {});
  std::vector<Task<absl::Status>> clients;
  clients.reserve(load.clients);
  for (int client = 0; client < load.clients; ++client) {
    clients.push_back(
        RunClient(&gateway, absl::StrCat(shard.range.start, client, "/"), load.transactions));
  }
  const absl::Status done = co_await txn::AllOrFirstError(std::move(clients));
  co_await gateway.Close();
  co_return done;
}

}  // namespace

Task<absl::Status> LoadLoop(server::Node* node, int loop, LoopLoad load) {
  const txn::ShardLocation shard = *node->directory().FindGroup(ShardOfLoop(loop));
  co_return co_await runtime::RunOn(&node->world().loop(loop),
                                    RunClients(node, &node->shards(), shard, load));
}

}  // namespace bench
