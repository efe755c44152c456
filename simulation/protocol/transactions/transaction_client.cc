#include "simulation/protocol/transactions/transaction_client.h"

#include "runtime/tasks/sleep.h"

namespace simulation {

runtime::Task<void> TransactionClient::Run() {
  while ((co_await runtime::SleepFor(client_.random->Exponential(options_.rest))).ok() &&
         !truth_.quiet) {
    if (!truth_.open || truth_.making_room) continue;
    busy_ = true;
    co_await truth_.workload->Act(&client_);
    busy_ = false;
  }
}

}  // namespace simulation
