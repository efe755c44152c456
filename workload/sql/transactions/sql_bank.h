// SqlBank: transfers money between accounts through SQL, and checks that none is lost.
//
//   SqlBank bank(random.Fork(), &connector, {.accounts = 1000, .clients = 32});
//   CO_RETURN_IF_ERROR(co_await bank.Open());
//   CO_RETURN_IF_ERROR(co_await bank.Work(60s));
//   CO_RETURN_IF_ERROR(co_await bank.Close());
//
// Each transfer inserts its unique number into a ledger, in the same transaction. If a connection
// breaks, the outcome is unknown, so the client reconnects and retries with the same number. If the
// number is already in the ledger, the transfer is not repeated.
//
// Checks:      while transfers run, every current or past snapshot of all accounts has the exact
//              total. At the end, each balance matches the ledger, and the ledger contains every
//              acknowledged transfer exactly once.
//
// Place:       on one loop. The connector outlives it.
#ifndef WORKLOAD_SQL_TRANSACTIONS_SQL_BANK_H_
#define WORKLOAD_SQL_TRANSACTIONS_SQL_BANK_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "runtime/base/random.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "workload/checker/history_builder.h"
#include "workload/sql/sql_connection.h"

namespace workload {

struct SqlBankOptions {
  int accounts = 1000;
  int64_t balance = 1000;  // The initial balance of each account.
  int clients = 8;
  int auditors = 2;
  // The initial number of shards for the accounts, if the server supports splitting.
  int shards = 6;
  // How long one transfer is tried before that counts as a failure of the cluster.
  runtime::Duration patience = std::chrono::seconds(60);
  // If set, records each attempt of a transfer as reads and writes of registers. The auditors then
  // also read a few accounts in blocks that roll back, and record those (TX-TRUE-READS).
  checker::HistoryRecorder* history = nullptr;
  // If set, an audit of the past fails if its snapshot is this much older than it asked for.
  std::optional<runtime::Duration> clock_error_max = {};
  // If set, the accounts have a column `region`, and a partition for each of these regions in place
  // of `shards`. The values are the partitions' storage parameters.
  std::map<std::string, std::string> regions = {};
};

struct SqlBankFigures {
  uint64_t transfers = 0;  // Acknowledged transfers.
  uint64_t retries = 0;    // Retries after a conflict or another transient error.
  uint64_t reconnects = 0;
  uint64_t found_done = 0;  // Retries that found their transfer already committed.
  uint64_t audits = 0;
  uint64_t stale_audits = 0;
  // The timing of one acknowledged transfer.
  struct Done {
    uint32_t at_ms;       // The time of the acknowledgement, since Work() began.
    uint32_t latency_us;  // Measured from the first attempt.
  };
  std::vector<Done> done = {};
};

class SqlBank {
 public:
  SqlBank(runtime::Random random, SqlConnector* connector, SqlBankOptions options);

  // Creates the tables, and replaces those of an earlier run. Fails with 42P07 if a user's table
  // has one of the names.
  runtime::Task<absl::Status> Open();
  // Runs the clients and auditors for `length`. Returns DATA_LOSS, with the evidence, if a total
  // was wrong, or UNAVAILABLE if retries exceeded `patience`.
  runtime::Task<absl::Status> Work(runtime::Duration length);
  // Makes the clients and auditors stop after their current operation.
  void Stop() { stopped_ = true; }
  // Checks every account against the ledger. Returns the same errors as Work().
  runtime::Task<absl::Status> Close();

  const SqlBankFigures& figures() const { return figures_; }
  int64_t total() const { return options_.accounts * options_.balance; }

 private:
  struct Transfer {
    int64_t number = 0;
    int from = 0;
    int to = 0;
    int64_t amount = 0;
  };
  // Null while disconnected.
  using Connection = std::unique_ptr<SqlConnection>;
  // An operation on a connection that can safely be retried on another connection.
  using Errand = runtime::Task<absl::Status> (SqlBank::*)(SqlConnection* connection);

  bool working() const;
  Transfer SomeTransfer();
  void Fail(const absl::Status& why);

  runtime::Task<void> Client();
  // Retries the transfer until it commits or `patience` expires.
  runtime::Task<absl::Status> Complete(Connection* connection, Transfer transfer);
  runtime::Task<absl::Status> Try(SqlConnection* connection, Transfer transfer);
  // Adds the operations that were answered to `answered`, which must outlive the task.
  runtime::Task<absl::Status> Pay(SqlConnection* connection, Transfer transfer, int64_t process,
                                  std::vector<checker::EventOperation>* answered);

  runtime::Task<void> Auditor();
  runtime::Task<absl::Status> AuditNow(SqlConnection* connection);
  runtime::Task<absl::Status> AuditThePast(SqlConnection* connection);
  runtime::Task<absl::Status> Browse(SqlConnection* connection);
  runtime::Task<absl::Status> Count(SqlConnection* connection, bool stale);
  // Checks that a read of the past sees the transfers that were acknowledged before its time.
  runtime::Task<absl::Status> CheckAge(SqlConnection* connection);

  runtime::Task<absl::Status> MakeTables(SqlConnection* connection);
  runtime::Task<absl::Status> CheckLedger(SqlConnection* connection);
  // Runs `errand`, retrying and reconnecting until it succeeds or `patience` expires.
  runtime::Task<absl::Status> Insist(Connection* connection, Errand errand);
  // Prepares a retry after `error`, reconnecting if needed. Fails if the error is permanent or
  // `end` has passed.
  runtime::Task<absl::Status> Recover(Connection* connection, absl::Status error,
                                      runtime::MonotonicTime end);

  runtime::Random random_;
  SqlConnector& connector_;
  const SqlBankOptions options_;
  runtime::MonotonicTime begin_;
  runtime::MonotonicTime end_;
  runtime::MonotonicTime opened_;
  bool stopped_ = false;
  bool is_isochron_ = false;  // Other servers cannot read at past timestamps.
  absl::Status failure_;
  SqlBankFigures figures_;
  std::vector<int64_t> acknowledged_;  // The ledger numbers of the acknowledged transfers.
  int64_t processes_ = 0;              // Numbers the history's processes.
  int64_t tags_ = 0;
};

}  // namespace workload

#endif  // WORKLOAD_SQL_TRANSACTIONS_SQL_BANK_H_
