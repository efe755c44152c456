// SqlCluster: a simulated cluster (tests/txn/transaction_cluster.h) with a Database on each node,
// and named clients. Its SQL has one more function, run_sql().
#ifndef TESTS_SQL_SESSION_SQL_CLUSTER_H_
#define TESTS_SQL_SESSION_SQL_CLUSTER_H_

#include <array>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "sql/engine/session/database.h"
#include "sql/engine/session/session.h"
#include "tests/txn/transaction_cluster.h"

namespace sql {

// Records the results of one query text, and supplies the data for COPY FROM.
class Client final : public ResultSink {
 public:
  struct Result {
    std::vector<OutputColumn> columns;
    // Each row's values joined by "|", with NULL for a null. For COPY TO, the output lines.
    std::vector<std::string> rows;
    std::string tag;
  };

  explicit Client(Session* session) : session_(*session) {}

  Session& session() { return session_; }
  // The results of the last query text.
  std::vector<Result>& results() { return results_; }
  // Takes the rows of all results, including an incomplete one.
  std::vector<std::string> TakeRows();
  const absl::Status& status() const { return status_; }
  bool running() const { return running_; }
  // While paused, the client sends no data to COPY FROM.
  void PauseCopy(bool paused) { copy_paused_ = paused; }

  runtime::Task<bool> Run(std::string text, std::string copy_data = {});

  runtime::Task<absl::Status> Columns(ResultColumns columns) override;
  runtime::Task<absl::Status> Rows(std::vector<Row> rows) override;
  runtime::Task<absl::Status> Complete(std::string tag) override;
  runtime::Task<absl::Status> BeginCopyIn(CopyFormat format) override;
  runtime::Task<absl::StatusOr<std::optional<std::string>>> CopyData() override;
  runtime::Task<absl::Status> BeginCopyOut(CopyFormat format) override;
  runtime::Task<absl::Status> PutCopyData(std::string data) override;
  runtime::Task<absl::Status> EndCopyOut() override;

 private:
  Session& session_;
  std::string copy_data_;
  std::vector<Result> results_;
  Result result_;
  absl::Status status_;
  bool running_ = false;
  bool copy_paused_ = false;
};

class SqlCluster {
 public:
  // `counter` serves all nodes. Without one, only ANALYZE gives the planner sizes and statistics.
  explicit SqlCluster(uint64_t seed = 1, txn::TransactionClusterOptions options = {},
                      RowCounter* counter = nullptr, bool spread_tables = true);
  ~SqlCluster();

  txn::TransactionCluster& cluster() { return cluster_; }
  Database* database(int node) { return databases_[static_cast<size_t>(node)].get(); }

  // Returns the client with this name, and connects it to `node` on first use.
  Client* client(const std::string& name, int node = 1);
  // From now on, new sessions look like those of clients, and not like the node's own.
  void GiveClientsAnAddress() { client_address_ = "127.0.0.1:1"; }
  // Runs a query text to completion.
  Client& Run(const std::string& name, const std::string& text, const std::string& copy_data = {});
  // From now on, Run() and Begin() first have the session describe two texts with other literals.
  // So a query runs through a template, and with the plan of another text if that suits it.
  void UseTemplatesAtOnce() { uses_templates_ = true; }
  // From now on, Run() first runs a lone query outside a block twice, each time in a block that it
  // rolls back. So the query itself gets cursors that have been used, if they can be rewound.
  void UseCursorsAgain() { uses_cursors_again_ = true; }
  // The number of such queries that have built no cursors.
  int runs_with_kept_cursors() const { return runs_with_kept_cursors_; }
  // Starts a query text without waiting for it to finish.
  void Begin(const std::string& name, const std::string& text, const std::string& copy_data = {});
  // Waits for the text that Begin() started. Returns false if it does not finish.
  bool Await(const std::string& name);

 private:
  struct Connection {
    int node = 0;
    std::unique_ptr<Session> session;
    std::unique_ptr<Client> client;
  };

  void MakeTemplate(const std::string& name, const std::string& text);
  // Returns whether it has run the text.
  bool TryOut(const std::string& name, const std::string& text);

  txn::TransactionCluster cluster_;
  std::string client_address_;
  bool uses_templates_ = false;
  bool uses_cursors_again_ = false;
  int runs_with_kept_cursors_ = 0;
  std::array<std::unique_ptr<Database>, txn::TransactionCluster::kNodes + 1> databases_;
  std::map<std::string, Connection> connections_;
};

}  // namespace sql

#endif  // TESTS_SQL_SESSION_SQL_CLUSTER_H_
