// SqlMoves: moves the accounts of a SqlBank between regions, while clients add rows below them
// (SC-FAMILY).
//
// Cards are interleaved in accounts, and payments in cards. The payments have an interleaved index,
// which is dropped and built again now and then. A client looks up a card's region in one
// transaction and pays in another, so the account may have moved in between. Each block draws its
// isolation level.
//
// - In every snapshot, each card and each payment is in the region of its account.
// - Each account has its cards, and each acknowledged payment exists exactly once.
// - The index has an entry for each payment, and no other.
//
// Place:       on one loop. The connector outlives it.
#ifndef WORKLOAD_SQL_TRANSACTIONS_SQL_MOVES_H_
#define WORKLOAD_SQL_TRANSACTIONS_SQL_MOVES_H_

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "runtime/base/random.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "workload/sql/sql_trouble.h"

namespace workload {

struct SqlMovesOptions {
  // These two are as in SqlBankOptions.
  int accounts = 10;
  std::vector<std::string> regions = {};
  int payers = 2;
  // How long one statement is tried before that counts as a failure of the cluster.
  runtime::Duration patience = std::chrono::seconds(60);
};

class SqlMoves {
 public:
  SqlMoves(runtime::Random random, SqlConnector* connector, SqlMovesOptions options)
      : random_(random), connector_(*connector), options_(std::move(options)) {}

  // The bank must be open.
  runtime::Task<absl::Status> Open();
  // Runs all clients until Stop(). Returns DATA_LOSS if an invariant broke.
  runtime::Task<absl::Status> Work();
  void Stop() { stopped_ = true; }
  runtime::Task<absl::Status> Close();

  uint64_t moves() const { return moves_; }
  uint64_t payments() const { return paid_.size(); }
  // The payments that were refused because their account had left the region.
  uint64_t too_late() const { return too_late_; }

 private:
  bool working() const { return !stopped_ && failure_.ok(); }
  // Runs `text` once, in a block. Records an error unless faults or a move can explain it.
  runtime::Task<absl::StatusOr<uint64_t>> Attempt(PatientClient* client, std::string text);
  runtime::Task<absl::Status> CheckFamilies(PatientClient* client);
  runtime::Task<void> RunMover();
  runtime::Task<void> RunPayer();
  runtime::Task<void> RunIndexer();
  runtime::Task<void> RunAuditor();

  runtime::Random random_;
  SqlConnector& connector_;
  const SqlMovesOptions options_;
  bool stopped_ = false;
  absl::Status failure_;
  int64_t numbers_ = 0;
  std::vector<int64_t> paid_;  // The numbers of the acknowledged payments.
  uint64_t moves_ = 0;
  uint64_t too_late_ = 0;
};

}  // namespace workload

#endif  // WORKLOAD_SQL_TRANSACTIONS_SQL_MOVES_H_
