// SqlAppends: appends to lists and reads them through SQL. It uses every form of transaction:
// single statements, multi-statement queries, and transaction blocks sent whole or statement by
// statement, with and without locks. Some blocks end with ROLLBACK.
//
// The results are recorded as a history for checker/, also those of blocks that do not commit.
//
// Place:       on one loop. The connector and the history outlive it.
#ifndef WORKLOAD_SQL_TRANSACTIONS_SQL_APPENDS_H_
#define WORKLOAD_SQL_TRANSACTIONS_SQL_APPENDS_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "runtime/base/random.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "workload/checker/history_builder.h"
#include "workload/sql/sql_connection.h"
#include "workload/sql/sql_isolation.h"

namespace workload {

struct SqlAppendsOptions {
  int lists = 10;
  int clients = 4;
  // The number of shards that the table is split into.
  int shards = 1;
  // How long Open() and Close() retry a statement.
  runtime::Duration patience = std::chrono::seconds(60);
  SqlLevels levels = SqlLevels::kSerializable;
};

class SqlAppends {
 public:
  SqlAppends(runtime::Random random, SqlConnector* connector, checker::HistoryRecorder* history,
             SqlAppendsOptions options);

  // Creates the table.
  runtime::Task<absl::Status> Open();
  // Runs the clients until Stop() or an unexpected error.
  runtime::Task<absl::Status> Work();
  void Stop() { stopped_ = true; }
  // Reads all lists.
  runtime::Task<absl::Status> Close();

  uint64_t committed() const { return committed_; }

 private:
  struct Step {
    std::string list;
    int64_t appended = 0;  // The value to append, or 0 to read the list.
  };
  using Steps = std::vector<Step>;
  enum class Form : uint8_t { kOneText, kBlock, kStepByStep };
  struct Attempt {
    Steps steps;
    Form form;
    checker::Isolation isolation;
    bool rolls_back;
    std::vector<SqlResult> results = {};  // Each answered step has one.
    bool may_commit = false;              // A text that would commit it has been sent.
  };

  bool working() const { return !stopped_ && failure_.ok(); }
  Steps SomeSteps();
  std::string StatementOf(const Step& step, bool may_lock);
  runtime::Task<void> Client();
  // Runs the steps as one transaction, without retries, and records the outcome in the history.
  runtime::Task<absl::Status> Transact(SqlConnection* connection, Steps steps);
  // `attempt` must outlive the task.
  runtime::Task<absl::Status> Run(SqlConnection* connection, Attempt* attempt);

  runtime::Random random_;
  SqlConnector& connector_;
  checker::HistoryRecorder& history_;
  const SqlAppendsOptions options_;
  bool stopped_ = false;
  absl::Status failure_;
  int64_t processes_ = 0;  // Numbers the history's processes. Each transaction gets its own.
  int64_t appended_ = 0;
  uint64_t committed_ = 0;
  std::map<std::string, int64_t> acknowledged_;  // The last acknowledged append to each list.
};

}  // namespace workload

#endif  // WORKLOAD_SQL_TRANSACTIONS_SQL_APPENDS_H_
