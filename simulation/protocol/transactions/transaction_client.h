// TransactionClient: runs a workload's operations in a loop, through its own node's gateway.
#ifndef SIMULATION_PROTOCOL_TRANSACTIONS_TRANSACTION_CLIENT_H_
#define SIMULATION_PROTOCOL_TRANSACTIONS_TRANSACTION_CLIENT_H_

#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "simulation/protocol/transactions/transaction_truth.h"
#include "workload/keys/transaction_workload.h"

namespace simulation {

struct TransactionClientOptions {
  // The mean pause between operations; exponentially distributed.
  runtime::Duration rest{std::chrono::milliseconds(60)};
  workload::ClientTiming timing = {};
};

class TransactionClient {
 public:
  // `truth`, and what `client` points to, outlive it.
  TransactionClient(TransactionTruth* truth, workload::WorkloadClient client,
                    TransactionClientOptions options)
      : truth_(*truth), client_(client), options_(options) {}
  TransactionClient(const TransactionClient&) = delete;
  TransactionClient& operator=(const TransactionClient&) = delete;

  // Runs until TransactionTruth::quiet is set.
  runtime::Task<void> Run();
  bool busy() const { return busy_; }

 private:
  TransactionTruth& truth_;
  workload::WorkloadClient client_;
  const TransactionClientOptions options_;
  bool busy_ = false;
};

}  // namespace simulation

#endif  // SIMULATION_PROTOCOL_TRANSACTIONS_TRANSACTION_CLIENT_H_
